package io.raftlog.raft;

import java.time.Duration;

/**
 * How much of a group's Raft log is kept.
 *
 * <p>Immutable.
 *
 * @param segmentBytes size at which a new file is started, and the amount after which a checkpoint is taken; only whole
 *     files are purged. See also {@link #segmentDataBytes}
 * @param checkpointInterval time after which a checkpoint is taken if the group has applied anything since the last one
 * @param lagBytes kept below the checkpoint for members that lag or are down. A member that lags further has to be
 *     seeded, and so has one that lacks entries whose data is due for deletion
 */
public record RaftLogPolicy(int segmentBytes, Duration checkpointInterval, long lagBytes) {
    /**
     * An entry without its data takes some hundred bytes, and all are parsed at every start. One MiB holds a few
     * thousand entries.
     */
    public static final RaftLogPolicy DEFAULT = new RaftLogPolicy(1 << 20, Duration.ofSeconds(30), 4 << 20);

    /** Retained data costs more disk space than its entry, but is not read at startup. */
    private static final int DATA_PER_HEADER_BYTE = 64;

    public RaftLogPolicy {
        if (segmentBytes <= 0 || checkpointInterval.isNegative() || lagBytes < 0) {
            throw new IllegalArgumentException(
                    "segments of %d bytes, a checkpoint every %s, %d bytes for lagging members"
                            .formatted(segmentBytes, checkpointInterval, lagBytes));
        }
    }

    /** A new file is also started once its entries refer to this much data in the state machine's files. */
    public long segmentDataBytes() {
        return (long) DATA_PER_HEADER_BYTE * segmentBytes;
    }
}
