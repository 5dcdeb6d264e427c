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

    /** An error of the device, such as a bad sector. */
    public static CorruptLogException unreadable(Path file, long position, IOException cause) {
        var unreadable = new CorruptLogException(file, position, "cannot be read: " + cause.getMessage());
        unreadable.initCause(cause);
        return unreadable;
    }

    /** Whether the device has failed the read. That is never a torn write, and a later read may succeed. */
    public boolean isUnreadable() {
        return getCause() instanceof IOException;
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
