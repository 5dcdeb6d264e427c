package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.CREATE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.TopicCreation;
import io.raftlog.broker.listener.kafka.KafkaBackend.Broker;
import io.raftlog.broker.listener.kafka.KafkaBackend.Layout;
import io.raftlog.metadata.InternalState;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.NodeAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.MetadataRequest;

/**
 * Handles Metadata and DescribeCluster.
 *
 * <p>A response waits up to a second for the requested topics to have leaders. Otherwise Kafka's Java client would
 * notice the end of a failover late, because it doubles its backoff (up to a second) after each response without a
 * leader.
 *
 * <p>Thread-safe.
 */
final class MetadataRequests {
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(1);
    private static final short FIRST_VERSION_WITH_IDS = 12;
    private static final int UNKNOWN_PORT = -1;

    private final KafkaBackend backend;

    private final TopicCreation creation;

    MetadataRequests(KafkaBackend backend) {
        this.backend = backend;

        this.creation = backend.creation();
    }

    void serveIn(KafkaApis apis) {
        apis.<MetadataRequest, MetadataResponseData>serve(
                ApiKeys.METADATA,
                (context, request) -> metadata(backend.access(context), request),
                response -> backend.lookupReply(response, namesNoLeader(response)));
        apis.<DescribeClusterRequest>serve(
                ApiKeys.DESCRIBE_CLUSTER,
                (context, request) ->
                        CompletableFuture.completedFuture(cluster(request.data(), backend.access(context))));
    }

    private static boolean namesNoLeader(MetadataResponseData response) {
        return !response.topics().isEmpty()
                && response.topics().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .allMatch(partition -> partition.leaderId() == Layout.NO_NODE);
    }

    private CompletableFuture<MetadataResponseData> metadata(RequestAccess access, MetadataRequest request) {
        if (request.isAllTopics()) {
            return CompletableFuture.completedFuture(response(
                    access,
                    request,
                    backend.metadata().image().topics().values().stream()
                            .filter(topic -> access.sees(topic.name()))
                            .map(this::topic)));
        }
        List<Uuid> ids = request.data().topics().stream()
                .map(MetadataRequestTopic::topicId)
                .filter(id -> !id.equals(Uuid.ZERO_UUID))
                .distinct()
                .toList();
        List<String> names = request.data().topics().stream()
                .map(MetadataRequestTopic::name)
                .distinct()
                .toList();
        boolean hasNull = names.stream().anyMatch(Objects::isNull);
        if (ids.isEmpty() ? hasNull : request.version() < FIRST_VERSION_WITH_IDS) {
            return CompletableFuture.completedFuture((MetadataResponseData)
                    request.getErrorResponse(Errors.INVALID_REQUEST.exception()).data());
        }
        // As in Kafka, topic names are ignored if the request has topic ids.
        return ids.isEmpty() ? byName(access, request, names) : byId(access, request, ids);
    }

    private CompletableFuture<MetadataResponseData> byName(
            RequestAccess access, MetadataRequest request, List<String> names) {
        List<MetadataResponseTopic> denied = new ArrayList<>();
        List<String> allowed = new ArrayList<>(names);
        allowed.removeIf(name -> deny(name, access.check(DESCRIBE.topic(name)), denied));
        return backend.metadata()
                .imageWith(allowed)
                .thenCompose(image -> {
                    if (request.allowAutoTopicCreation() && creation.createsMissing()) {
                        allowed.removeIf(name ->
                                image.topic(name).isEmpty() && deny(name, access.check(CREATE.topic(name)), denied));
                        // A topic that exists in this image was not authorized, and may have been deleted since.
                        creation.createMissing(
                                access.caller(),
                                allowed.stream()
                                        .filter(name -> image.topic(name).isEmpty())
                                        .toList());
                    }
                    return creation.awaitCreations(allowed);
                })
                .thenCompose(created -> withLeaders(image -> allowed.stream().map(image::topic)))
                .thenApply(image -> response(
                        access,
                        request,
                        Stream.concat(
                                allowed.stream()
                                        .map(name -> image.topic(name)
                                                .map(this::topic)
                                                .orElseGet(() -> unknown(name))),
                                denied.stream())));
    }

    /** Adds the topic to {@code denied} if there is an error, and returns whether there is one. */
    private static boolean deny(String name, Errors error, List<MetadataResponseTopic> denied) {
        return error != Errors.NONE
                && denied.add(new MetadataResponseTopic().setName(name).setErrorCode(error.code()));
    }

    private CompletableFuture<MetadataResponseData> byId(
            RequestAccess access, MetadataRequest request, List<Uuid> ids) {
        return backend.metadata()
                .imageWithIds(ids.stream().map(KafkaBackend::uuid).toList())
                .thenCompose(done -> withLeaders(image -> ids.stream().map(id -> image.topic(KafkaBackend.uuid(id)))))
                .thenApply(image -> response(access, request, ids.stream().map(id -> {
                    Optional<RegisteredTopic> topic = image.topic(KafkaBackend.uuid(id));
                    Errors error = access.check(DESCRIBE, topic.map(RegisteredTopic::name));
                    return error == Errors.NONE
                            ? topic(topic.orElseThrow())
                            : new MetadataResponseTopic()
                                    .setErrorCode(error.code())
                                    .setName(null)
                                    .setTopicId(id);
                })));
    }

