package io.raftlog.client.internal;

import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A partition that is assigned to a group member.
 *
 * <p>Thread-safe.
 */
final class OwnedPartition {
    private final PartitionId id;
    private final TopicPartition name;
    private final CachedTopic topic;
    private final AtomicLong committed;

    /**
     * Creates the state of a newly assigned partition.
     *
     * @param committed the committed offset when the partition was assigned; 0 if there was none
     */
    OwnedPartition(PartitionId id, TopicPartition name, CachedTopic topic, long committed) {
        this.id = id;
        this.name = name;
        this.topic = topic;
        this.committed = new AtomicLong(committed);
    }

    PartitionId id() {
        return id;
    }

    TopicPartition name() {
        return name;
    }

    CachedTopic topic() {
        return topic;
    }

    /** The last committed offset that this member knows of. */
    long committed() {
        return committed.get();
    }

    void committed(long offset) {
        committed.set(offset);
    }

    @Override
    public String toString() {
        return name.toString();
    }
}
