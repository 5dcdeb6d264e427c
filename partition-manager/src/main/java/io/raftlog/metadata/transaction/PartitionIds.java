package io.raftlog.metadata.transaction;

import io.raftlog.metadata.v1.Partition;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Converts between partition ids and their protobuf message. An invalid message throws
 * {@link IllegalArgumentException}.
 */
public final class PartitionIds {
    private PartitionIds() {}

    public static Partition toProto(PartitionId partition) {
        return Partition.newBuilder()
                .setTopicId(ByteStrings.of(partition.topicId()))
                .setPartition(partition.partition())
                .build();
    }

    /** Converts the partitions in sorted order, so that all nodes write identical snapshots. */
    public static List<Partition> toProto(Set<PartitionId> partitions) {
        return partitions.stream()
                .sorted(Comparator.comparing(PartitionId::asUuid))
                .map(PartitionIds::toProto)
                .toList();
    }

    public static PartitionId fromProto(Partition partition) {
        return new PartitionId(ByteStrings.uuid(partition.getTopicId()), partition.getPartition());
    }

    public static Set<PartitionId> fromProto(List<Partition> partitions) {
        return partitions.stream().map(PartitionIds::fromProto).collect(Collectors.toSet());
    }
}