    /**
     * Waits until the topics' partitions have live leaders, or until the timeout. Returns the metadata image from which
     * to build the response.
     */
    private CompletableFuture<MetadataImage> withLeaders(
            Function<MetadataImage, Stream<Optional<RegisteredTopic>>> topics) {
        return backend.leaders()
                .awaitLiveLeaders(
                        topics.apply(backend.metadata().image())
                                .flatMap(Optional::stream)
                                .toList(),
                        LEADER_TIMEOUT)
                .thenApply(led -> backend.metadata().image());
    }

    private MetadataResponseData response(
            RequestAccess access, MetadataRequest request, Stream<MetadataResponseTopic> topics) {
        List<Broker> brokers = backend.brokers();
        var response = new MetadataResponseData()
                .setClusterId(backend.config().clusterId())
                .setControllerId(controller(brokers))
                .setClusterAuthorizedOperations(
                        access.clusterOperations(request.data().includeClusterAuthorizedOperations()));
        for (Broker broker : brokers) {
            response.brokers()
                    .add(new MetadataResponseBroker()
                            .setNodeId(broker.nodeId())
                            .setHost(broker.address().host())
                            .setPort(broker.address().port())
                            .setRack(broker.rack()));
        }
        topics.forEach(topic -> {
            if (request.data().includeTopicAuthorizedOperations()
                    && topic.name() != null
                    && topic.errorCode() != Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
                topic.setTopicAuthorizedOperations(
                        access.operations(true, new Permission.Resource.Topic(topic.name())));
            }
            response.topics().add(topic);
        });
        return response;
    }

    /**
     * The node to report as the controller: the leader of the metadata group, or this node if clients cannot reach the
     * leader. Every node accepts controller requests.
     */
    private int controller(List<Broker> brokers) {
        int leader = backend.metadata().leaderId();
        if (leader == 0) {
            return Layout.NO_NODE;
        }
        return brokers.stream().anyMatch(broker -> broker.nodeId() == leader) ? leader : backend.nodeId();
    }

    private static MetadataResponseTopic unknown(String name) {
        return new MetadataResponseTopic()
                .setErrorCode(KafkaErrors.ofMissingTopic(name).code())
                .setName(name)
                .setIsInternal(Topic.isInternal(name));
    }

    private MetadataResponseTopic topic(RegisteredTopic topic) {
        List<MetadataResponsePartition> partitions = new ArrayList<>();
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            partitions.add(partition(topic, partition));
        }
        return new MetadataResponseTopic()
                .setName(topic.name())
                .setTopicId(KafkaBackend.uuid(topic.id()))
                .setIsInternal(InternalState.isTopic(topic.name()))
                .setPartitions(partitions);
    }

    private MetadataResponsePartition partition(RegisteredTopic topic, int partition) {
        Layout layout = backend.layout(topic, partition);
        return new MetadataResponsePartition()
                .setErrorCode(layout.error())
                .setPartitionIndex(partition)
                .setLeaderId(layout.leaderId())
                .setLeaderEpoch(layout.leaderEpoch())
                .setReplicaNodes(layout.replicas())
                .setIsrNodes(layout.inSync())
                .setOfflineReplicas(layout.offline());
    }

    private DescribeClusterResponseData cluster(DescribeClusterRequestData request, RequestAccess access) {
        EndpointType type = EndpointType.fromId(request.endpointType());
        if (type != EndpointType.BROKER) {
            Errors error = type == EndpointType.CONTROLLER
                    ? Errors.MISMATCHED_ENDPOINT_TYPE
                    : Errors.UNSUPPORTED_ENDPOINT_TYPE;
            return new DescribeClusterResponseData()
                    .setErrorCode(error.code())
                    .setErrorMessage("there are no separate controllers: every node is a broker");
        }
        var response = new DescribeClusterResponseData()
                .setClusterId(backend.config().clusterId())
                .setControllerId(controller(backend.brokers()))
                .setClusterAuthorizedOperations(access.clusterOperations(request.includeClusterAuthorizedOperations()))
                .setEndpointType(type.id());
        for (RegisteredNode node : backend.metadata().image().nodes().values()) {
            backend.broker(node.nodeId())
                    .map(broker -> described(node, broker.address()))
                    .or(() -> request.includeFencedBrokers() ? fenced(node) : Optional.empty())
                    .ifPresent(response.brokers()::add);
        }
        return response;
    }

    /** Describes a node that seems to be down (KIP-1073); empty if it is known to lack this listener. */
    private Optional<DescribeClusterBroker> fenced(RegisteredNode node) {
        Optional<Map<String, NodeAddress>> addresses = backend.leaders().lastKafkaAddresses(node.nodeId());
        if (addresses.isEmpty()) {
            // Only heartbeats carry the addresses of Kafka listeners, and none has arrived since this node started.
            return Optional.of(
                    described(node, node.clientAddress()).setPort(UNKNOWN_PORT).setIsFenced(true));
        }
        return addresses
                .map(all -> all.get(backend.listener()))
                .map(at -> described(node, at).setIsFenced(true));
    }

    private DescribeClusterBroker described(RegisteredNode node, NodeAddress address) {
        return new DescribeClusterBroker()
                .setBrokerId(node.nodeId())
                .setHost(address.host())
                .setPort(address.port())
                .setRack(backend.rackOf(node.nodeId()));
    }
}
