package io.raftlog.broker.group;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.AssignedTopic;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/** Converts between sets of partitions and their form in the protocol, which groups them by topic. */
public final class Assignments {
    private Assignments() {}

    /** Groups the partitions by topic, ordered by topic id and partition. The name of a deleted topic is empty. */
    public static List<AssignedTopic> byTopic(Collection<PartitionId> partitions, MetadataImage image) {
        return indexesByTopic(partitions).entrySet().stream()
                .map(topic -> AssignedTopic.newBuilder()
                        .setTopicId(ByteStrings.of(topic.getKey()))
                        .setName(image.topic(topic.getKey())
                                .map(RegisteredTopic::name)
                                .orElse(""))
                        .addAllPartitions(topic.getValue())
                        .build())
                .toList();
    }

    /** The sorted partition indexes, by topic id. */
    public static Map<UUID, List<Integer>> indexesByTopic(Collection<PartitionId> partitions) {
        return partitions.stream()
                .sorted(Comparator.comparingInt(PartitionId::partition))
                .collect(Collectors.groupingBy(
                        PartitionId::topicId,
                        TreeMap::new,
                        Collectors.mapping(PartitionId::partition, Collectors.toList())));
    }

    public static Set<PartitionId> partitions(List<AssignedTopic> topics) {
        return topics.stream()
                .flatMap(topic -> topic.getPartitionsList().stream()
                        .map(index -> new PartitionId(ByteStrings.uuid(topic.getTopicId()), index)))
                .collect(Collectors.toSet());
    }
}
