package io.raftlog.log;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Thrown when the log does not contain the exact bytes of the requested batches, because they were truncated or never
 * written.
 */
public final class BatchMissingException extends IOException {
    private static final long serialVersionUID = 1L;

    BatchMissingException(Path file, long position, String reason) {
        super(file + " at byte " + position + ": " + reason);
    }
}
