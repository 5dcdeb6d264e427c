package io.raftlog.broker.group;

import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.budget.UserShare;
import io.raftlog.model.PartitionId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The committed offsets of a group.
 *
 * <p>Immutable.
 *
 * @param initialPartitionCounts by topic id, how many partitions the topic had when the group began to read it
 */
public record GroupOffsets(Map<PartitionId, Offset> offsets, Map<UUID, Integer> initialPartitionCounts) {
    public GroupOffsets {
        offsets = Map.copyOf(offsets);
        initialPartitionCounts = Map.copyOf(initialPartitionCounts);
    }

    /** The committed offset of a partition, or {@link Offset#none}. */
    public Offset of(PartitionId partition, String topic) {
        return offsets.getOrDefault(partition, Offset.none(partition, topic));
    }

    /**
     * A group's offset in one partition.
     *
     * @param topic the name of the partition's topic, because the coordinator stores offsets by topic name
     * @param offset -1 if there is none
     * @param leaderEpoch -1 if unknown, or {@link #COPIED}
     */
    public record Offset(PartitionId partition, String topic, long offset, int leaderEpoch, String metadata) {
        /**
         * The leader epoch of an offset from another cluster, whose epochs mean nothing here. A mirror tells its own commits
         * by it. Clients get -1 instead.
         */
        public static final int COPIED = Integer.MIN_VALUE + 1;

        public static final Comparator<Offset> BY_PARTITION = Comparator.comparing(Offset::topic)
                .thenComparingInt(offset -> offset.partition().partition());

        public static Offset none(PartitionId partition, String topic) {
            return new Offset(partition, topic, -1, -1, "");
        }

        /** Such as {@code orders/3}. */
        public String partitionName() {
            return topic + "/" + partition.partition();
        }
    }

    /** A member id and the member epoch that the member sent with its request. */
    public record MemberEpoch(UUID memberId, int epoch) {}

    /**
     * A request to commit offsets that have already been validated against their partitions.
     *
     * @param member empty for a caller that is not a member, which may commit only while the group has no members
     * @param rewind whether an offset may be lower than the committed one
     * @param transaction if present, the offsets are accepted or refused as a whole, and take effect when this
     *     transaction commits
     * @param owner the principal that becomes the group's owner if it has none; see {@link UserShare}
     */
    public record Commit(
            String groupId,
            Optional<MemberEpoch> member,
            List<Offset> offsets,
            boolean rewind,
            Optional<TransactionalProducer> transaction,
            String owner) {
        public Commit {
            offsets = List.copyOf(offsets);
        }
    }

    /** A reset that can be undone, with the offsets from before it. */
    public record PastReset(long atMs, List<Offset> previous) {
        public PastReset {
            previous = List.copyOf(previous);
        }
    }
}
