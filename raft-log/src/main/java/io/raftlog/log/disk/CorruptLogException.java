package io.raftlog.log.disk;

import io.raftlog.record.CorruptBatchException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Thrown when a log file is corrupt. Such a log cannot be opened, unless the damage is a torn tail that recovery can
 * truncate.
 */
public final class CorruptLogException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient Path file;
    private final long position;
    private final String reason;

    public CorruptLogException(Path file, long position, String reason) {
        super(file + " at byte " + position + ": " + reason);
        this.file = file;
        this.position = position;
        this.reason = reason;
    }

    public CorruptLogException(Path file, long position, CorruptBatchException cause) {
        this(file, position, String.valueOf(cause.getMessage()));
        initCause(cause);
    }

    public Path file() {
        return file;
    }

    /** Returns the file position at which the corruption was detected. */
    public long position() {
        return position;
    }

    public String reason() {
        return reason;
    }
}
