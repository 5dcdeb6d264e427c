package io.raftlog.log;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A log was closed before or during a call, as when its replica is deleted, moved or rebuilt. Says nothing of the disk. */
public final class LogClosedException extends IOException {
    private static final long serialVersionUID = 1L;

    LogClosedException(Path directory, @Nullable Throwable cause) {
        super(directory + " is closed", cause);
    }
}
