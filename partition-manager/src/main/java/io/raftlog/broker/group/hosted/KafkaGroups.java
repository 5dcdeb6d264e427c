package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.ConsumerGroupInfo.Cause;
import io.raftlog.broker.group.hosted.RebalanceHistory.Trigger;
import io.raftlog.broker.request.Answer;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.common.Futures;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.RegisteredTopic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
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
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.coordinator.common.runtime.CoordinatorOperationExceptionHelper;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumer groups for Kafka clients, with Kafka's own messages. Kafka clients and raftlog clients can be members of the
 * same group. Kafka's rules apply to Kafka clients: a commit may go back, or beyond the end. Refusals are in the
 * response; no future fails.
 *
 * <p>Thread-safe.
 */
public final class KafkaGroups {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaGroups.class);
    private static final int LATEST_WITHOUT_TOPIC_IDS = 9;

    private final HostedGroups groups;
    private final LatestMetadata images;

    public KafkaGroups(HostedGroups groups, LatestMetadata images) {
        this.groups = groups;
        this.images = images;
    }

    public CompletableFuture<JoinGroupResponseData> join(RequestContext context, JoinGroupRequestData request) {
        CompletableFuture<JoinGroupResponseData> joined = new CompletableFuture<>();
        write(
                        "join",
                        request.groupId(),
                        true,
                        new Trigger(Cause.MEMBER_JOINED, request.memberId()),
                        library -> library.classicGroupJoin(context, request, joined))
                .exceptionally(failure -> {
                    joined.complete(new JoinGroupResponseData()
                            .setMemberId(request.memberId())
                            .setErrorCode(error(failure).code()));
                    return null;
                });
        return joined;
    }

    public CompletableFuture<SyncGroupResponseData> sync(RequestContext context, SyncGroupRequestData request) {
        CompletableFuture<SyncGroupResponseData> synced = new CompletableFuture<>();
        write("sync", request.groupId(), Trigger.TOPICS, library -> library.classicGroupSync(context, request, synced))
                .exceptionally(failure -> {
                    synced.complete(new SyncGroupResponseData()
                            .setErrorCode(error(failure).code()));
                    return null;
                });
        return synced;
    }

    public CompletableFuture<HeartbeatResponseData> heartbeat(RequestContext context, HeartbeatRequestData request) {
        return write(
                        "classic-heartbeat",
                        request.groupId(),
                        Trigger.TOPICS,
                        library -> library.classicGroupHeartbeat(context, request))
                .exceptionally(failure -> {
                    Errors error = error(failure);
                    // As in Kafka: while the coordinator loads, the member just continues.
                    return new HeartbeatResponseData()
                            .setErrorCode((error == Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.NONE : error).code());
                });
    }

    /** @param request with the members in {@code members}, for every version of the request */
    public CompletableFuture<LeaveGroupResponseData> leave(RequestContext context, LeaveGroupRequestData request) {
        return write(
                        "leave",
                        request.groupId(),
                        new Trigger(Cause.MEMBER_LEFT, ""),
                        library -> library.classicGroupLeave(context, request))
                .exceptionally(failure ->
                        new LeaveGroupResponseData().setErrorCode(error(failure).code()));
    }

    public CompletableFuture<ConsumerGroupHeartbeatResponseData> consumerHeartbeat(
            RequestContext context, ConsumerGroupHeartbeatRequestData request) {
        Cause cause = request.memberEpoch() < 0
                ? Cause.MEMBER_LEFT
                : request.memberEpoch() == 0 ? Cause.MEMBER_JOINED : Cause.SUBSCRIPTION_CHANGED;
        return write(
                        "consumer-heartbeat",
                        request.groupId(),
                        request.memberEpoch() == 0,
                        new Trigger(cause, request.memberId()),
                        library -> library.consumerGroupHeartbeat(context, request))
                .exceptionally(failure -> new ConsumerGroupHeartbeatResponseData()
                        .setErrorCode(error(failure).code())
                        .setErrorMessage(Futures.cause(failure).getMessage()));
    }

    public CompletableFuture<OffsetCommitResponseData> commit(RequestContext context, OffsetCommitRequestData request) {
        List<OffsetCommitResponseTopic> unknown = new ArrayList<>();
        return write(
                        "commit",
                        request.groupId(),
                        true,
                        Trigger.TOPICS,
                        library -> library.commitOffset(context, withoutUnknown(request, unknown)))
                .thenApply(response -> {
                    response.topics().addAll(unknown);
                    return response;
                })
                .exceptionally(failure -> OffsetCommitRequest.getErrorResponse(request, error(failure)))
                .thenApply(response -> {
                    boolean byId = context.apiVersion() > LATEST_WITHOUT_TOPIC_IDS;
                    response.topics().forEach(topic -> {
                        if (byId) {
                            topic.setName("");
                        } else {
                            topic.setTopicId(Uuid.ZERO_UUID);
                        }
                    });
                    return response;
                });
    }

    /** See {@link HostedGroups#epoch}. */
    public Answer<Long> epoch() {
        return groups.epoch();
    }

    /** Commits offsets in a producer's transaction: they count once it is committed. */
    public CompletableFuture<TxnOffsetCommitResponseData> commitInTransaction(
            RequestContext context, TxnOffsetCommitRequestData request) {
        TxnOffsetCommitRequestData known = request.duplicate().setTopics(new ArrayList<>());
        List<TxnOffsetCommitResponseTopic> unknown = new ArrayList<>();
        Map<String, UUID> topicIds = new HashMap<>();
        for (TxnOffsetCommitRequestTopic topic : request.topics()) {
            Optional<RegisteredTopic> registered = named(topic.name(), Uuid.ZERO_UUID);
            registered.ifPresent(found -> topicIds.put(found.name(), found.id()));
            int partitions = registered.map(found -> found.partitions().size()).orElse(0);
            if (topic.partitions().stream()
                    .allMatch(one -> one.partitionIndex() >= 0 && one.partitionIndex() < partitions)) {
                known.topics().add(topic);
            } else {
                unknown.add(new TxnOffsetCommitResponseTopic()
                        .setName(topic.name())
                        .setPartitions(topic.partitions().stream()
                                .map(partition -> new TxnOffsetCommitResponsePartition()
                                        .setPartitionIndex(partition.partitionIndex())
                                        .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code()))
                                .toList()));
            }
        }
        var producer =
                new TransactionalProducer(request.transactionalId(), request.producerId(), request.producerEpoch());
        return groups.ask(now -> now.write(
                        "commit-in-transaction",
                        producer,
                        operations -> operations.commitInTransaction(context, known, topicIds)))
                .thenApply(response -> {
                    response.topics().addAll(unknown);
                    return response;
                })
                .exceptionally(failure -> TxnOffsetCommitRequest.getErrorResponse(request, error(failure)));
    }

    /**
     * The library takes offsets of any topic, and wants both its name and its id. Without the id, those of a deleted topic would
     * be those of the next one of its name, whose records would be skipped.
     *
     * @param unknown gets the answers for what is left out
     */
    private OffsetCommitRequestData withoutUnknown(
            OffsetCommitRequestData request, List<OffsetCommitResponseTopic> unknown) {
        OffsetCommitRequestData known = request.duplicate().setTopics(new ArrayList<>());
        for (OffsetCommitRequestTopic asked : request.topics()) {
            Optional<RegisteredTopic> topic = named(asked.name(), asked.topicId());
            int partitions = topic.map(found -> found.partitions().size()).orElse(0);
            Errors error = topic.isEmpty() && asked.name().isEmpty()
                    ? Errors.UNKNOWN_TOPIC_ID
                    : Errors.UNKNOWN_TOPIC_OR_PARTITION;
            var there = new ArrayList<OffsetCommitRequestPartition>();
            var refused = new ArrayList<OffsetCommitResponsePartition>();
            for (OffsetCommitRequestPartition partition : asked.partitions()) {
                if (partition.partitionIndex() >= 0 && partition.partitionIndex() < partitions) {
                    there.add(partition);
                } else {
                    refused.add(new OffsetCommitResponsePartition()
                            .setPartitionIndex(partition.partitionIndex())
                            .setErrorCode(error.code()));
                }
            }
            if (!refused.isEmpty()) {
                unknown.add(new OffsetCommitResponseTopic()
                        .setName(asked.name())
                        .setTopicId(asked.topicId())
                        .setPartitions(refused));
            }
            topic.filter(found -> !there.isEmpty())
                    .ifPresent(found -> known.topics()
                            .add(new OffsetCommitRequestTopic()
                                    .setName(found.name())
                                    .setTopicId(TopicsImage.uuid(found.id()))
                                    .setPartitions(there)));
        }
        return known;
    }

    /** @param stable whether an offset that an open transaction may replace is refused instead (KIP-447) */
    public CompletableFuture<OffsetFetchResponseGroup> offsets(
            RequestContext context, OffsetFetchRequestGroup request, boolean stable) {
        if (request.topics() != null) {
            request.topics()
                    .forEach(topic -> named(topic.name(), topic.topicId())
                            .ifPresent(known -> topic.setName(known.name()).setTopicId(TopicsImage.uuid(known.id()))));
        }
        // A coordinator that was replaced has old offsets, and may not have heard of it.
        return groups.confirmLeadership()
                .thenCompose(leads -> offsets(request, stable))
                .exceptionally(
                        failure -> OffsetFetchResponse.groupError(request, error(failure), context.apiVersion()));
    }

    private CompletableFuture<OffsetFetchResponseGroup> offsets(OffsetFetchRequestGroup request, boolean stable) {
        return stable
                ? read("offsets", library -> library.fetchOffsets(request, Long.MAX_VALUE))
                : groups.ask(now -> now.read(
                        "offsets", (operations, end) -> operations.library().fetchOffsets(request, end)));
    }

    public CompletableFuture<OffsetDeleteResponseData> deleteOffsets(
            RequestContext context, OffsetDeleteRequestData request) {
        return write(
                        "delete-offsets",
                        request.groupId(),
                        Trigger.TOPICS,
                        library -> library.deleteOffsets(context, request))
                .exceptionally(failure -> new OffsetDeleteResponseData()
                        .setErrorCode(error(failure).code()));
    }

    /** A node that is not the coordinator returns an empty list: clients ask all nodes and merge the answers. */
    public CompletableFuture<ListGroupsResponseData> list(ListGroupsRequestData request) {
        return read(
                        "list",
                        library -> library.listGroups(request.statesFilter(), request.typesFilter(), Long.MAX_VALUE))
                .thenApply(listed -> new ListGroupsResponseData().setGroups(listed))
                .exceptionally(failure -> {
                    Errors error = error(failure);
                    return new ListGroupsResponseData()
                            .setErrorCode((error == Errors.NOT_COORDINATOR ? Errors.NONE : error).code());
                });
    }

    public CompletableFuture<List<DescribeGroupsResponseData.DescribedGroup>> describe(
            RequestContext context, List<String> groupIds) {
        return read("describe", library -> library.describeGroups(context, groupIds, Long.MAX_VALUE))
                .exceptionally(failure -> groupIds.stream()
                        .map(group -> new DescribeGroupsResponseData.DescribedGroup()
                                .setGroupId(group)
                                .setErrorCode(error(failure).code()))
                        .toList());
    }

    public CompletableFuture<List<ConsumerGroupDescribeResponseData.DescribedGroup>> describeConsumerGroups(
            List<String> groupIds) {
        return read("describe", library -> library.consumerGroupDescribe(groupIds, Long.MAX_VALUE))
                .exceptionally(failure -> groupIds.stream()
                        .map(group -> new ConsumerGroupDescribeResponseData.DescribedGroup()
                                .setGroupId(group)
                                .setErrorCode(error(failure).code()))
                        .toList());
    }

    public CompletableFuture<DeleteGroupsResponseData> delete(RequestContext context, List<String> groupIds) {
        return groups.ask("delete", operations -> operations.library().deleteGroups(context, groupIds))
                .thenApply(deleted -> new DeleteGroupsResponseData().setResults(deleted))
                .exceptionally(failure -> {
                    var response = new DeleteGroupsResponseData();
                    groupIds.forEach(group -> response.results()
                            .add(new DeletableGroupResult()
                                    .setGroupId(group)
                                    .setErrorCode(error(failure).code())));
                    return response;
                });
    }

    private Optional<RegisteredTopic> named(String name, Uuid id) {
        return name.isEmpty()
                ? images.latest().topic(TopicsImage.uuid(id))
                : images.latest().topic(name);
    }

    private <T> CompletableFuture<T> write(
            String name,
            String groupId,
            Trigger trigger,
            Function<GroupCoordinatorShard, CoordinatorResult<T, CoordinatorRecord>> request) {
        return write(name, groupId, false, trigger, request);
    }

    private <T> CompletableFuture<T> write(
            String name,
            String groupId,
            boolean begins,
            Trigger trigger,
            Function<GroupCoordinatorShard, CoordinatorResult<T, CoordinatorRecord>> request) {
        return groups.ask(name, operations -> operations.inKafkasWords(groupId, begins, trigger, request));
    }

    private <T> CompletableFuture<T> read(String name, Function<GroupCoordinatorShard, T> question) {
        return groups.ask(
                name, operations -> new CoordinatorResult<>(new ArrayList<>(), question.apply(operations.library())));
    }

    static Errors error(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (cause instanceof GroupRefusedException) {
            return Errors.POLICY_VIOLATION;
        }
        if (cause instanceof RejectedExecutionException) {
            // The coordinator was closed meanwhile. The library has no error for it, and clients would give up.
            return Errors.NOT_COORDINATOR;
        }
        return CoordinatorOperationExceptionHelper.handleOperationException(
                "a request of a Kafka client", "", cause, (error, message) -> error, LOG);
    }
}
