package io.raftlog.client;

import io.raftlog.client.error.OffsetOutOfRangeException;

/**
 * What a consumer does if there is nothing to read at its position: the records were deleted, or it is beyond the end.
 */
public enum OnTruncated {
    /** {@link Consumer#poll} throws {@link OffsetOutOfRangeException}, and the application decides. */
    FAIL,
    /** Continue at the log start offset. */
    EARLIEST,
    /** Continue at the end. */
    LATEST
}
