package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.util.UUID;

/**
 * Consecutive dead records of a queue.
 *
 * <p>Immutable.
 *
 * @param endOffset exclusive
 * @param rejected whether a worker has rejected them; if not, they have reached the delivery limit
 */
public record DeadRecords(
        TopicPartition partition, UUID topicId, long firstOffset, long endOffset, int deliveries, boolean rejected) {
    public long count() {
        return endOffset - firstOffset;
    }
}
