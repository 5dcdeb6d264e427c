package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.READ;

import io.raftlog.broker.api.AcquireReply;
import io.raftlog.broker.api.AcquireRequest;
import io.raftlog.broker.api.QueueHandler;
import io.raftlog.broker.api.QueueWorker;
import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.broker.listener.kafka.ShareSessions.Session;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.budget.HeapShare;
import io.raftlog.common.Futures;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.queue.Acknowledgement;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.ShareAcknowledgeRequest;
import org.apache.kafka.common.requests.ShareFetchRequest;
import org.apache.kafka.common.requests.ShareRequestMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Handles ShareFetch and ShareAcknowledge (KIP-932). It keeps the sessions, and {@link QueueHandler} does the rest.
 *
 * <p>Thread-safe.
 */
final class ShareFetchRequests {
    private static final byte RECORD_LIMIT_MODE = 1;
    private static final int MAX_MEMBER_ID_CHARS = 36;

    /** Kafka's types by their ids. Its consumer uses the first for an acquired offset that has no record. */
    private static final List<Acknowledgement.Type> TYPES = List.of(
            Acknowledgement.Type.ACCEPT,
            Acknowledgement.Type.ACCEPT,
            Acknowledgement.Type.RELEASE,
            Acknowledgement.Type.REJECT,
            Acknowledgement.Type.RENEW);

    /** An acknowledgement batch of either request. */
    private record Batch(long firstOffset, long lastOffset, List<Byte> types) {}

    private final KafkaBackend backend;
    private final QueueHandler queues;
    private final ShareSessions sessions;

    ShareFetchRequests(KafkaBackend backend) {
        this.backend = backend;
        this.queues = backend.handlers().queues();
        int listeners = backend.config().kafka().orElseThrow().listeners().size();
        this.sessions = new ShareSessions(
                HeapShare.FETCH_SESSIONS.bytes() / listeners,
                session -> queues.release(session.worker, List.copyOf(session.used)));
    }

    void serveIn(KafkaApis apis) {
        apis.<ShareFetchRequest>serve(
                ApiKeys.SHARE_FETCH, (context, request) -> orError(request, () -> fetch(context, request.data())));
        apis.<ShareAcknowledgeRequest>serve(
                ApiKeys.SHARE_ACKNOWLEDGE,
                (context, request) -> orError(request, () -> acknowledge(context, request.data())));
        apis.onDisconnect(sessions::onDisconnect);
    }

    /** Unlike {@link ApiResults#attempt}, it returns the handler's own future, so that a disconnect ends a long poll. */
    private static CompletableFuture<? extends ApiMessage> orError(
            AbstractRequest request, Supplier<CompletableFuture<? extends ApiMessage>> handler) {
        try {
            return handler.get();
        } catch (ApiException | RequestException e) {
            return ApiResults.attempt(request, () -> CompletableFuture.failedFuture(e));
        }
    }

    private static ShareSessions.Key key(RequestContext context, @Nullable String groupId, @Nullable String memberId) {
        if (groupId == null || memberId == null || memberId.isEmpty() || memberId.length() > MAX_MEMBER_ID_CHARS) {
            throw Errors.INVALID_REQUEST.exception("a group id and a member id of 1 to 36 characters are needed");
        }
        return new ShareSessions.Key(KafkaGroups.callerOf(context).principal(), groupId, memberId);
    }

    /** Whether no topic of raftlog can have this id, as for one from a Kafka cluster. Its partitions have no {@link PartitionId}. */
    private static boolean isForeign(Uuid topicId) {
        return !PartitionId.isTopicId(KafkaBackend.uuid(topicId));
    }

    private static PartitionId id(Uuid topicId, int partition) {
        if (partition < 0 || partition == Integer.MAX_VALUE) {
            throw Errors.INVALID_REQUEST.exception("a partition is out of range");
        }
        return new PartitionId(KafkaBackend.uuid(topicId), partition);
    }

