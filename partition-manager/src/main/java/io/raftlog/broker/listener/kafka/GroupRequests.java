package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.group.hosted.CallerPrincipal;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.broker.listener.kafka.KafkaBackend.Broker;
import io.raftlog.common.Futures;
import io.raftlog.protocol.Names;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetDeleteRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.StreamsGroupDescribeRequest;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatRequest;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;
import org.apache.kafka.common.requests.SyncGroupRequest;

/**
 * Handles the requests for classic groups, consumer groups (KIP-848), streams groups (KIP-1071) and their offsets. This
 * class translates between request versions, and delegates to {@link KafkaGroups}.
 *
 * <p>Thread-safe.
 */
final class GroupRequests {
    /** The first FindCoordinator version that supports several keys in one request. */
    private static final short FIRST_BATCHED_FIND_COORDINATOR = 4;

    /**
     * A heartbeat waits this long for the leaders of new internal topics. The wait must stay well below the session
     * timeout.
     */
    private static final int CREATE_TOPICS_TIMEOUT_MS = 3_000;

    /**
     * The results of a topic creation that count as success: the topic exists, or the request timed out while the
     * creation may still complete.
     */
    private static final Set<Errors> CREATED =
            Set.of(Errors.NONE, Errors.TOPIC_ALREADY_EXISTS, Errors.REQUEST_TIMED_OUT);

    private final KafkaBackend backend;
    private final KafkaGroups groups;
    private final TopicRequests topics;

    /** @param topics creates the internal topics of streams groups */
    GroupRequests(KafkaBackend backend, TopicRequests topics) {
        this.topics = topics;
        this.backend = backend;
        this.groups = backend.groups();
    }

    void serveIn(KafkaApis apis) {
        apis.<FindCoordinatorRequest>serve(
                ApiKeys.FIND_COORDINATOR,
                (context, request) ->
                        CompletableFuture.completedFuture(coordinators(request.data(), request.version())));
        apis.<JoinGroupRequest>serve(
                ApiKeys.JOIN_GROUP,
                (context, request) -> groups.join(context, request.data())
                        .thenApply(joined -> new JoinGroupResponse(joined, request.version()).data()));
        apis.<SyncGroupRequest>serve(ApiKeys.SYNC_GROUP, this::sync);
        apis.<HeartbeatRequest>serve(
                ApiKeys.HEARTBEAT, (context, request) -> groups.heartbeat(context, request.data()));
        apis.<LeaveGroupRequest>serve(
                ApiKeys.LEAVE_GROUP,
                (context, request) -> groups.leave(context, request.normalizedData())
                        .thenApply(left -> new LeaveGroupResponse(left, request.version()).data()));
        apis.<StreamsGroupHeartbeatRequest>serve(
                ApiKeys.STREAMS_GROUP_HEARTBEAT,
                (context, request) -> groups.streamsHeartbeat(context, request.data())
                        .thenCompose(result -> createInternalTopics(
                                CallerPrincipal.callerOf(context),
                                result.creatableTopics().values(),
                                result.data())));
        apis.<ConsumerGroupHeartbeatRequest>serve(
                ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                (context, request) -> groups.consumerHeartbeat(context, request.data()));
        apis.<OffsetCommitRequest>serve(
                ApiKeys.OFFSET_COMMIT, (context, request) -> groups.commit(context, request.data()));
        apis.<OffsetFetchRequest>serve(ApiKeys.OFFSET_FETCH, this::offsets);
        apis.<OffsetDeleteRequest>serve(
                ApiKeys.OFFSET_DELETE, (context, request) -> groups.deleteOffsets(context, request.data()));
        apis.<ListGroupsRequest>serve(ApiKeys.LIST_GROUPS, (context, request) -> groups.list(request.data()));
        apis.<DescribeGroupsRequest>serve(ApiKeys.DESCRIBE_GROUPS, this::describe);
        apis.<ConsumerGroupDescribeRequest>serve(
                ApiKeys.CONSUMER_GROUP_DESCRIBE, (context, request) -> describe(request));
        apis.<StreamsGroupDescribeRequest>serve(
                ApiKeys.STREAMS_GROUP_DESCRIBE, (context, request) -> describe(request));
        apis.<DeleteGroupsRequest>serve(
                ApiKeys.DELETE_GROUPS,
                (context, request) -> groups.delete(context, request.data().groupsNames()));
    }

    /** Handles FindCoordinator. The coordinator of every group and transaction is the leader of the metadata group. */
    private FindCoordinatorResponseData coordinators(FindCoordinatorRequestData request, short version) {
        boolean batched = version >= FIRST_BATCHED_FIND_COORDINATOR;
        List<String> keys = batched ? request.coordinatorKeys() : List.of(request.key());
        List<Coordinator> coordinators =
                keys.stream().map(key -> coordinator(key, request.keyType())).toList();
        var response = new FindCoordinatorResponseData();
        if (batched) {
            return response.setCoordinators(coordinators);
        }
        Coordinator one = coordinators.get(0);
        return response.setErrorCode(one.errorCode())
                .setErrorMessage(one.errorMessage())
                .setNodeId(one.nodeId())
                .setHost(one.host())
                .setPort(one.port());
    }

