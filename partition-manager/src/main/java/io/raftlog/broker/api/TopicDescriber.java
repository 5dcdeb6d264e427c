package io.raftlog.broker.api;

import io.raftlog.broker.cluster.liveness.PartitionLeaders;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Adds the known leaders to the description of a topic.
 *
 * <p>Thread-safe.
 */
public final class TopicDescriber {
    private final LocalPartitions partitions;
    private final PartitionLeaders others;
    private final Map<String, String> nodeDefaults;

    /**
     * @param others the leaders on other nodes
     * @param nodeDefaults the defaults for topic settings in this node's configuration
     */
    public TopicDescriber(LocalPartitions partitions, PartitionLeaders others, Map<String, String> nodeDefaults) {
        this.partitions = partitions;
        this.others = others;
        this.nodeDefaults = Map.copyOf(nodeDefaults);
    }

    /** @param image the one that has the topic */
    TopicStatus describe(MetadataImage image, RegisteredTopic topic) {
        return new TopicStatus(
                topic,
                image.version(),
                IntStream.range(0, topic.partitions().size())
                        .mapToObj(partition -> leadership(topic, partition))
                        .toList(),
                topic.effectiveConfigs(nodeDefaults));
    }

    private TopicStatus.Leadership leadership(RegisteredTopic topic, int partition) {
        PartitionId id = topic.partitionId(partition);
        TopicStatus.Leadership here = partitions
                .find(id)
                .flatMap(LocalPartition::status)
                .map(TopicDescriber::leadership)
                .orElse(TopicStatus.Leadership.UNKNOWN);
        return others.find(id)
                .filter(leader -> leader.epoch() > here.leaderEpoch())
                .map(leader -> new TopicStatus.Leadership(leader.nodeId(), leader.epoch()))
                .orElse(here);
    }

    private static TopicStatus.Leadership leadership(PartitionReplica.Status status) {
        return new TopicStatus.Leadership(status.leaderId(), status.leaderEpoch());
    }
}
