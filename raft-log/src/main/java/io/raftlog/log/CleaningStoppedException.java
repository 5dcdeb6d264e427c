package io.raftlog.log;

import java.io.IOException;

/**
 * Thrown when compaction is cancelled by its throttle, or because the log was closed or modified. The log is intact.
 */
public final class CleaningStoppedException extends IOException {
    private static final long serialVersionUID = 1L;

    public CleaningStoppedException(String reason) {
        super(reason);
    }
}
