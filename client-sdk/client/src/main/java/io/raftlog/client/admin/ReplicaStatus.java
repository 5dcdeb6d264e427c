package io.raftlog.client.admin;

import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The status of a replica, as reported by its node.
 *
 * <p>Immutable.
 *
 * @param topicPartition empty if the client knows no topic with this id
 * @param leader whether this replica is the leader
 * @param writable whether it is the leader and accepts records
 * @param leaderId the current leader, as far as this node knows
 * @param highWatermark the end of the committed records, exclusive
 * @param logEndOffset the end of this replica's log, exclusive; at least the high watermark
 * @param followers empty unless this replica is the leader
 */
public record ReplicaStatus(
        PartitionId partition,
        Optional<TopicPartition> topicPartition,
        boolean leader,
        boolean writable,
        OptionalInt leaderId,
        int leaderEpoch,
        long logStartOffset,
        long highWatermark,
        long logEndOffset,
        long sizeBytes,
        List<Follower> followers) {
    public ReplicaStatus {
        followers = List.copyOf(followers);
    }

    /**
     * Another replica, as its leader sees it.
     *
     * @param entriesBehind the follower's lag in Raft log entries, not in records
     * @param lastContact the time since its last response to the leader
     */
    public record Follower(int nodeId, long entriesBehind, Duration lastContact) {}
}
