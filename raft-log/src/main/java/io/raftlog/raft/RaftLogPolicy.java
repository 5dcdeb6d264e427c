package io.raftlog.raft;

import io.raftlog.budget.HeapShare;
import java.time.Duration;

/**
 * The checkpoint and retention settings of a Raft log.
 *
 * <p>Immutable.
 *
 * @param segmentBytes the size at which a new file is started; only whole files are purged. A checkpoint is also taken
 *     after this many bytes of commands. See also {@link #segmentDataBytes}
 * @param checkpointInterval time after which a checkpoint is taken if the group has applied anything since the last one
 * @param lagBytes how much of the Raft log before the checkpoint is kept for members that lag or are down. A member has
 *     to be seeded if it lags further, or if it lacks entries whose data is due for deletion
 * @param heapBytes the heap budget for all partition replicas of the node. When the budget runs low, the Raft logs use
 *     smaller files and keep less than {@code lagBytes}
 */
public record RaftLogPolicy(int segmentBytes, Duration checkpointInterval, long lagBytes, long heapBytes) {
    /**
     * The default policy. Its files are small, because all entries are parsed at startup. An entry without its data
     * takes a few hundred bytes, so one MiB holds a few thousand entries.
     */
    public static final RaftLogPolicy DEFAULT = new RaftLogPolicy(1 << 20, Duration.ofSeconds(30), 4 << 20);

    /**
     * The ratio of {@link #segmentDataBytes} to {@code segmentBytes}. It can be large, because entry data is not read
     * at startup.
     */
    private static final int DATA_PER_HEADER_BYTE = 64;

    public RaftLogPolicy(int segmentBytes, Duration checkpointInterval, long lagBytes) {
        this(segmentBytes, checkpointInterval, lagBytes, HeapShare.REPLICAS.bytes());
    }

    public RaftLogPolicy {
        if (segmentBytes <= 0 || checkpointInterval.isNegative() || lagBytes < 0) {
            throw new IllegalArgumentException(
                    "segments of %d bytes, a checkpoint every %s, %d bytes for lagging members"
                            .formatted(segmentBytes, checkpointInterval, lagBytes));
        }
    }

    /**
     * Returns the bytes of entry data after which the Raft log rolls to a new file. The data itself is stored in the
     * state machine's files.
     */
    public long segmentDataBytes() {
        return (long) DATA_PER_HEADER_BYTE * segmentBytes;
    }
}
