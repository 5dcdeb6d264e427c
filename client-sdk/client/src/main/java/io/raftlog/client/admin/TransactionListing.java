package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A transaction that has not ended. Readers wait for it in the partitions that it has written to.
 *
 * <p>Immutable.
 *
 * @param id the transactional id of its producer
 * @param member the group member that owns it; empty for a Kafka producer
 * @param age the time since it began
 * @param timeout the age at which the transaction is aborted if it is still open
 * @param partitions the partitions that it writes to; once it is committing or aborting, only those where readers still
 *     wait for it
 */
public record TransactionListing(
        String id,
        long producerId,
        int producerEpoch,
        State state,
        Optional<Member> member,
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
