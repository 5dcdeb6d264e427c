package io.raftlog.broker.cluster.leadership;

import io.raftlog.raft.RaftGroupStatus;
import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;

/** Chooses followers that can take over leadership without a noticeable pause for writers. */
public final class TransferTargets {
    /** Some lag is tolerated, because a leader under load is always a few entries ahead of its followers. */
    private static final int MAX_LAG_ENTRIES = 16;

    private TransferTargets() {}

    /** Returns the followers that responded recently and are nearly caught up, in ascending order of lag. */
    public static Stream<RaftGroupStatus.Follower> caughtUp(RaftGroupStatus status, Duration contactTimeout) {
        return status.followers().stream()
                .filter(follower -> follower.entriesBehind() <= MAX_LAG_ENTRIES)
                .filter(follower -> follower.lastContactMs() <= contactTimeout.toMillis())
                .sorted(Comparator.comparingLong(RaftGroupStatus.Follower::entriesBehind)
                        .thenComparingInt(RaftGroupStatus.Follower::nodeId));
    }
}