    private Coordinator coordinator(String key, byte type) {
        Coordinator response =
                new Coordinator().setKey(key).setNodeId(-1).setHost("").setPort(-1);
        if (type != CoordinatorType.GROUP.id() && type != CoordinatorType.TRANSACTION.id()) {
            return response.setErrorCode(Errors.INVALID_REQUEST.code())
                    .setErrorMessage("this version of raftlog has no share groups");
        }
        Optional<Broker> coordinator = backend.broker(backend.metadata().coordinatorId());
        if (coordinator.isEmpty()) {
            return response.setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code())
                    .setErrorMessage("the leader of the metadata group is unknown");
        }
        return response.setNodeId(coordinator.get().nodeId())
                .setHost(coordinator.get().address().host())
                .setPort(coordinator.get().address().port());
    }

    private CompletableFuture<SyncGroupResponseData> sync(RequestContext context, SyncGroupRequest request) {
        return request.areMandatoryProtocolTypeAndNamePresent()
                ? groups.sync(context, request.data())
                : CompletableFuture.completedFuture(
                        new SyncGroupResponseData().setErrorCode(Errors.INCONSISTENT_GROUP_PROTOCOL.code()));
    }

    /**
     * Creates the missing internal topics of a streams group. The coordinator reports the missing topics on each
     * heartbeat, so a failed creation is retried. The reason for a failure is added to the status that the member logs.
     */
    private CompletableFuture<StreamsGroupHeartbeatResponseData> createInternalTopics(
            Caller caller, Collection<CreatableTopic> missing, StreamsGroupHeartbeatResponseData response) {
        if (missing.isEmpty()) {
            return CompletableFuture.completedFuture(response);
        }
        var request = new CreateTopicsRequestData().setTimeoutMs(CREATE_TOPICS_TIMEOUT_MS);
        missing.forEach(topic -> request.topics().add(topic.duplicate()));
        return topics.create(caller, request).thenApply(created -> {
            String failures = created.topics().stream()
                    .filter(topic -> !CREATED.contains(Errors.forCode(topic.errorCode())))
                    .map(topic -> "; cannot create " + topic.name() + ": " + topic.errorMessage())
                    .collect(Collectors.joining());
            response.status().stream()
                    .filter(status -> status.statusCode() == Status.MISSING_INTERNAL_TOPICS.code())
                    .forEach(status -> status.setStatusDetail(status.statusDetail() + failures));
            return response;
        });
    }

    private CompletableFuture<DescribeGroupsResponseData> describe(
            RequestContext context, DescribeGroupsRequest request) {
        return groups.describe(context, Duplicates.limit(request.data().groups()))
                .thenApply(described -> {
                    described.forEach(group -> group.setAuthorizedOperations(
                            operations(request.data().includeAuthorizedOperations(), group.errorCode())));
                    return new DescribeGroupsResponseData().setGroups(described);
                });
    }

    private CompletableFuture<ConsumerGroupDescribeResponseData> describe(ConsumerGroupDescribeRequest request) {
        return groups.describeConsumerGroups(Duplicates.limit(request.data().groupIds()))
                .thenApply(described -> {
                    described.forEach(group -> group.setAuthorizedOperations(
                            operations(request.data().includeAuthorizedOperations(), group.errorCode())));
                    return new ConsumerGroupDescribeResponseData().setGroups(described);
                });
    }

    private CompletableFuture<StreamsGroupDescribeResponseData> describe(StreamsGroupDescribeRequest request) {
        return groups.describeStreamsGroups(Duplicates.limit(request.data().groupIds()))
                .thenApply(described -> {
                    described.forEach(group -> group.setAuthorizedOperations(
                            operations(request.data().includeAuthorizedOperations(), group.errorCode())));
                    return new StreamsGroupDescribeResponseData().setGroups(described);
                });
    }

    private static int operations(boolean requested, short errorCode) {
        return AuthorizedOperations.GROUP.field(requested && errorCode == Errors.NONE.code());
    }

    private CompletableFuture<OffsetFetchResponseData> offsets(RequestContext context, OffsetFetchRequest request) {
        List<OffsetFetchRequestGroup> requested = Duplicates.limit(request.groups(), OffsetFetchRequestGroup::groupId);
        requested.forEach(GroupRequests::limitRepetitions);
        return Futures.inBatches(
                        requested,
                        GroupHandler.MAX_GROUPS_IN_FLIGHT,
                        group -> groups.offsets(context, group, request.requireStable()))
                .thenApply(all -> new OffsetFetchResponse.Builder(all)
                        .build(request.version())
                        .data());
    }

    /**
     * Limits duplicate partitions, so that a small request cannot cause a huge response. A partition takes 4 bytes in
     * the request, but its offset may have 4 KiB of metadata.
     */
    private static void limitRepetitions(OffsetFetchRequestGroup group) {
        Predicate<String> isKept = Duplicates.limiter(Duplicates.MAX_REPEATED_PARTITIONS);
        for (OffsetFetchRequestTopics topic :
                Objects.requireNonNullElse(group.topics(), List.<OffsetFetchRequestTopics>of())) {
            // Leave an overlong topic name out of the key that detects duplicates, because the name would be copied for
            // each partition. Such a topic has no offsets anyway.
            String name = topic.topicId() + (topic.name().length() <= Names.MAX_LENGTH ? topic.name() : "");
            topic.setPartitionIndexes(topic.partitionIndexes().stream()
                    .filter(partition -> isKept.test(partition + "/" + name))
                    .toList());
        }
    }
}
