package io.raftlog.client;

import io.raftlog.client.error.OffsetOutOfRangeException;

/**
 * The policy for a consumer position that is out of range, that is, below the log start offset or beyond the end
 * offset.
 */
public enum OnTruncated {
    /** {@link Consumer#poll} throws {@link OffsetOutOfRangeException}, and the application decides. */
    FAIL,
    /** Continue at the log start offset. */
    EARLIEST,
    /**
     * Continue at the end offset. But if the partition was truncated when the cluster recovered from losing a majority,
     * continue with the first record written after the truncation.
     */
    LATEST
}
