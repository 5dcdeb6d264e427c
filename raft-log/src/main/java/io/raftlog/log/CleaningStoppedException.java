package io.raftlog.log;

import java.io.IOException;

/**
 * Compaction of a log ended early, because its throttle stopped it or the log was closed or changed. The log is intact.
 */
public final class CleaningStoppedException extends IOException {
    private static final long serialVersionUID = 1L;

    public CleaningStoppedException(String reason) {
        super(reason);
    }
}
