package io.raftlog.tools.cluster;

import io.raftlog.protocol.ErrorCode;

/** Waits between two checks of another process. */
final class PollInterval {
    private PollInterval() {}

    static void millis(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LocalClusterException(ErrorCode.CLOSED, "interrupted while waiting for a node");
        }
    }
}
