package io.raftlog.raft;

import io.raftlog.budget.HeapShare;
import java.time.Duration;

/**
 * The checkpoint and retention settings of a Raft log.
 *
 * <p>Immutable.
 *
 * @param checkpointBytes the bytes of applied commands after which a checkpoint is taken
 * @param checkpointInterval time after which a checkpoint is taken if the group has applied anything since the last one
 * @param lagBytes how much of the Raft log is kept for members that lag or are down; {@code checkpointBytes} are kept in
 *     any case. A member has to be seeded if it lags further, or if it lacks entries whose data is due for deletion
 * @param heapBytes the heap budget for all partition replicas of the node. When the budget runs low, checkpoints are
 *     taken sooner, and the Raft logs keep less than {@code lagBytes}
 */
public record RaftLogPolicy(int checkpointBytes, Duration checkpointInterval, long lagBytes, long heapBytes) {
    /** The default policy. An entry without its data takes a few hundred bytes, so one MiB holds a few thousand. */
    public static final RaftLogPolicy DEFAULT = new RaftLogPolicy(1 << 20, Duration.ofSeconds(30), 4 << 20);

    public RaftLogPolicy(int checkpointBytes, Duration checkpointInterval, long lagBytes) {
        this(checkpointBytes, checkpointInterval, lagBytes, HeapShare.REPLICAS.bytes());
    }

    public RaftLogPolicy {
        if (checkpointBytes <= 0 || checkpointInterval.isNegative() || lagBytes < 0) {
            throw new IllegalArgumentException("a checkpoint every %d bytes and every %s, %d bytes for lagging members"
                    .formatted(checkpointBytes, checkpointInterval, lagBytes));
        }
    }
}
