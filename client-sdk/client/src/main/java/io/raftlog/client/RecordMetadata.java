package io.raftlog.client;

import io.raftlog.model.TopicPartition;

/**
 * The position of an acknowledged record, which is on disk on a majority of its partition's replicas.
 *
 * <p>Immutable.
 *
 * @param timestamp the timestamp that was sent, in milliseconds since the epoch; a topic with
 *     {@code message.timestamp.type=LogAppendTime} stores the append time instead
 * @param duplicate true if an earlier attempt, whose response was lost, had already appended the record; it is stored
 *     once, at this offset
 */
public record RecordMetadata(TopicPartition topicPartition, long offset, long timestamp, boolean duplicate) {
    public String topic() {
        return topicPartition.topic();
    }

    public int partition() {
        return topicPartition.partition();
    }

    @Override
    public String toString() {
        return topicPartition + "@" + offset;
    }
}
