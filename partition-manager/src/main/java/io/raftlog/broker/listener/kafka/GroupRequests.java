package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.DELETE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.READ;

import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.broker.listener.kafka.KafkaBackend.Broker;
import io.raftlog.common.Futures;
import io.raftlog.protocol.Names;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetDeleteRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.common.requests.RequestContext;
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
    private final ClassicTopics classic;
    private final TopicRequests topics;

    /** @param topics creates the internal topics of streams groups */
    GroupRequests(KafkaBackend backend, TopicRequests topics) {
        this.topics = topics;
        this.backend = backend;
        this.groups = backend.groups();
        this.classic = new ClassicTopics(backend);
    }

    void serveIn(KafkaApis apis) {
        apis.<FindCoordinatorRequest, FindCoordinatorResponseData>serve(
                ApiKeys.FIND_COORDINATOR,
                (context, request) -> CompletableFuture.completedFuture(
                        coordinators(request.data(), request.version(), backend.access(context))),
                response -> backend.lookupReply(
                        response,
                        backend.broker(backend.leaders().coordinatorId()).isEmpty()));
        apis.<JoinGroupRequest>serve(
                ApiKeys.JOIN_GROUP,
                (context, request) -> classic.join(context, request.data())
                        .thenApply(joined -> new JoinGroupResponse(joined, request.version()).data()));
        apis.<SyncGroupRequest>serve(ApiKeys.SYNC_GROUP, this::sync);
        apis.<HeartbeatRequest>serve(
                ApiKeys.HEARTBEAT, (context, request) -> classic.heartbeat(context, request.data()));
        apis.<LeaveGroupRequest>serve(
                ApiKeys.LEAVE_GROUP,
                (context, request) -> groups.leave(context, request.normalizedData())
                        .thenApply(left -> new LeaveGroupResponse(left, request.version()).data()));
        apis.<StreamsGroupHeartbeatRequest>serve(ApiKeys.STREAMS_GROUP_HEARTBEAT, (context, request) -> {
            RequestAccess access = backend.access(context);
            return groups.streamsHeartbeat(context, request.data(), access::sees)
                    .thenCompose(result -> createInternalTopics(
                            access, result.creatableTopics().values(), result.data()));
        });
        apis.<ConsumerGroupHeartbeatRequest>serve(
                ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                (context, request) -> groups.consumerHeartbeat(context, request.data()));
        apis.<OffsetCommitRequest>serve(
                ApiKeys.OFFSET_COMMIT, (context, request) -> groups.commit(context, request.data(), reading(context)));
        apis.<OffsetFetchRequest>serve(ApiKeys.OFFSET_FETCH, this::offsets);
        apis.<OffsetDeleteRequest>serve(
                ApiKeys.OFFSET_DELETE,
                (context, request) -> groups.deleteOffsets(context, request.data(), reading(context)));
        apis.<DeleteGroupsRequest>serve(ApiKeys.DELETE_GROUPS, this::delete);
    }

    private Function<String, Errors> reading(RequestContext context) {
        RequestAccess access = backend.access(context);
        return topic -> access.check(READ.topic(topic));
    }

    private CompletableFuture<DeleteGroupsResponseData> delete(RequestContext context, DeleteGroupsRequest request) {
        RequestAccess access = backend.access(context);
        List<String> allowed = new ArrayList<>();
        List<DeletableGroupResult> denied = new ArrayList<>();
        for (String id : new LinkedHashSet<>(request.data().groupsNames())) {
            ApiError error = access.explain(DELETE.group(id));
            if (error.isSuccess()) {
                allowed.add(id);
            } else {
                denied.add(new DeletableGroupResult()
                        .setGroupId(id)
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message()));
            }
        }
        return groups.delete(allowed).thenApply(response -> {
            response.results().addAll(denied);
            return response;
        });
    }

    /** Handles FindCoordinator. The coordinator of every group and transaction is the leader of the metadata group. */
    private FindCoordinatorResponseData coordinators(
            FindCoordinatorRequestData request, short version, RequestAccess access) {
        boolean batched = version >= FIRST_BATCHED_FIND_COORDINATOR;
        List<String> keys = batched ? request.coordinatorKeys() : List.of(request.key());
        List<Coordinator> coordinators = keys.stream()
                .map(key -> coordinator(key, request.keyType(), access))
                .toList();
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

    private Coordinator coordinator(String key, byte type, RequestAccess access) {
        Coordinator response =
                new Coordinator().setKey(key).setNodeId(-1).setHost("").setPort(-1);
        if (type != CoordinatorType.GROUP.id() && type != CoordinatorType.TRANSACTION.id()) {
            return response.setErrorCode(Errors.INVALID_REQUEST.code())
                    .setErrorMessage("only Kafka's brokers look for the coordinator of a share partition");
        }
        ApiError denied = access.explain(
                type == CoordinatorType.GROUP.id() ? DESCRIBE.group(key) : DESCRIBE.transactionalId(key));
        if (denied.isFailure()) {
            return response.setErrorCode(denied.error().code()).setErrorMessage(denied.message());
        }
        Optional<Broker> coordinator = backend.broker(backend.leaders().coordinatorId());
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
                ? classic.sync(context, request.data())
                : CompletableFuture.completedFuture(
                        new SyncGroupResponseData().setErrorCode(Errors.INCONSISTENT_GROUP_PROTOCOL.code()));
    }

    /**
     * Creates the missing internal topics of a streams group. The coordinator reports the missing topics on each
     * heartbeat, so a failed creation is retried. The reason for a failure is added to the status that the member logs.
     */
    private CompletableFuture<StreamsGroupHeartbeatResponseData> createInternalTopics(
            RequestAccess access, Collection<CreatableTopic> missing, StreamsGroupHeartbeatResponseData response) {
        if (missing.isEmpty()) {
            return CompletableFuture.completedFuture(response);
        }
        var request = new CreateTopicsRequestData().setTimeoutMs(CREATE_TOPICS_TIMEOUT_MS);
        missing.forEach(topic -> request.topics().add(topic.duplicate()));
        return topics.create(access, request).thenApply(created -> {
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

    private CompletableFuture<OffsetFetchResponseData> offsets(RequestContext context, OffsetFetchRequest request) {
        List<OffsetFetchRequestGroup> requested = Duplicates.limit(request.groups(), OffsetFetchRequestGroup::groupId);
        requested.forEach(GroupRequests::limitRepetitions);
        RequestAccess access = backend.access(context);
        return Futures.inBatches(
                        requested,
                        GroupHandler.MAX_GROUPS_IN_FLIGHT,
                        group -> offsets(context, group, request.requireStable(), access))
                .thenApply(all -> new OffsetFetchResponse.Builder(all)
                        .build(request.version())
                        .data());
    }

    private CompletableFuture<OffsetFetchResponseData.OffsetFetchResponseGroup> offsets(
            RequestContext context, OffsetFetchRequestGroup group, boolean stable, RequestAccess access) {
        Errors denied = access.check(DESCRIBE.group(group.groupId()));
        if (denied != Errors.NONE) {
            return CompletableFuture.completedFuture(
                    OffsetFetchResponse.groupError(group, denied, context.apiVersion()));
        }
        return groups.offsets(context, group, stable, topic -> access.check(DESCRIBE.topic(topic)))
                .thenApply(found -> group.topics() == null
                        ? found.setTopics(found.topics().stream()
                                .filter(topic -> access.sees(topic.name()))
                                .toList())
                        : found);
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
