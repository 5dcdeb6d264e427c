package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.LeaderHandler;
import io.raftlog.broker.api.MetadataHandler;
import io.raftlog.broker.api.ProduceRound;
import io.raftlog.broker.api.ReplicaHandler;
import io.raftlog.broker.api.TopicCreation;
import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestContext;
import org.jspecify.annotations.Nullable;

/**
 * Resolves topics, partitions and brokers for one Kafka listener, and holds the request handlers that the listener
 * calls.
 *
 * <p>Thread-safe.
 *
 * @param listener the name of the listener. Its clients get only the addresses of listeners with this name
 * @param address where the clients of this listener reach this node
 * @param executor runs work that must not block a network thread
 */
public record KafkaBackend(
        NodeConfig config,
        String listener,
        Supplier<NodeAddress> address,
        Api api,
        Handlers handlers,
        LeaderHandler leaders,
        TopicCreation creation,
        ProduceRound.Factory produceRounds,
        KafkaGroups groups,
        Executor executor) {
    static final int NO_LEADER_EPOCH = -1;

    /**
     * A node that serves Kafka clients.
     *
     * @param rack null if the node has none
     */
    record Broker(int nodeId, NodeAddress address, @Nullable String rack) {}

    /**
     * The replicas and the leader of a partition.
     *
     * @param inSync see {@link LeaderHandler#inSyncReplicas}
     */
    record Layout(
            List<Integer> replicas, List<Integer> inSync, List<Integer> offline, Optional<LeaderAndEpoch> leader) {
        static final int NO_NODE = -1;

        int leaderId() {
            return leader.map(LeaderAndEpoch::nodeId).orElse(NO_NODE);
        }

        int leaderEpoch() {
            return leader.map(LeaderAndEpoch::epoch).orElse(NO_LEADER_EPOCH);
        }

        short error() {
            return (leader.isPresent() ? Errors.NONE : Errors.LEADER_NOT_AVAILABLE).code();
        }
    }

    int nodeId() {
        return config.nodeId();
    }

    MetadataHandler metadata() {
        return handlers.metadata();
    }

    ReplicaHandler replicas() {
        return handlers.replicas();
    }

    static Uuid uuid(UUID id) {
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    static UUID uuid(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /** Finds a topic by name, or by id if there is no name. Newer versions of most requests have only the id. */
    Optional<RegisteredTopic> topic(@Nullable String name, Uuid id) {
        return name == null || name.isEmpty()
                ? metadata().image().topic(uuid(id))
                : metadata().image().topic(name);
    }

    Optional<PartitionId> partition(@Nullable String name, Uuid topicId, int partition) {
        return topic(name, topicId)
                .filter(topic -> topic.hasPartition(partition))
                .map(topic -> topic.partitionId(partition));
    }

    /** The name by which a request's topic is authorized; empty if the request has an id that no topic has. */
    Optional<String> topicName(String name, Uuid id, boolean byId) {
        return byId ? topic(null, id).map(RegisteredTopic::name) : Optional.of(name);
    }

    RequestAccess access(RequestContext context) {
        return new RequestAccess(api, context);
    }

    /** See {@link ReplicaHandler#checkLeaderEpoch}. A client without an epoch sends {@link #NO_LEADER_EPOCH}. */
    Errors checkLeaderEpoch(PartitionId id, int currentLeaderEpoch) {
        return currentLeaderEpoch == NO_LEADER_EPOCH
                ? Errors.NONE
                : replicas()
                        .checkLeaderEpoch(id, currentLeaderEpoch)
                        .map(refusal -> KafkaErrors.of(refusal.code()))
                        .orElse(Errors.NONE);
    }

    Layout layout(RegisteredTopic topic, int partition) {
        return new Layout(
                topic.partitions().get(partition).replicas(),
                leaders.inSyncReplicas(topic, partition),
                leaders.offlineReplicas(topic, partition),
                leaders.find(topic.partitionId(partition)));
    }

    /**
     * The reply to a lookup of leaders or of a coordinator. Kafka's clients repeat a lookup on a connection that they have, so
     * an isolated node that found nothing closes it. The client then asks another node, which may be with the majority.
     */
    Reply lookupReply(ApiMessage response, boolean foundNothing) {
        return foundNothing && leaders.isIsolated() ? Reply.of(response).thenClose() : Reply.of(response);
    }

    /** The nodes that have this listener and are not suspected to be dead, ordered by id. */
    List<Broker> brokers() {
        return metadata().image().nodes().keySet().stream()
                .flatMap(node -> broker(node).stream())
                .toList();
    }

    /** Returns the broker for a node; empty if the node is suspected to be dead or lacks this listener. */
    Optional<Broker> broker(int node) {
        return (node == nodeId() ? Optional.of(address.get()) : leaders.kafkaAddress(node, listener))
                .map(at -> new Broker(node, at, rackOf(node)));
    }

    /** The rack of a node, or null for none, as in Kafka's protocol. */
    @Nullable
    String rackOf(int node) {
        String rack = metadata().image().rackOf(node);
        return rack.isEmpty() ? null : rack;
    }
}
