package io.raftlog.broker.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;
import java.nio.file.Path;

/** Reads small UTF-8 text files that operators write or read. */
public final class TextFile {
    /** The size limit. No plausible configuration file is longer. */
    static final int MAX_BYTES = 1 << 20;

    private TextFile() {}

    /**
     * Reads the whole file.
     *
     * @throws CorruptLogException if it is too long, or not UTF-8, with the position of the first invalid byte
     */
    public static String read(Path file) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(SmallFile.read(file, MAX_BYTES));
        CharBuffer text = CharBuffer.allocate(bytes.remaining());
        CharsetDecoder decoder = UTF_8.newDecoder()
                .onMalformedInput(CodingErrorAction.REPORT)
                .onUnmappableCharacter(CodingErrorAction.REPORT);
        CoderResult result = decoder.decode(bytes, text, true);
        if (result.isError()) {
            throw new CorruptLogException(file, bytes.position(), "is not UTF-8");
        }
        return text.flip().toString();
    }
}
