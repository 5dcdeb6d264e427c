package io.raftlog.broker.storage;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link ChecksummedFile} with a copy beside it, for content that a node can neither rebuild nor start without. The original
 * counts while it is intact, because it is written first.
 *
 * <p>Callers must serialize all calls.
 */
final class MirroredFile {
    private static final Logger LOG = LoggerFactory.getLogger(MirroredFile.class);

    private final ChecksummedFile original;
    private final ChecksummedFile copy;

    MirroredFile(Disk disk, Path path, int magic, int version) {
        this.original = new ChecksummedFile(disk, path, magic, version);
        this.copy = new ChecksummedFile(disk, Path.of(path + ".copy"), magic, version);
    }

    Path path() {
        return original.path();
    }

    /** Replaces the content of both files durably. After a failure, the original decides whether that has happened. */
    void write(ByteBuffer content) throws IOException {
        original.write(content);
        copy.write(content);
    }

    /**
     * Returns the content, and repairs either file from the other. Empty if neither exists.
     *
     * @throws CorruptLogException if the original is damaged, and there is no intact copy
     */
    Optional<ByteBuffer> read() throws IOException {
        Optional<ByteBuffer> copied = intactContent(copy);
        Optional<ByteBuffer> content = copied.isEmpty() ? original.read() : intactContent(original);
        if (content.isPresent() && !content.equals(copied)) {
            repair(copy, content.get());
        } else if (content.isEmpty() && copied.isPresent()) {
            LOG.warn("{} is missing or damaged, and is restored from {}", original.path(), copy.path());
            repair(original, copied.get());
        }
        return content.or(() -> copied);
    }

    /** The content of a file; empty if the file is missing or damaged. */
    static Optional<ByteBuffer> intactContent(ChecksummedFile file) throws IOException {
        try {
            return file.read();
        } catch (CorruptLogException damaged) {
            return Optional.empty();
        }
    }

    /** Writes one of two redundant files. Only logs a failure, because a node must be able to start on a full disk. */
    static void repair(ChecksummedFile file, ByteBuffer content) {
        try {
            file.write(content);
        } catch (IOException e) {
            LOG.warn("{} could not be written; the next start tries again: {}", file.path(), e.toString());
        }
    }
}
