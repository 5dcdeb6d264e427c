package io.raftlog.broker.group.hosted;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.broker.group.hosted.RebalanceHistory.Trigger;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.common.Futures;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.QueueStart;
import io.raftlog.protocol.v1.QueueStatus;
import io.raftlog.protocol.v1.RebalanceCause;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.apache.kafka.common.requests.OffsetDeleteResponse;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.ShareGroupDescribeRequest;
import org.apache.kafka.common.requests.StreamsGroupDescribeRequest;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.requests.TxnOffsetCommitResponse;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.common.runtime.CoordinatorOperationExceptionHelper;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.api.assignor.PartitionAssignor;
import org.apache.kafka.coordinator.group.streams.StreamsGroupHeartbeatResult;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the group requests of Kafka clients. This class replaces Kafka's {@code GroupCoordinatorService}, and
 * performs the same validation before a request reaches the shard.
 *
 * <p>Kafka clients and raftlog clients can be members of the same group. Kafka's rules apply to Kafka clients: they may
 * commit a lower offset, or one beyond the end. Errors are in the response; no future fails.
 *
 * <p>Thread-safe.
 */
public final class KafkaGroups {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaGroups.class);
    /** The first version of TxnOffsetCommit that supports TRANSACTION_ABORTABLE (KIP-890). */
    private static final short FIRST_VERSION_WITH_ABORTABLE = 4;
    /** The length of a hyphen and a UUID. A classic member's id is its instance id or client id plus this suffix. */
    private static final int MEMBER_ID_SUFFIX_BYTES = 37;

    /**
     * If none of a group's static members rejoins, the library restarts the rebalance timer until their sessions
     * expire. Without a minimum timeout, that loop would keep the coordinator's thread busy.
     */
    private static final int MIN_STATIC_REBALANCE_TIMEOUT_MS = 1_000;

    private final HostedGroups groups;
    private final LatestMetadata images;
    private final GroupCoordinatorConfig config;
    private final List<String> assignors;

    public KafkaGroups(HostedGroups groups, LatestMetadata images) {
        this.groups = groups;
        this.images = images;
        this.config = new GroupCoordinatorConfig(groups.settings().coordinatorConfig());
        this.assignors = config.consumerGroupAssignors().stream()
                .map(PartitionAssignor::name)
                .toList();
    }

    /** Returns the principal that a request's context must have, so that the coordinator can authorize its caller. */
    public static KafkaPrincipal principalOf(Caller caller) {
        return new CallerPrincipal(caller);
    }

    /** Returns the caller of a request whose context has a principal from {@link #principalOf}. */
    public static Caller callerOf(AuthorizableRequestContext context) {
        return ((CallerPrincipal) context.principal()).caller();
    }

    public CompletableFuture<JoinGroupResponseData> join(RequestContext context, JoinGroupRequestData request) {
        Errors invalid = validate(context.clientId(), request);
        if (invalid != Errors.NONE) {
            return CompletableFuture.completedFuture(
                    new JoinGroupResponseData().setMemberId(request.memberId()).setErrorCode(invalid.code()));
        }
        // Remove duplicate protocols. The coordinator selects a protocol only if its number of supporters equals the
        // number of members, and a duplicate would count this member twice.
        Set<String> protocols = new HashSet<>();
        request.protocols().removeIf(protocol -> !protocols.add(protocol.name()));
        CompletableFuture<JoinGroupResponseData> joined = new CompletableFuture<>();
        submit("join", context, request.groupId(), operations -> {
                    operations.guards().validateJoin(request);
                    if (operations.guards().isStatic(request)) {
                        request.setRebalanceTimeoutMs(
                                Math.max(MIN_STATIC_REBALANCE_TIMEOUT_MS, request.rebalanceTimeoutMs()));
                    }
                    operations.capacity().requireRoomForJoin(context.clientId(), request);
                    return operations.applyKafkaRequest(
                            request.groupId(),
                            true,
                            new Trigger(RebalanceCause.REBALANCE_CAUSE_MEMBER_JOINED, request.memberId()),
                            library -> library.classicGroupJoin(
                                    context, request, joined, /* topologyCleanupHandled= */ true));
                })
                .exceptionally(failure -> {
                    joined.complete(new JoinGroupResponseData()
                            .setErrorCode(error(failure).code()));
                    return null;
                });
        return joined;
    }

    private Errors validate(String clientId, JoinGroupRequestData request) {
        if (request.groupId().isEmpty()) {
            return Errors.INVALID_GROUP_ID;
        }
        // If the member id exceeded Kafka's string length limit, the responses and records of the whole group could not
        // be serialized.
        String memberIdPrefix = Objects.requireNonNullElse(request.groupInstanceId(), clientId);
        if (Utils.utf8Length(memberIdPrefix) + MEMBER_ID_SUFFIX_BYTES > Names.MAX_ID_BYTES) {
            return Errors.INVALID_REQUEST;
        }
        return request.sessionTimeoutMs() < config.classicGroupMinSessionTimeoutMs()
                        || request.sessionTimeoutMs() > config.classicGroupMaxSessionTimeoutMs()
                ? Errors.INVALID_SESSION_TIMEOUT
                : Errors.NONE;
    }

    public CompletableFuture<SyncGroupResponseData> sync(RequestContext context, SyncGroupRequestData request) {
        CompletableFuture<SyncGroupResponseData> synced = new CompletableFuture<>();
        long bytes = request.assignments().stream()
                .mapToLong(member -> member.assignment().length)
                .sum();
        withGroupId(
                        request.groupId(),
                        () -> submit("sync", request.groupId(), operations -> {
                            operations.capacity().requireRoomToGrow(request.groupId(), bytes);
                            return operations.applyKafkaRequest(
                                    request.groupId(),
                                    false,
                                    Trigger.TOPICS,
                                    library -> library.classicGroupSync(context, request, synced));
                        }))
                .exceptionally(failure -> {
                    // As in Kafka, the member must join again, because clients do not expect this error in SyncGroup.
                    Errors error = error(failure);
                    synced.complete(new SyncGroupResponseData()
                            .setErrorCode((error == Errors.COORDINATOR_LOAD_IN_PROGRESS
                                            ? Errors.REBALANCE_IN_PROGRESS
                                            : error)
                                    .code()));
                    return null;
                });
        return synced;
    }

    public CompletableFuture<HeartbeatResponseData> heartbeat(RequestContext context, HeartbeatRequestData request) {
        String groupId = request.groupId();
        return withGroupId(
                        groupId,
                        () -> submit(
                                "classic-heartbeat",
                                context,
                                groupId,
                                operations -> operations.applyKafkaRequest(
                                        groupId,
                                        false,
                                        Trigger.TOPICS,
                                        library -> library.classicGroupHeartbeat(context, request))))
                .exceptionally(failure -> {
                    Errors error = error(failure);
                    // As in Kafka, a heartbeat succeeds while the coordinator is loading.
                    return new HeartbeatResponseData()
                            .setErrorCode((error == Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.NONE : error).code());
                });
    }

    /** @param request must list the leaving members in its {@code members} field, regardless of the request version */
    public CompletableFuture<LeaveGroupResponseData> leave(RequestContext context, LeaveGroupRequestData request) {
        return write(
                        "leave",
                        request.groupId(),
                        new Trigger(RebalanceCause.REBALANCE_CAUSE_MEMBER_LEFT, ""),
                        library -> library.classicGroupLeave(context, request))
                .exceptionally(failure -> {
                    Errors error = error(failure);
                    if (error != Errors.UNKNOWN_MEMBER_ID) {
                        return new LeaveGroupResponseData().setErrorCode(error.code());
                    }
                    // The group is unknown. Clients expect this error in the entry of each member.
                    return new LeaveGroupResponseData()
                            .setMembers(request.members().stream()
                                    .map(member -> new MemberResponse()
                                            .setMemberId(member.memberId())
                                            .setGroupInstanceId(member.groupInstanceId())
                                            .setErrorCode(error.code()))
                                    .toList());
                });
    }

    public CompletableFuture<ConsumerGroupHeartbeatResponseData> consumerHeartbeat(
            RequestContext context, ConsumerGroupHeartbeatRequestData request) {
        return memberHeartbeat(
                        context,
                        request.groupId(),
                        request.memberId(),
                        request.memberEpoch(),
                        () -> HeartbeatValidator.validate(request, context.apiVersion(), assignors),
                        capacity -> {},
                        guards -> guards.consumerHeartbeat(context, request))
                .exceptionally(failure -> {
                    ApiError error = apiError(failure);
                    return new ConsumerGroupHeartbeatResponseData()
                            .setErrorCode(error.error().code())
                            .setErrorMessage(error.message());
                });
    }

    /**
     * Handles the heartbeat of a streams group. The result names the topology's internal topics that do not exist yet.
     * The caller creates them.
     *
     * @param visible whether the member may describe a topic. A response can name any topic of the group's topology,
     *     whichever topology the member has sent, so the member must be allowed to describe them all
     */
    public CompletableFuture<StreamsGroupHeartbeatResult> streamsHeartbeat(
            RequestContext context, StreamsGroupHeartbeatRequestData request, Predicate<String> visible) {
        return memberHeartbeat(
                        context,
                        request.groupId(),
                        request.memberId(),
                        request.memberEpoch(),
                        () -> HeartbeatValidator.validate(
                                request, images.latest().level()),
                        capacity -> {
                            capacity.requireRoomForTasks(request, images.latest());
                            capacity.admitTaskOffsets(request);
                        },
                        guards -> {
                            if (request.memberEpoch() >= 0
                                    && !guards.topologyTopics(request.groupId()).allMatch(visible)) {
                                throw new TopicAuthorizationException(
                                        "the group's topology has topics that this user may not describe");
                            }
                            return guards.streamsHeartbeat(context, request);
                        })
                .exceptionally(failure -> {
                    ApiError error = apiError(failure);
                    var response = new StreamsGroupHeartbeatResponseData()
                            .setErrorCode(error.error().code())
                            .setErrorMessage(error.message());
                    return StreamsGroupHeartbeatResult.forError(response);
                });
    }

    /**
     * A partition has room for few queues, so only a reader of the topic creates one. Another member may join, as on Kafka. Its next
     * heartbeat gets the error that Kafka has for its fetch.
     *
     * @param readable by the topic's name
     */
    public CompletableFuture<ShareGroupHeartbeatResponseData> shareHeartbeat(
            RequestContext context, ShareGroupHeartbeatRequestData request, Predicate<String> readable) {
        Predicate<Set<String>> mayCreate = topics -> {
            Set<String> denied = topics.stream().filter(readable.negate()).collect(Collectors.toSet());
            if (!denied.isEmpty() && request.memberEpoch() > 0) {
                throw new TopicAuthorizationException(denied);
            }
            return denied.isEmpty();
        };
        QueueStart latest = QueueStart.newBuilder().setLatest(true).build();
        return memberHeartbeat(
                        context,
                        request.groupId(),
                        request.memberId(),
                        request.memberEpoch(),
                        () -> HeartbeatValidator.validate(request),
                        capacity -> {},
                        guards -> guards.shareHeartbeat(context, request))
                .thenCompose(response -> request.memberEpoch() < 0
                        ? CompletableFuture.completedFuture(response)
                        : groups.queues()
                                .afterHeartbeat(request.groupId(), request.memberId(), latest, mayCreate)
                                .thenApply(waits -> waits
                                        ? response.setHeartbeatIntervalMs(HostedQueues.WAITING_HEARTBEAT_MS)
                                        : response))
                .exceptionally(failure -> {
                    ApiError error = apiError(failure);
                    return new ShareGroupHeartbeatResponseData()
                            .setErrorCode(error.error().code())
                            .setErrorMessage(error.message());
                });
    }

    /**
     * Asks the leaders about a queue. Like the next two methods, it fails with one of Kafka's exceptions.
     *
     * @see GroupCoordinator#queue
     */
    public CompletableFuture<Map<PartitionId, QueueStatus>> describeQueue(
            String groupId, Predicate<PartitionId> selected) {
        return translated(groups.confirmLeadership()
                .thenCompose(confirmed -> groups.queues().describe(groupId, selected)));
    }

    /** Sets the start offsets of a queue, and completes with the partitions that have failed. */
    public CompletableFuture<Map<PartitionId, Refusal>> resetQueue(
            RequestContext context, String groupId, List<Offset> offsets) {
        return translated(withGroupId(
                groupId,
                () -> groups.queues()
                        .reset(
                                groupId,
                                offsets,
                                /* copied= */ false,
                                groups.owner(callerOf(context)),
                                operations -> List.of())));
    }

    /** Deletes a queue in these topics, and completes with the ids of those that it was in. */
    public CompletableFuture<Set<UUID>> deleteQueue(String groupId, Set<String> topics) {
        return translated(withGroupId(groupId, () -> groups.queues().deleteTopics(groupId, topics)));
    }

    private static <T> CompletableFuture<T> translated(CompletableFuture<T> result) {
        return result.exceptionally(failure -> {
            throw apiError(failure).exception();
        });
    }

    /** The topics of the topology in a heartbeat; none if it has no topology. */
    public static Stream<String> topics(StreamsGroupHeartbeatRequestData request) {
        return Stream.ofNullable(request.topology())
                .flatMap(topology -> topology.subtopologies().stream())
                .flatMap(HeartbeatValidator::topics);
    }

    private <T> CompletableFuture<T> memberHeartbeat(
            RequestContext context,
            String groupId,
            String memberId,
            int memberEpoch,
            Runnable validation,
            Consumer<GroupCapacity> admission,
            Function<LibraryGuards, CoordinatorResult<T, CoordinatorRecord>> heartbeat) {
        try {
            validation.run();
        } catch (KafkaException invalid) {
            return CompletableFuture.failedFuture(invalid);
        }
        boolean joins = memberEpoch == 0;
        var changed = new AtomicBoolean();
        return submit("member-heartbeat", context, groupId, operations -> {
                    if (joins) {
                        operations.capacity().requireRoomForMember(new MemberKey(groupId, memberId));
                    }
                    admission.accept(operations.capacity());
                    var result = operations.applyKafkaRequest(
                            groupId,
                            joins,
                            Trigger.ofHeartbeat(memberId, memberEpoch),
                            library -> heartbeat.apply(operations.guards()));
                    changed.set(!result.records().isEmpty());
                    return result;
                })
                .thenApply(response -> {
                    if (changed.get()) {
                        groups.settle(groupId);
                    }
                    return response;
                });
    }

    /**
     * Commits offsets. As in Kafka, an empty group id is accepted, because old clients commit without a group.
     *
     * @param authorize returns the error for a topic's partitions, or {@code NONE} if the caller has the permission
     */
    public CompletableFuture<OffsetCommitResponseData> commit(
            RequestContext context, OffsetCommitRequestData request, Function<String, Errors> authorize) {
        boolean byId = OffsetCommitResponse.useTopicIds(context.apiVersion());
        OffsetCommitResponse.Builder response = OffsetCommitResponse.newBuilder(byId);
        List<OffsetCommitRequestTopic> topics = new ArrayList<>();
        for (OffsetCommitRequestTopic requested : request.topics()) {
            Optional<RegisteredTopic> topic = topic(requested.name(), requested.topicId());
            Errors denied = byId && topic.isEmpty()
                    ? Errors.UNKNOWN_TOPIC_ID
                    : authorize.apply(topic.map(RegisteredTopic::name).orElse(requested.name()));
            var partitions = existing(
                    topic,
                    denied,
                    requested.partitions(),
                    OffsetCommitRequestPartition::partitionIndex,
                    (others, error) -> response.addPartitions(
                            requested.topicId(),
                            requested.name(),
                            others,
                            OffsetCommitRequestPartition::partitionIndex,
                            error));
            // Store the topic id, so that the offset does not apply to a recreated topic with the same name.
            topic.filter(found -> !partitions.isEmpty())
                    .ifPresent(found -> topics.add(new OffsetCommitRequestTopic()
                            .setName(found.name())
                            .setTopicId(TopicsImage.uuid(found.id()))
                            .setPartitions(partitions)));
        }
        if (topics.isEmpty()) {
            return CompletableFuture.completedFuture(response.build().data());
        }
        // Reset the retention time, which request versions 2 to 4 can carry. If it is set, the Kafka library stores the
        // offset without its topic id.
        OffsetCommitRequestData known =
                request.duplicate().setTopics(topics).setRetentionTimeMs(OffsetCommitRequest.DEFAULT_RETENTION_TIME);
        return submit(
                        "commit",
                        context,
                        known.groupId(),
                        operations -> operations.applyKafkaRequest(known.groupId(), true, Trigger.TOPICS, library -> {
                            topics.forEach(this::requireNotDeleted);
                            return library.commitOffset(context, known);
                        }))
                .exceptionally(failure -> OffsetCommitRequest.getErrorResponse(known, error(failure)))
                .thenApply(committed -> response.merge(committed).build().data());
    }

    /**
     * Throws a retriable error if the topic was deleted while the commit was queued. The topic's offsets may have been
     * cleared already, so a new offset would be left behind.
     */
    private void requireNotDeleted(OffsetCommitRequestTopic topic) {
        if (topic("", topic.topicId()).isEmpty()) {
            throw Errors.COORDINATOR_NOT_AVAILABLE.exception();
        }
    }

    /**
     * Commits offsets in a producer's transaction: they take effect when it commits.
     *
     * @param verification checks that the transaction includes the offsets; not called if the request has no valid
     *     offset, and called again if the transaction has ended before the write
     */
    public CompletableFuture<TxnOffsetCommitResponseData> commitInTransaction(
            RequestContext context,
            TxnOffsetCommitRequestData request,
            Function<String, Errors> authorize,
            Supplier<CompletableFuture<Errors>> verification) {
        boolean byId = TxnOffsetCommitResponse.useTopicIds(context.apiVersion());
        TxnOffsetCommitResponse.Builder response = TxnOffsetCommitResponse.newBuilder(byId);
        TxnOffsetCommitRequestData known = request.duplicate().setTopics(new ArrayList<>());
        for (TxnOffsetCommitRequestTopic requested : request.topics()) {
            Optional<RegisteredTopic> topic = topic(requested.name(), requested.topicId());
            Errors denied = byId && topic.isEmpty()
                    ? Errors.UNKNOWN_TOPIC_ID
                    : authorize.apply(topic.map(RegisteredTopic::name).orElse(requested.name()));
            var partitions = existing(
                    topic,
                    denied,
                    requested.partitions(),
                    TxnOffsetCommitRequestPartition::partitionIndex,
                    (others, error) -> response.addPartitions(
                            requested.topicId(),
                            requested.name(),
                            others,
                            TxnOffsetCommitRequestPartition::partitionIndex,
                            error));
            topic.filter(found -> !partitions.isEmpty())
                    .ifPresent(found -> known.topics()
                            .add(new TxnOffsetCommitRequestTopic()
                                    .setName(found.name())
                                    .setTopicId(TopicsImage.uuid(found.id()))
                                    .setPartitions(partitions)));
        }
        if (known.topics().isEmpty()) {
            return CompletableFuture.completedFuture(response.build().data());
        }
        var producer =
                new TransactionalProducer(request.transactionalId(), request.producerId(), request.producerEpoch());
        return withGroupId(
                        request.groupId(),
                        () -> verification
                                .get()
                                .thenCompose(error -> error != Errors.NONE
                                        ? CompletableFuture.completedFuture(refused(context, known, error))
                                        : groups.submit(epoch -> epoch.write(
                                                "commit-in-transaction",
                                                known.groupId(),
                                                producer,
                                                claiming(
                                                        context,
                                                        known.groupId(),
                                                        operations -> groups.committedInTransaction(
                                                                known.groupId(),
                                                                operations.commitInTransaction(context, known)))))))
                .exceptionallyCompose(failure ->
                        errorOfWrite(failure, verification).thenApply(error -> refused(context, known, error)))
                .thenApply(committed -> response.merge(committed).build().data());
    }

    /**
     * A transaction can end between its verification and the write, as when it times out while this node loads the groups. The
     * producer then gets the error of a new verification, as if its request had arrived later. That is usually a stale epoch, which
     * Kafka reports too, and from which Kafka Streams recovers.
     */
    private static CompletableFuture<Errors> errorOfWrite(
            Throwable failure, Supplier<CompletableFuture<Errors>> verification) {
        Errors error = error(failure);
        return error == Errors.INVALID_TXN_STATE
                ? verification.get().thenApply(verdict -> verdict == Errors.NONE ? error : verdict)
                : CompletableFuture.completedFuture(error);
    }

    /**
     * Creates the error response to a transactional commit. INVALID_TXN_STATE, which occurs if the transaction ended
     * before the write, is fatal for a producer. It is replaced with TRANSACTION_ABORTABLE if the request version
     * supports that error.
     */
    private static TxnOffsetCommitResponseData refused(
            RequestContext context, TxnOffsetCommitRequestData request, Errors error) {
        boolean abortable = error == Errors.INVALID_TXN_STATE && context.apiVersion() >= FIRST_VERSION_WITH_ABORTABLE;
        return TxnOffsetCommitRequest.getErrorResponse(request, abortable ? Errors.TRANSACTION_ABORTABLE : error);
    }

    /**
     * @param stable whether to return UNSTABLE_OFFSET_COMMIT for a partition with a pending transactional offset
     *     (KIP-447)
     */
    public CompletableFuture<OffsetFetchResponseGroup> offsets(
            RequestContext context,
            OffsetFetchRequestGroup request,
            boolean stable,
            Function<String, Errors> authorize) {
        OffsetFetchRequestGroup known = request.duplicate();
        if (request.memberId() == null && request.memberEpoch() >= 0) {
            // Use an empty member id instead of null. If the request has a member epoch, the Kafka library looks up the
            // member, and a null id would make that lookup throw.
            known.setMemberId("");
        }
        List<OffsetFetchResponseTopics> refused = new ArrayList<>();
        if (request.topics() != null) {
            known.setTopics(new ArrayList<>());
            for (OffsetFetchRequestTopics requested : request.topics()) {
                Optional<RegisteredTopic> topic = topic(requested.name(), requested.topicId());
                Errors error = topic.isEmpty() && OffsetFetchRequest.useTopicIds(context.apiVersion())
                        ? Errors.UNKNOWN_TOPIC_ID
                        : authorize.apply(topic.map(RegisteredTopic::name).orElse(requested.name()));
                if (error != Errors.NONE) {
                    refused.add(refused(requested, error));
                } else {
                    // Use a non-zero id for an unknown topic. The zero id would match the offsets of a deleted topic
                    // with the same name.
                    known.topics()
                            .add(requested
                                    .duplicate()
                                    .setName(topic.map(RegisteredTopic::name).orElse(requested.name()))
                                    .setTopicId(topic.map(found -> TopicsImage.uuid(found.id()))
                                            .orElse(Uuid.ONE_UUID)));
                }
            }
        }

        return groups.confirmLeadership()
                .thenCompose(confirmed -> offsets(known, stable))
                .thenApply(KafkaGroups::withoutCopyMarks)
                .thenApply(found -> found.setTopics(
                        Stream.concat(found.topics().stream(), refused.stream()).toList()))
                .exceptionally(failure -> {
                    Errors error = error(failure);
                    // Old clients treat COORDINATOR_NOT_AVAILABLE as fatal here, but retry after NOT_COORDINATOR.
                    return OffsetFetchResponse.groupError(
                            request,
                            error == Errors.COORDINATOR_NOT_AVAILABLE ? Errors.NOT_COORDINATOR : error,
                            context.apiVersion());
                });
    }

    private CompletableFuture<OffsetFetchResponseGroup> offsets(OffsetFetchRequestGroup request, boolean stable) {
        return groups.submit(epoch -> stable
                ? epoch.readLatest(
                        "offsets", request.groupId(), operations -> operations.fetchOffsets(request, Long.MAX_VALUE))
                : epoch.read("offsets", request.groupId(), (operations, end) -> operations.fetchOffsets(request, end)));
    }

    private static OffsetFetchResponseGroup withoutCopyMarks(OffsetFetchResponseGroup group) {
        group.topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(partition -> partition.committedLeaderEpoch() == Offset.COPIED)
                .forEach(partition -> partition.setCommittedLeaderEpoch(-1));
        return group;
    }

    private static OffsetFetchResponseTopics refused(OffsetFetchRequestTopics topic, Errors error) {
        return new OffsetFetchResponseTopics()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setPartitions(topic.partitionIndexes().stream()
                        .map(partition -> new OffsetFetchResponsePartitions()
                                .setPartitionIndex(partition)
                                .setCommittedOffset(OffsetFetchResponse.INVALID_OFFSET)
                                .setErrorCode(error.code()))
                        .toList());
    }

    public CompletableFuture<OffsetDeleteResponseData> deleteOffsets(
            RequestContext context, OffsetDeleteRequestData request, Function<String, Errors> authorize) {
        var response = new OffsetDeleteResponse.Builder();
        var known = new OffsetDeleteRequestData().setGroupId(request.groupId());
        for (OffsetDeleteRequestTopic requested : request.topics()) {
            var partitions = existing(
                    images.latest().topic(requested.name()),
                    authorize.apply(requested.name()),
                    requested.partitions(),
                    OffsetDeleteRequestPartition::partitionIndex,
                    (others, error) -> response.addPartitions(
                            requested.name(), others, OffsetDeleteRequestPartition::partitionIndex, error));
            if (!partitions.isEmpty()) {
                known.topics()
                        .add(new OffsetDeleteRequestTopic()
                                .setName(requested.name())
                                .setPartitions(partitions));
            }
        }
        return write(
                        "delete-offsets",
                        request.groupId(),
                        Trigger.TOPICS,
                        library -> library.deleteOffsets(context, known))
                .thenApply(deleted -> response.merge(deleted).build().data())
                .exceptionally(failure -> new OffsetDeleteResponseData()
                        .setErrorCode(error(failure).code()));
    }

    /** A node that is not the coordinator returns an empty list: clients query all nodes and merge the responses. */
    public CompletableFuture<ListGroupsResponseData> list(ListGroupsRequestData request) {
        return groups.scan(epoch -> epoch.readLatest(
                        "list", shard -> shard.operations().describer().list(request)))
                .thenApply(listed -> new ListGroupsResponseData().setGroups(listed))
                .exceptionally(failure -> {
                    Errors error = error(failure);
                    return new ListGroupsResponseData()
                            .setErrorCode((error == Errors.NOT_COORDINATOR ? Errors.NONE : error).code());
                });
    }

    public CompletableFuture<List<DescribeGroupsResponseData.DescribedGroup>> describe(
            RequestContext context, List<String> groupIds) {
        return describeEach(groupIds, (library, ids) -> library.describeGroups(context, ids, Long.MAX_VALUE))
                .exceptionally(failure -> DescribeGroupsRequest.getErrorDescribedGroupList(groupIds, error(failure)));
    }

    public CompletableFuture<List<ConsumerGroupDescribeResponseData.DescribedGroup>> describeConsumerGroups(
            List<String> groupIds) {
        return describe(
                groupIds,
                (library, valid) -> library.consumerGroupDescribe(valid, Long.MAX_VALUE),
                ConsumerGroupDescribeRequest::getErrorDescribedGroupList);
    }

    public CompletableFuture<List<StreamsGroupDescribeResponseData.DescribedGroup>> describeStreamsGroups(
            List<String> groupIds) {
        return describe(
                groupIds,
                (library, valid) ->
                        library.streamsGroupDescribe(valid, Long.MAX_VALUE).describedGroups(),
                StreamsGroupDescribeRequest::getErrorDescribedGroupList);
    }

    public CompletableFuture<List<ShareGroupDescribeResponseData.DescribedGroup>> describeShareGroups(
            List<String> groupIds) {
        return describe(
                groupIds,
                (library, valid) -> library.shareGroupDescribe(valid, Long.MAX_VALUE),
                ShareGroupDescribeRequest::getErrorDescribedGroupList);
    }

    private <T> CompletableFuture<List<T>> describe(
            List<String> groupIds,
            BiFunction<GroupCoordinatorShard, List<String>, List<T>> describe,
            BiFunction<List<String>, Errors, List<T>> refuse) {
        List<String> valid = groupIds.stream().filter(id -> !id.isEmpty()).toList();
        List<T> invalid = refuse.apply(groupIds.stream().filter(String::isEmpty).toList(), Errors.INVALID_GROUP_ID);
        return describeEach(valid, describe)
                .exceptionally(failure -> refuse.apply(valid, error(failure)))
                .thenApply(described ->
                        Stream.concat(invalid.stream(), described.stream()).toList());
    }

    public CompletableFuture<DeleteGroupsResponseData> delete(List<String> groupIds) {
        // Remove duplicate ids, because the tombstones of a group cannot be replayed twice.
        List<String> distinct = groupIds.stream().distinct().toList();
        List<String> queues = new ArrayList<>();
        return groups.submit(epoch -> epoch.write("delete", operations -> {
                    distinct.stream().filter(operations.queues()::isQueue).forEach(queues::add);
                    return operations
                            .capacity()
                            .idle()
                            .delete(distinct.stream()
                                    .filter(id -> !operations.queues().isQueue(id))
                                    .toList());
                }))
                .thenCompose(deleted -> Futures.inBatches(
                                queues,
                                1,
                                id -> groups.queues()
                                        .delete(id)
                                        .handle((done, failure) -> deleted.add(
                                                deletion(id, failure == null ? ApiError.NONE : apiError(failure)))))
                        .thenApply(done -> deleted))
                .exceptionally(failure -> DeleteGroupsRequest.getErrorResultCollection(distinct, error(failure)))
                .thenApply(deleted -> new DeleteGroupsResponseData().setResults(deleted));
    }

    private static DeletableGroupResult deletion(String groupId, ApiError error) {
        return new DeletableGroupResult()
                .setGroupId(groupId)
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }

    private Optional<RegisteredTopic> topic(String name, Uuid id) {
        return name.isEmpty()
                ? images.latest().topic(TopicsImage.uuid(id))
                : images.latest().topic(name);
    }

    /**
     * Returns the requested partitions that exist. The Kafka library does not check this itself.
     *
     * @param denied the error for all partitions, or {@code NONE} if the caller may use the topic
     * @param refused receives the other partitions, and their error; not called if there is no error
     */
    private static <P> List<P> existing(
            Optional<RegisteredTopic> topic,
            Errors denied,
            List<P> partitions,
            ToIntFunction<P> indexOf,
            BiConsumer<List<P>, Errors> refused) {
        if (denied != Errors.NONE) {
            refused.accept(partitions, denied);
            return List.of();
        }
        int count = topic.map(found -> found.partitions().size()).orElse(0);
        List<P> existing = new ArrayList<>();
        List<P> others = new ArrayList<>();
        for (P partition : partitions) {
            int index = indexOf.applyAsInt(partition);
            if (index >= 0 && index < count) {
                existing.add(partition);
            } else {
                others.add(partition);
            }
        }
        if (topic.isEmpty() || !others.isEmpty()) {
            refused.accept(others, Errors.UNKNOWN_TOPIC_OR_PARTITION);
        }
        return List.copyOf(existing);
    }

    private interface ShardWrite<T> extends Function<GroupCoordinatorShard, CoordinatorResult<T, CoordinatorRecord>> {}

    private <T> CompletableFuture<T> write(String name, String groupId, Trigger trigger, ShardWrite<T> request) {
        return withGroupId(
                groupId,
                () -> submit(
                        name, groupId, operations -> operations.applyKafkaRequest(groupId, false, trigger, request)));
    }

    private static <T> CompletableFuture<T> withGroupId(String groupId, Supplier<CompletableFuture<T>> operation) {
        return groupId.isEmpty()
                ? CompletableFuture.failedFuture(Errors.INVALID_GROUP_ID.exception())
                : operation.get();
    }

    private <T> CompletableFuture<T> submit(
            String name, String groupId, Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation) {
        return groups.submit(epoch -> epoch.write(name, groupId, operation));
    }

    private <T> CompletableFuture<T> submit(
            String name,
            RequestContext context,
            String groupId,
            Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation) {
        return submit(name, groupId, claiming(context, groupId, operation));
    }

    /** Returns an operation that first makes the caller the owner of a group that has none. */
    private <R> Function<GroupOperations, R> claiming(
            RequestContext context, String groupId, Function<GroupOperations, R> operation) {
        String user = groups.owner(callerOf(context));
        return operations -> {
            operations.capacity().claim(groupId, user);
            return operation.apply(operations);
        };
    }

    private <T> CompletableFuture<List<T>> describeEach(
            List<String> groupIds, BiFunction<GroupCoordinatorShard, List<String>, List<T>> describe) {
        return groups.scan(epoch -> epoch.readLatest(
                "describe",
                shard -> groupIds.stream()
                        .map(id -> shard.query(
                                id,
                                PackedGroup::groupRecords,
                                operations -> describe.apply(operations.library(), List.of(id))))
                        .flatMap(List::stream)
                        .toList()));
    }

    static Errors error(Throwable failure) {
        return apiError(failure).error();
    }

    private static ApiError apiError(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (cause instanceof RequestException refused) {
            // After COORDINATOR_LOAD_IN_PROGRESS, clients back off and retry, and keep their connection.
            return new ApiError(
                    refused.code() == ErrorCode.BUSY || refused.code() == ErrorCode.TIMED_OUT
                            ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                            : Errors.POLICY_VIOLATION,
                    refused.refusal().message() + "; " + refused.refusal().hint());
        }
        if (cause instanceof RejectedExecutionException) {
            // The coordinator was closed meanwhile. Report NOT_COORDINATOR so that the client retries; the Kafka
            // library would report a fatal UNKNOWN_SERVER_ERROR.
            return new ApiError(Errors.NOT_COORDINATOR);
        }
        ApiError error = CoordinatorOperationExceptionHelper.handleOperationException(
                "a request of a Kafka client", "", cause, ApiError::new, LOG);
        // The library drops the message of a RecordTooLargeException, so restore it.
        return cause instanceof RecordTooLargeException ? new ApiError(error.error(), cause.getMessage()) : error;
    }
}
