package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.PartitionLeaders;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.TopicInfo;
import io.raftlog.raft.RaftMember;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Describes nodes and topics from this node's copy of the metadata. It is the listeners' only view of the metadata, and
 * it is read-only.
 *
 * <p>Thread-safe.
 */
public final class MetadataHandler {
    private static final int MAX_TOPIC_NAMES = 10_000;

    private final String clusterId;
    private final int nodeId;
    private final List<RaftMember> founders;
    private final Map<String, String> topicDefaults;
    private final MetadataAccess metadata;
    private final PartitionLeaders leaders;
    private final long incarnation = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);

    /** @param topicDefaults the defaults for topic configs in this node's configuration */
    public MetadataHandler(
            String clusterId,
            int nodeId,
            List<RaftMember> founders,
            Map<String, String> topicDefaults,
            MetadataAccess metadata,
            PartitionLeaders leaders) {
        this.clusterId = clusterId;
        this.nodeId = nodeId;
        this.founders = founders;
        this.topicDefaults = Map.copyOf(topicDefaults);
        this.metadata = metadata;
        this.leaders = leaders;
    }

    /** See {@link MetadataAccess#image}. */
    public MetadataImage image() {
        return metadata.image();
    }

    /** See {@link MetadataAccess#transactionalIdOf}. */
    public Optional<String> transactionalIdOf(long producerId) {
        return metadata.transactionalIdOf(producerId);
    }

    /** See {@link MetadataAccess#freshImage}. */
    public CompletableFuture<MetadataImage> freshImage() {
        return metadata.freshImage();
    }

    /**
     * Returns the local image if it has all these topics, and otherwise a fresh one; see
     * {@link MetadataAccess#imageWith}.
     */
    public CompletableFuture<MetadataImage> imageWith(Collection<String> topics) {
        return metadata.imageWith(topics);
    }

    /** Like {@link #imageWith}, for topic ids. */
    public CompletableFuture<MetadataImage> imageWithIds(Collection<UUID> ids) {
        return metadata.imageWhere(
                image -> ids.stream().allMatch(id -> image.topic(id).isPresent()));
    }

    /** Returns a view of the metadata that all items of one request, such as its topics, can share. */
    public RequestMetadata forRequest() {
        return new RequestMetadata(metadata);
    }

    /** See {@link MetadataAccess#topic(String)}. */
    public CompletableFuture<RegisteredTopic> topic(String name) {
        return metadata.topic(name);
    }

    /** See {@link MetadataAccess#requireTopic}. */
    public RegisteredTopic requireTopic(String name, MetadataImage image) {
        return metadata.requireTopic(name, image);
    }

    /** The leader of the metadata group; 0 if unknown. */
    public int leaderId() {
        return metadata.leaderId();
    }

    public Map<String, String> topicDefaults() {
        return topicDefaults;
    }

    public CompletableFuture<GetMetadataResponse> describe(GetMetadataRequest request) {
        return describe(request, CallerView.UNRESTRICTED, Runnable::run);
    }

    /** @param executor builds the response, which can be slow in a large cluster */
    public CompletableFuture<GetMetadataResponse> describe(
            GetMetadataRequest request, CallerView view, Executor executor) {
        List<String> names = request.getTopicsList();
        if (names.size() > MAX_TOPIC_NAMES) {
            throw new RequestException(
                    ErrorCode.LIMIT_EXCEEDED,
                    names.size() + " topic names exceed the limit of " + MAX_TOPIC_NAMES,
                    "request all topics instead, by naming none");
        }
        List<UUID> missing = request.getMissingTopicIdsList().stream()
                .map(id -> Protos.uuid("missing_topic_ids", id))
                .toList();
        // Only a missing topic makes the request wait, so the wait would tell whether a hidden topic exists.
        return (request.getUpToDate()
                        ? freshImage()
                        : imageWith(names.stream().filter(view::showsTopic).toList()))
                .thenApplyAsync(image -> describeCluster(image, names, missing, view), executor);
    }

    private GetMetadataResponse describeCluster(
            MetadataImage image, List<String> names, List<UUID> missing, CallerView view) {
        var response = GetMetadataResponse.newBuilder()
                .setClusterId(clusterId)
                .setNodeId(nodeId)
                .setIncarnation(incarnation)
                .setMetadataLeaderId(leaderId())
                .setMetadataVersion(image.version())
                .setMovesPaused(image.membership().movesPaused())
                .addAllMoves(view.filterMoves(MembershipHandler.moves(image)));
        // A deleted topic has no name left to authorize by, and any request for its id tells that it is gone.
        missing.stream()
                .filter(image.deletedTopics()::contains)
                .map(ByteStrings::of)
                .forEach(response::addDeletedTopicIds);
        Set<Integer> voters = metadata.voters();
        for (RegisteredNode node : image.nodes().values()) {
            response.addNodes(node(node.nodeId(), node.clientAddress())
                    .setVoter(voters.contains(node.nodeId()))
                    .setRack(node.rack())
                    .setMaintenanceUntilMs(
                            image.membership().repair().maintenance().getOrDefault(node.nodeId(), 0L))
                    .setState(
                            switch (image.membership().state(node.nodeId())) {
                                case ACTIVE -> NodeInfo.State.ACTIVE;
                                case DRAINING -> NodeInfo.State.DRAINING;
                                case LEAVING -> NodeInfo.State.LEAVING;
                                case DOWN -> NodeInfo.State.DOWN;
                            }));
        }
        for (RaftMember founder : founders) {
            if (image.node(founder.nodeId()).isEmpty()
                    && !image.membership().removed().containsKey(founder.nodeId())) {
                response.addAwaitedNodes(node(founder.nodeId(), founder.address()));
            }
        }
        for (String name : names.isEmpty() ? image.topics().keySet() : new LinkedHashSet<>(names)) {
            if (view.showsTopic(name)) {
                response.addTopics(image.topic(name)
                        .map(topic -> view.filter(describe(image, topic)))
                        .orElseGet(() -> failed(name, metadata.unknownTopic(name, image, view::showsTopic))));
            } else if (!names.isEmpty()) {
                response.addTopics(failed(name, view.denial(DESCRIBE.topic(name))));
            }
        }
        return response.build();
    }

    private static TopicInfo failed(String name, Refusal refusal) {
        return TopicInfo.newBuilder()
                .setName(name)
                .setError(Protos.error(refusal))
                .build();
    }

    private static NodeInfo.Builder node(int id, NodeAddress address) {
        return NodeInfo.newBuilder().setNodeId(id).setHost(address.host()).setPort(address.port());
    }

    /** @param image the metadata image that {@code topic} was taken from */
    TopicInfo describe(MetadataImage image, RegisteredTopic topic) {
        TopicInfo.Builder info = TopicInfo.newBuilder()
                .setName(topic.name())
                .setTopicId(ByteStrings.of(topic.id()))
                .setReplicationFactor(topic.replicationFactor())
                .putAllConfigs(topic.configs())
                .putAllEffectiveConfigs(topic.effectiveConfigs(topicDefaults))
                .setMetadataVersion(image.version())
                .setCreatedAtMs(topic.createdAtMs());
        for (int index = 0; index < topic.partitions().size(); index++) {
            var partition = info.addPartitionsBuilder()
                    .setPartition(index)
                    .addAllReplicas(topic.partitions().get(index).replicas());
            leaders.find(topic.partitionId(index))
                    .ifPresent(leader -> partition.setLeaderId(leader.nodeId()).setLeaderEpoch(leader.epoch()));
        }
        return info.build();
    }
}
