package io.raftlog.broker.cluster.leadership;

import io.raftlog.raft.RaftGroupStatus;
import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;

/** Chooses followers that can take over leadership without a noticeable pause for writers. */
public final class TransferTargets {
    /** A leader under load is always a few entries ahead. */
    private static final int ENTRIES_BEHIND = 16;

    private TransferTargets() {}

    /** Followers that answered recently and lack few entries, the most complete first. */
    public static Stream<RaftGroupStatus.Follower> caughtUp(RaftGroupStatus status, Duration heardWithin) {
        return status.followers().stream()
                .filter(follower -> follower.entriesBehind() <= ENTRIES_BEHIND)
                .filter(follower -> follower.lastContactMs() <= heardWithin.toMillis())
                .sorted(Comparator.comparingLong(RaftGroupStatus.Follower::entriesBehind)
                        .thenComparingInt(RaftGroupStatus.Follower::nodeId));
    }
}
