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
 * @param topicPartition the partition by topic name; empty if the client does not know the topic id
 * @param leader whether this replica is the leader
 * @param writable whether this replica is the leader and accepts records
 * @param leaderId the current leader, as far as this node knows
 * @param highWatermark the end of the committed records, exclusive
 * @param logEndOffset the end of this replica's log, exclusive; at least the high watermark
 * @param sizeBytes on the disk of this node
 * @param remoteBytes in the bucket, if the topic is tiered. Some of them may be on the disk too
 * @param pendingUploadBytes the sealed segments of a tiered topic that are not in the bucket yet
 * @param followers the status of the followers; empty unless this replica is the leader
 */
@Unstable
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
        List<Follower> followers,
        long remoteBytes,
        long pendingUploadBytes) {
    public ReplicaStatus {
        followers = List.copyOf(followers);
    }

    /** The status of a replica that is not tiered. */
    public ReplicaStatus(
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
        this(
                partition,
                topicPartition,
                leader,
                writable,
                leaderId,
                leaderEpoch,
                logStartOffset,
                highWatermark,
                logEndOffset,
                sizeBytes,
                followers,
                0,
                0);
    }

    /**
     * The status of a follower, as reported by the leader.
     *
     * @param entriesBehind the follower's lag in Raft log entries, not in records
     * @param lastContact the time since the follower's last response to the leader
     * @param inSync whether the follower responds, and gets each committed entry within three seconds. If not, writes
     *     may stop when another replica does
     */
    public record Follower(int nodeId, long entriesBehind, Duration lastContact, boolean inSync) {}
}
