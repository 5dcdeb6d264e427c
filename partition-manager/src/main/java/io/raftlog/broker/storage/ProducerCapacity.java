package io.raftlog.broker.storage;

import io.raftlog.partition.PartitionReplica;
import java.time.Duration;
import java.util.IntSummaryStatistics;

/**
 * Bounds the producer state of all replicas on this node. Any caller can add a producer with a batch of 70 bytes, so a
 * limit for each partition is not enough. While the node is full, each partition is limited to an equal share, so that
 * partitions with few producers still admit new ones. Idle producers expire.
 *
 * <p>Thread-safe.
 */
public final class ProducerCapacity {
    private static final Duration INTERVAL = Duration.ofMillis(500);

    /** A producer takes about 500 bytes on a leader, and producers may take a sixth of the heap. */
    private static final long HEAP_PER_PRODUCER = 6 * 500;

    private final int maxPerPartition;
    private final long maxPerNode;
    private volatile int limit;

    public ProducerCapacity(int maxPerPartition, long maxHeapBytes) {
        this.maxPerPartition = maxPerPartition;
        this.maxPerNode = maxHeapBytes / HEAP_PER_PRODUCER;
        this.limit = maxPerPartition;
    }

    /** The number of producers that a partition may have now. */
    public int limit() {
        return limit;
    }

    /** Counts the producers. Returns the delay until the next count. */
    public Duration update(OpenReplicas replicas) {
        update(replicas.replicas().stream()
                .mapToInt(PartitionReplica::producerCount)
                .summaryStatistics());
        return INTERVAL;
    }

    void update(IntSummaryStatistics producers) {
        limit = producers.getSum() < maxPerNode
                ? maxPerPartition
                : (int) Math.min(maxPerPartition, maxPerNode / producers.getCount());
    }
}
