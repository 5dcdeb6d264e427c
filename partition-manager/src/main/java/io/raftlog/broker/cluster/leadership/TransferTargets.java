package io.raftlog.broker.cluster.leadership;

import io.raftlog.raft.RaftGroupStatus;
import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;

/** Chooses followers that can take over leadership without a noticeable pause for writers. */
public final class TransferTargets {
    /** A leader under load is always a few entries ahead. */
    private static final int MAX_LAG_ENTRIES = 16;

    private TransferTargets() {}

    /** The followers that responded recently and have little lag, the least lag first. */
    public static Stream<RaftGroupStatus.Follower> caughtUp(RaftGroupStatus status, Duration contactTimeout) {
        return status.followers().stream()
                .filter(follower -> follower.entriesBehind() <= MAX_LAG_ENTRIES)
                .filter(follower -> follower.lastContactMs() <= contactTimeout.toMillis())
                .sorted(Comparator.comparingLong(RaftGroupStatus.Follower::entriesBehind)
                        .thenComparingInt(RaftGroupStatus.Follower::nodeId));
    }
}
