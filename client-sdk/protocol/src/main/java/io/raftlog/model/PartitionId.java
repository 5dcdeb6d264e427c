package io.raftlog.model;

import java.util.UUID;

/**
 * Identifies a partition by topic id and partition number. A topic that is deleted and recreated gets a new id.
 *
 * <p>The last 32 bits of a topic id are zero, so topic id and partition number fit into one UUID. {@link #asUuid()} is
 * the id of the partition's Raft group and the name of its directory. Immutable.
 *
 * <p>Ids are {@code Comparable} as a defense against hash flooding: a hash map finds an id in logarithmic time even if
 * a caller has chosen ids with equal hash codes.
 */
public record PartitionId(UUID topicId, int partition) implements Comparable<PartitionId> {
    private static final long PARTITION_BITS = 0xFFFF_FFFFL;

    public PartitionId {
        if (!isTopicId(topicId)) {
            throw new IllegalArgumentException("not a topic id, its last 32 bits are set: " + topicId);
        }
        if (partition < 0 || partition == Integer.MAX_VALUE) {
            throw new IllegalArgumentException("partition out of range: " + partition);
        }
    }

    /** Whether a topic can have this id. */
    public static boolean isTopicId(UUID id) {
        return (id.getLeastSignificantBits() & PARTITION_BITS) == 0;
    }

    /** Turns a random UUID into a topic id. */
    public static UUID toTopicId(UUID random) {
        return new UUID(random.getMostSignificantBits(), random.getLeastSignificantBits() & ~PARTITION_BITS);
    }

    /**
     * Returns the topic id with {@code partition + 1} in its low 32 bits. Adding 1 keeps the result for partition 0
     * distinct from the topic id.
     */
    public UUID asUuid() {
        return new UUID(topicId.getMostSignificantBits(), topicId.getLeastSignificantBits() | (partition + 1L));
    }

    /** The inverse of {@link #asUuid()}. */
    public static PartitionId fromUuid(UUID uuid) {
        long low = uuid.getLeastSignificantBits();
        return new PartitionId(
                new UUID(uuid.getMostSignificantBits(), low & ~PARTITION_BITS), (int) ((low & PARTITION_BITS) - 1));
    }

    @Override
    public int compareTo(PartitionId other) {
        int byTopic = topicId.compareTo(other.topicId);
        return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
    }

    @Override
    public String toString() {
        return topicId + "/" + partition;
    }
}