    private CompletableFuture<ShareFetchResponseData> fetch(RequestContext context, ShareFetchRequestData request) {
        ShareSessions.Key key = key(context, request.groupId(), request.memberId());
        Set<PartitionId> named = new LinkedHashSet<>();
        Map<PartitionId, List<Batch>> batches = new LinkedHashMap<>();
        request.topics().stream()
                .filter(topic -> !isForeign(topic.topicId()))
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    PartitionId id = id(topic.topicId(), partition.partitionIndex());
                    named.add(id);
                    partition
                            .acknowledgementBatches()
                            .forEach(batch -> batches.computeIfAbsent(id, first -> new ArrayList<>())
                                    .add(new Batch(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes())));
                }));
        int epoch = request.shareSessionEpoch();
        if (epoch == ShareRequestMetadata.INITIAL_EPOCH && !batches.isEmpty()) {
            throw Errors.INVALID_REQUEST.exception("the first request of a session must have no acknowledgements");
        }
        if (request.isRenewAck()
                && (request.maxBytes() != 0
                        || request.minBytes() != 0
                        || request.maxRecords() != 0
                        || request.maxWaitMs() != 0)) {
            throw Errors.INVALID_REQUEST.exception("a request that renews locks must fetch nothing");
        }
        Session session = epoch == ShareRequestMetadata.INITIAL_EPOCH
                ? sessions.open(context.connectionId, key, worker(context, key))
                : sessions.resume(context.connectionId, key, epoch);
        boolean ends = epoch == ShareRequestMetadata.FINAL_EPOCH;

        RequestAccess access = backend.access(context);
        Map<PartitionId, ApiError> errors = new HashMap<>();
        session.fetched.addAll(named);
        request.forgottenTopicsData().stream()
                .filter(topic -> !isForeign(topic.topicId()))
                .forEach(topic -> topic.partitions()
                        .forEach(partition -> session.fetched.remove(id(topic.topicId(), partition))));
        List<PartitionId> readable = new ArrayList<>();
        if (!ends && !request.isRenewAck()) {
            session.fetched.forEach(
                    id -> check(id, access).ifPresentOrElse(error -> errors.put(id, error), () -> readable.add(id)));
        }
        session.used.addAll(readable);
        session.used.removeIf(id -> !backend.metadata().image().contains(id));
        sessions.charge(context.connectionId, key);

        List<ShareFetchableTopicResponse> foreign = request.topics().stream()
                .filter(topic -> isForeign(topic.topicId()))
                .map(ShareFetchRequests::unknown)
                .toList();
        Map<PartitionId, ApiError> refused = new HashMap<>();
        CompletableFuture<AcquireReply> reply = queues.acquire(new AcquireRequest(
                session.worker,
                parse(batches, key.groupId(), request.isRenewAck(), access, refused),
                readable,
                Math.max(0, request.maxRecords()),
                request.shareAcquireMode() != RECORD_LIMIT_MODE,
                /* idle= */ false,
                request.maxBytes(),
                Duration.ofMillis(errors.isEmpty() && foreign.isEmpty() ? Math.max(0, request.maxWaitMs()) : 0),
                Map.of()));
        return Futures.mapCancellable(reply, done -> {
            done.failures().forEach((id, failure) -> errors.put(id, fetchError(id, failure, access)));
            done.refusedAcknowledgements().forEach((id, failure) -> refused.put(id, error(failure)));
            if (ends) {
                sessions.close(context.connectionId, key);
            }
            Set<PartitionId> listed =
                    new LinkedHashSet<>(epoch == ShareRequestMetadata.INITIAL_EPOCH ? named : batches.keySet());
            listed.addAll(errors.keySet());
            listed.addAll(done.acquired().keySet());
            ShareFetchResponseData response = response(key.groupId(), listed, errors, refused, done);
            response.responses().addAll(foreign);
            return response;
        });
    }

    private static ShareFetchableTopicResponse unknown(ShareFetchRequestData.FetchTopic topic) {
        short code = Errors.UNKNOWN_TOPIC_ID.code();
        return new ShareFetchableTopicResponse()
                .setTopicId(topic.topicId())
                .setPartitions(topic.partitions().stream()
                        .map(partition -> new ShareFetchResponseData.PartitionData()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorCode(code)
                                .setAcknowledgeErrorCode(
                                        partition.acknowledgementBatches().isEmpty() ? Errors.NONE.code() : code)
                                .setRecords(MemoryRecords.EMPTY))
                        .toList());
    }

    private static ShareAcknowledgeTopicResponse unknown(ShareAcknowledgeRequestData.AcknowledgeTopic topic) {
        return new ShareAcknowledgeTopicResponse()
                .setTopicId(topic.topicId())
                .setPartitions(topic.partitions().stream()
                        .map(partition -> new ShareAcknowledgeResponseData.PartitionData()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorCode(Errors.UNKNOWN_TOPIC_ID.code()))
                        .toList());
    }

    private QueueWorker worker(RequestContext context, ShareSessions.Key key) {
        return new QueueWorker(
                key.groupId(),
                key.memberId().length() + " " + key.memberId() + key.principal(),
                context.connectionId,
                QueueWorker.Protocol.KAFKA,
                backend.api().view(KafkaGroups.callerOf(context)));
    }

    private Optional<ApiError> check(PartitionId id, RequestAccess access) {
        Optional<RegisteredTopic> topic = backend.metadata().image().topic(id.topicId());
        Errors error = access.check(READ, topic.map(RegisteredTopic::name));
        if (error == Errors.NONE && !topic.orElseThrow().hasPartition(id.partition())) {
            error = Errors.UNKNOWN_TOPIC_OR_PARTITION;
        } else if (error == Errors.NONE && !backend.api().isReady()) {
            error = Errors.NOT_LEADER_OR_FOLLOWER;
        }
        return error == Errors.NONE ? Optional.empty() : Optional.of(new ApiError(error));
    }

    /** Returns the valid acknowledgements, and adds the errors of the other partitions to {@code refused}. */
    private Map<PartitionId, List<Acknowledgement>> parse(
            Map<PartitionId, List<Batch>> batches,
            String groupId,
            boolean renews,
            RequestAccess access,
            Map<PartitionId, ApiError> refused) {
        Map<PartitionId, List<Acknowledgement>> valid = new LinkedHashMap<>();
        batches.forEach((id, all) -> {
            try {
                List<Acknowledgement> parsed = parse(all, renews);
                if (renews
                        && !queues.settings(groupId).renewable()
                        && parsed.stream().anyMatch(each -> each.type() == Acknowledgement.Type.RENEW)) {
                    throw Errors.INVALID_RECORD_STATE.exception("the group has share.renew.acknowledge.enable=false");
                }
                check(id, access).ifPresentOrElse(error -> refused.put(id, error), () -> valid.put(id, parsed));
            } catch (ApiException e) {
                refused.put(id, ApiError.fromThrowable(e));
            }
        });
        return valid;
    }

    private static List<Acknowledgement> parse(List<Batch> batches, boolean renews) {
        List<Acknowledgement> parsed = new ArrayList<>();
        long previous = -1;
        for (Batch batch : batches) {
            List<Byte> types = batch.types();
            if (batch.firstOffset() > batch.lastOffset()
                    || batch.firstOffset() < previous
                    || batch.lastOffset() == Long.MAX_VALUE
                    || (types.size() != 1 && types.size() != batch.lastOffset() - batch.firstOffset() + 1)
                    || types.stream().anyMatch(type -> type < 0 || type >= TYPES.size() - (renews ? 0 : 1))) {
                throw Errors.INVALID_REQUEST.exception(
                        "an acknowledgement has an invalid range or type, or is out of order");
            }
            previous = batch.lastOffset();
            for (int from = 0, to = 1; to <= types.size(); to++) {
                if (to == types.size() || !types.get(to).equals(types.get(from))) {
                    long end = to == types.size() ? batch.lastOffset() + 1 : batch.firstOffset() + to;
                    parsed.add(new Acknowledgement(batch.firstOffset() + from, end, TYPES.get(types.get(from)), 0, 0));
                    from = to;
                }
            }
        }
        return parsed;
    }

    /** Kafka's consumer stops at an error that it does not expect, so an unknown outcome is reported like a lost leadership. */
    private static ApiError error(RequestException failure) {
        Errors error = switch (failure.code()) {
            case UNKNOWN_GROUP -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case LEADERSHIP_LOST -> Errors.NOT_LEADER_OR_FOLLOWER;
            default -> KafkaErrors.of(failure.code());
        };
        return new ApiError(error, KafkaErrors.message(failure.refusal()));
    }

    private ApiError fetchError(PartitionId id, RequestException failure, RequestAccess access) {
        // If the permission on the group is gone, the next request is refused as a whole.
        return failure.code() == ErrorCode.NOT_AUTHORIZED ? check(id, access).orElse(ApiError.NONE) : error(failure);
    }

    private ShareFetchResponseData response(
            String groupId,
            Set<PartitionId> listed,
            Map<PartitionId, ApiError> errors,
            Map<PartitionId, ApiError> refused,
            AcquireReply reply) {
        var response = new ShareFetchResponseData().setAcquisitionLockTimeoutMs(lockMs(groupId));
        for (PartitionId id : listed) {
            ApiError error = errors.getOrDefault(id, ApiError.NONE);
            ApiError acknowledged = refused.getOrDefault(id, ApiError.NONE);
            var data = new ShareFetchResponseData.PartitionData()
                    .setPartitionIndex(id.partition())
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message())
                    .setAcknowledgeErrorCode(acknowledged.error().code())
                    .setAcknowledgeErrorMessage(acknowledged.message())
                    .setRecords(MemoryRecords.EMPTY);
            Optional.ofNullable(reply.acquired().get(id)).ifPresent(found -> {
                data.setRecords(MemoryRecords.readableRecords(found.batches()));
                found.acquisition()
                        .deliveries()
                        .forEach(each -> data.acquiredRecords()
                                .add(new AcquiredRecords()
                                        .setFirstOffset(each.first())
                                        .setLastOffset(each.end() - 1)
                                        .setDeliveryCount((short) Math.min(Short.MAX_VALUE, each.count()))));
            });
            redirect(id, error, (leader, broker) -> {
                data.currentLeader().setLeaderId(leader.nodeId()).setLeaderEpoch(leader.epoch());
                broker.filter(each -> response.nodeEndpoints().find(each.nodeId()) == null)
                        .ifPresent(each -> response.nodeEndpoints()
                                .add(new ShareFetchResponseData.NodeEndpoint()
                                        .setNodeId(each.nodeId())
                                        .setHost(each.address().host())
                                        .setPort(each.address().port())
                                        .setRack(each.rack())));
            });
            Uuid topicId = KafkaBackend.uuid(id.topicId());
            if (response.responses().find(topicId) == null) {
                response.responses().add(new ShareFetchableTopicResponse().setTopicId(topicId));
            }
            response.responses().find(topicId).partitions().add(data);
        }
        return response;
    }

    private int lockMs(String groupId) {
        return (int) queues.settings(groupId).policy().sessionLockMs();
    }

    /** Names the leader after NOT_LEADER_OR_FOLLOWER (KIP-951), or -1 if it is unknown. */
    private void redirect(
            PartitionId id, ApiError error, BiConsumer<LeaderAndEpoch, Optional<KafkaBackend.Broker>> action) {
        if (error.is(Errors.NOT_LEADER_OR_FOLLOWER)) {
            LeaderAndEpoch leader = backend.leaders().find(id).orElse(new LeaderAndEpoch(-1, -1));
            action.accept(leader, leader.nodeId() < 0 ? Optional.empty() : backend.broker(leader.nodeId()));
        }
    }

    private CompletableFuture<ShareAcknowledgeResponseData> acknowledge(
            RequestContext context, ShareAcknowledgeRequestData request) {
        ShareSessions.Key key = key(context, request.groupId(), request.memberId());
        Map<PartitionId, List<Batch>> batches = new LinkedHashMap<>();
        request.topics().stream()
                .filter(topic -> !isForeign(topic.topicId()))
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    List<Batch> all = batches.computeIfAbsent(
                            id(topic.topicId(), partition.partitionIndex()), first -> new ArrayList<>());
                    partition
                            .acknowledgementBatches()
                            .forEach(batch -> all.add(
                                    new Batch(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes())));
                }));
        int epoch = request.shareSessionEpoch();
        if (epoch == ShareRequestMetadata.INITIAL_EPOCH) {
            throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
        }
        Session session = sessions.resume(context.connectionId, key, epoch);
        Map<PartitionId, ApiError> refused = new ConcurrentHashMap<>();
        List<CompletableFuture<Void>> commits = new ArrayList<>();
        parse(batches, key.groupId(), request.isRenewAck(), backend.access(context), refused)
                .forEach((id, all) ->
                        commits.add(queues.acknowledge(session.worker, id, all).exceptionally(failure -> {
                            refused.put(id, error(RequestException.unwrap(failure)));
                            return null;
                        })));
        return Futures.all(commits)
                .thenCompose(done -> epoch == ShareRequestMetadata.FINAL_EPOCH
                        ? sessions.close(context.connectionId, key).thenApply(released -> done)
                        : CompletableFuture.completedFuture(done))
                .thenApply(done -> {
                    ShareAcknowledgeResponseData response = response(key.groupId(), batches.keySet(), refused);
                    request.topics().stream()
                            .filter(topic -> isForeign(topic.topicId()))
                            .forEach(topic -> response.responses().add(unknown(topic)));
                    return response;
                });
    }

    private ShareAcknowledgeResponseData response(
            String groupId, Set<PartitionId> listed, Map<PartitionId, ApiError> refused) {
        var response = new ShareAcknowledgeResponseData().setAcquisitionLockTimeoutMs(lockMs(groupId));
        for (PartitionId id : listed) {
            ApiError error = refused.getOrDefault(id, ApiError.NONE);
            var data = new ShareAcknowledgeResponseData.PartitionData()
                    .setPartitionIndex(id.partition())
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message());
            if (error.is(Errors.NOT_LEADER_OR_FOLLOWER)) {
                // The consumer learns the leader from its next fetch.
                data.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
            }
            Uuid topicId = KafkaBackend.uuid(id.topicId());
            if (response.responses().find(topicId) == null) {
                response.responses().add(new ShareAcknowledgeTopicResponse().setTopicId(topicId));
            }
            response.responses().find(topicId).partitions().add(data);
        }
        return response;
    }
}
