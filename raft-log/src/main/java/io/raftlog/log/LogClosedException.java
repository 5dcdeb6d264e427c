package io.raftlog.log;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the log was closed before or during a call, for example because its replica was deleted, moved or
 * rebuilt. This is not a disk failure.
 */
public final class LogClosedException extends IOException {
    private static final long serialVersionUID = 1L;

    LogClosedException(Path directory, @Nullable Throwable cause) {
        super(directory + " is closed", cause);
    }
}
