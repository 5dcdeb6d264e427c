package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A transaction that has not completed. It holds back the last stable offset of the partitions that it has written to.
 *
 * <p>Immutable.
 *
 * @param id the transactional id
 * @param member the group member that owns the transaction; empty for a Kafka producer
 * @param startedAt when the transaction began, which tells it from others of the same transactional id
 * @param age the time since the transaction began
 * @param timeout the age at which the transaction is aborted if it is still open
 * @param partitions the partitions in the transaction; while it is committing or aborting, only those that have no
 *     transaction marker yet
 */
public record TransactionListing(
        String id,
        long producerId,
        int producerEpoch,
        State state,
        Optional<Member> member,
        Instant startedAt,
        Duration age,
        Duration timeout,
        List<TopicPartition> partitions) {
    public enum State {
        OPEN,
        COMMITTING,
        ABORTING
    }

    /** A member of a consumer group. */
    public record Member(String groupId, String memberId) {}

    public TransactionListing {
        partitions = List.copyOf(partitions);
    }
}
