package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.GroupHandlers;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.broker.transaction.TransactionGate;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * What Kafka clients are answered from, and what is there in their words: topics by name or id, nodes by the address of
 * their Kafka port.
 *
 * <p>Thread-safe.
 *
 * @param config this node's
 * @param address where Kafka clients reach this node
 * @param executor makes answers that had to wait
 */
public record KafkaBackend(
        NodeConfig config,
        Supplier<NodeAddress> address,
        Handlers handlers,
        KafkaGroups groups,
        MetadataAccess metadata,
        LocalPartitions partitions,
        Liveness liveness,
        RequestTimer timer,
        Executor executor,
        GroupHandlers coordinators,
        TransactionGate transactionGate) {
    static final int NO_LEADER_EPOCH = -1;

    /** Who leads a partition, as far as this node knows. */
    record Leader(int nodeId, int epoch) {}

    /** A node that serves Kafka clients. */
    record Broker(int nodeId, NodeAddress address) {}

    /**
     * Who holds a partition.
     *
     * @param alive those of {@code replicas} that are not suspected: as near as it gets to what Kafka calls in sync
     */
    record Layout(List<Integer> replicas, List<Integer> alive, Optional<Leader> leader) {
        static final int NO_NODE = -1;

        List<Integer> offline() {
            return replicas.stream().filter(node -> !alive.contains(node)).toList();
        }

        int leaderId() {
            return leader.map(Leader::nodeId).orElse(NO_NODE);
        }

        /** -1 if unknown. */
        int leaderEpoch() {
            return leader.map(Leader::epoch).orElse(-1);
        }

        short error() {
            return (leader.isPresent() ? Errors.NONE : Errors.LEADER_NOT_AVAILABLE).code();
        }
    }

    int nodeId() {
        return config.nodeId();
    }

    String clusterId() {
        return config.clusterId();
    }

    /** Whether a topic is created when a client asks for one that is not there. */
    boolean createsTopics() {
        return config.kafka().filter(NodeConfig.KafkaFront::createsTopics).isPresent();
    }

    /** The metadata, looked up again first if there is a topic among these of which this node has not heard. */
    CompletableFuture<MetadataImage> imageWith(Collection<String> topics) {
        MetadataImage image = metadata.image();
        return image.topics().keySet().containsAll(topics)
                ? CompletableFuture.completedFuture(image)
                : metadata.caughtUp().exceptionally(failure -> image);
    }

    static Uuid uuid(UUID id) {
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    static UUID uuid(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /** By name where there is one, by id otherwise: newer versions of most requests have only the id. */
    Optional<RegisteredTopic> topic(@Nullable String name, Uuid id) {
        return name == null || name.isEmpty()
                ? metadata.image().topic(uuid(id))
                : metadata.image().topic(name);
    }

    Optional<PartitionId> partition(@Nullable String name, Uuid topicId, int partition) {
        return topic(name, topicId)
                .filter(topic ->
                        partition >= 0 && partition < topic.partitions().size())
                .map(topic -> topic.partitionId(partition));
    }

    /** The error for a partition that {@link #partition} does not find. */
    Errors unknown(Uuid topicId, boolean byTopicId) {
        return byTopicId && topic(null, topicId).isEmpty()
                ? Errors.UNKNOWN_TOPIC_ID
                : Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }

    /** The epoch in which this node leads the partition; 0 if it does not. */
    int leadingEpoch(PartitionId id) {
        return partitions.find(id).map(LocalPartition::leadingEpoch).orElse(0);
    }

    /**
     * Compares the leader epoch that a client knows with that of this node (KIP-320). There is no error if the client names
     * none, or if this node does not lead: the handler then refuses, and the client looks for the leader.
     */
    Errors checkLeaderEpoch(PartitionId id, int currentLeaderEpoch) {
        int leading = currentLeaderEpoch == NO_LEADER_EPOCH ? 0 : leadingEpoch(id);
        if (leading == 0 || leading == currentLeaderEpoch) {
            return Errors.NONE;
        }
        return currentLeaderEpoch < leading ? Errors.FENCED_LEADER_EPOCH : Errors.UNKNOWN_LEADER_EPOCH;
    }

    Layout layout(RegisteredTopic topic, int partition) {
        List<Integer> replicas = topic.partitions().get(partition).replicas();
        return new Layout(
                replicas,
                replicas.stream().filter(node -> !liveness.suspects(node)).toList(),
                leader(topic.partitionId(partition)));
    }

    /** Empty while there is none, or while it is suspected or known not to be ready: nobody should be sent there. */
    Optional<Leader> leader(PartitionId id) {
        Optional<Leader> told = liveness.leaders().find(id).map(other -> new Leader(other.nodeId(), other.epoch()));
        Optional<Leader> here = partitions
                .find(id)
                .flatMap(LocalPartition::status)
                .filter(status -> status.leaderId() != 0)
                .map(status -> new Leader(status.leaderId(), status.leaderEpoch()));
        return told.filter(other -> here.isEmpty() || other.epoch() > here.get().epoch())
                .or(() -> here)
                .filter(leader -> !liveness.suspects(leader.nodeId()))
                .filter(leader -> leader.nodeId() != nodeId() || !isBecomingLeader(id));
    }

    /** Whether this node was elected as the partition's leader, and refuses records until its first entry is applied. */
    private boolean isBecomingLeader(PartitionId id) {
        return partitions
                .find(id)
                .flatMap(LocalPartition::status)
                .filter(status -> status.leaderId() == nodeId() && !status.writable())
                .isPresent();
    }

    /** The nodes that serve Kafka clients and are not suspected, by id. */
    List<Broker> brokers() {
        return metadata.image().nodes().keySet().stream()
                .flatMap(node -> broker(node).stream())
                .toList();
    }

    /** Empty if the node is suspected, or does not serve Kafka clients. */
    Optional<Broker> broker(int node) {
        return (node == nodeId() ? Optional.of(address.get()) : liveness.kafkaAddress(node))
                .map(at -> new Broker(node, at));
    }
}
