package io.raftlog.log.disk;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/** Reads small files with a size limit, so that a damaged one cannot fill the memory. */
public final class SmallFile {
    private SmallFile() {}

    /**
     * The content of a file.
     *
     * @throws CorruptLogException if it is longer than {@code maxBytes} bytes
     */
    public static byte[] read(Path file, int maxBytes) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(maxBytes + 1);
            if (bytes.length > maxBytes) {
                throw new CorruptLogException(file, maxBytes, "is longer than its format allows");
            }
            return bytes;
        }
    }

    /** The CRC-32C of the first {@code length} bytes of a buffer, whatever its position. */
    public static int crcOf(ByteBuffer bytes, int length) {
        var crc = new CRC32C();
        crc.update(bytes.slice(0, length));
        return (int) crc.getValue();
    }
}
