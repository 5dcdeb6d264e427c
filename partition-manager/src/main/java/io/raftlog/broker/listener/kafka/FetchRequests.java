package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.READ;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.FetchReply;
import io.raftlog.broker.api.FetchReply.Fetched;
import io.raftlog.broker.api.FetchRequest.Rack;
import io.raftlog.broker.api.FetchRequest.Target;
import io.raftlog.broker.api.ListOffsetsHandler.Divergence;
import io.raftlog.budget.HeapShare;
import io.raftlog.log.StoredBatches;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.Isolation;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * Handles Fetch.
 *
 * <p>Thread-safe.
 */
final class FetchRequests extends KafkaEndpoint {
    private static final short HAS_TOPIC_ID = 13;
    /**
     * The version of Fetch that kafka-python 2.0 sends. It crashes on a response with only empty batches, which mirrors and compaction leave. Later
     * clients need those batches to move their position to the end of the log.
     */
    private static final short LAST_VERSION_WITHOUT_GAPS = 4;

    /** From this version of Fetch on, an error includes the current leader and its address (KIP-951). */
    private static final short HAS_CURRENT_LEADER = 16;

    /**
     * The estimated heap bytes per partition of a fetch session, including its share of two incremental fetches in
     * flight.
     */
    private static final long SESSION_PARTITION_BYTES = 512;

    /** A partition of a request, and its part of the response. */
    private record Entry(String topic, PartitionId id, FetchPartition requested, PartitionData data) {
        boolean isReadable() {
            return data.errorCode() == Errors.NONE.code() && !FetchResponse.isDivergingEpoch(data);
        }

        Target target(Optional<Rack> rack) {
            int maxBytes = Math.max(1, requested.partitionMaxBytes());
            // Only the leader validates a last fetched epoch, so a follower would send such a client back each time.
            return rack.isEmpty() || requested.lastFetchedEpoch() >= 0
                    ? new Target(id, requested.fetchOffset(), maxBytes)
                    : new Target(
                            id, requested.fetchOffset(), maxBytes, Math.max(0, requested.currentLeaderEpoch()), rack);
        }
    }

    private final KafkaBackend backend;
    private final int maxSessionPartitions;
    private final FetchSessions sessions;
    private final FetchRedirects redirects = new FetchRedirects(System::nanoTime);

    /**
     * The number of partitions in the fetch session of each in-flight incremental fetch, summed over those fetches. The
     * size of the session cache does not limit this number, because many connections can use one session at once.
     */
    private final AtomicInteger impliedPartitions = new AtomicInteger();

    FetchRequests(KafkaBackend backend) {
        super(ApiKeys.FETCH);
        this.backend = backend;
        int listeners = backend.config().kafka().orElseThrow().listeners().size();
        this.maxSessionPartitions = (int) (HeapShare.FETCH_SESSIONS.bytes() / listeners / SESSION_PARTITION_BYTES);
        this.sessions = new FetchSessions(maxSessionPartitions, RandomGenerator.getDefault(), System::nanoTime);
    }

    long sessionBytes() {
        return SESSION_PARTITION_BYTES * sessions.partitions();
    }

    void serveIn(KafkaApis apis) {
        apis.register(ApiKeys.FETCH, () -> this);
    }

    @Override
    public CompletableFuture<Reply> handle(Caller caller, KafkaRequest request) {
        return fetch(request, Errors.NONE);
    }

    /**
     * Returns the error per partition instead of at the top level, because only a partition error makes clients refresh
     * their metadata. A partition error can also name the new leader.
     */
    @Override
    CompletableFuture<Reply> notReady(KafkaRequest request, Refusal refusal) {
        return fetch(request, KafkaErrors.of(refusal.code()));
    }

    /** @param refused the error to return for every valid partition, or {@code NONE} to read the partitions */
    private CompletableFuture<Reply> fetch(KafkaRequest received, Errors refused) {
        var body = (FetchRequest) received.body();
        RequestAccess access = backend.access(received.context());
        FetchRequestData request = body.data();
        short version = body.version();
        FetchSessions.Lookup lookup = sessions.begin(access.caller().principal(), request, version >= HAS_TOPIC_ID);
        if (lookup instanceof FetchSessions.Refused invalid) {
            return CompletableFuture.completedFuture(Reply.of(
                    new FetchResponseData().setErrorCode(invalid.error().code())));
        }
        FetchSession session = (FetchSession) lookup;
        int implied = request.sessionEpoch() > 0 ? session.size() : 0;
        if (impliedPartitions.get() + implied > 2L * maxSessionPartitions && implied > 0) {
            // The incremental fetches in flight cover too many partitions, which their small requests do not pay for.
            // This error makes the client send a full request, whose partitions are charged to the request memory
            // budget.
            return CompletableFuture.completedFuture(
                    Reply.of(new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code())));
        }
        var response = new FetchResponseData();
        List<Entry> entries = new ArrayList<>();
        for (FetchTopic topic : session.topics()) {
            // Authorize all topics of the session, not only those in the request, because ACLs change.
            Optional<String> name = backend.topicName(topic.topic(), topic.topicId(), version >= HAS_TOPIC_ID);
            Errors denied = access.check(READ, name);
            List<PartitionData> partitions = new ArrayList<>();
            for (FetchPartition partition : topic.partitions()) {
                PartitionData data = new PartitionData()
                        .setPartitionIndex(partition.partition())
                        .setHighWatermark(-1)
                        .setRecords(MemoryRecords.EMPTY);
                partitions.add(data);
                if (denied != Errors.NONE) {
                    data.setErrorCode(denied.code());
                    continue;
                }
                Optional<PartitionId> id = backend.partition(topic.topic(), topic.topicId(), partition.partition());
                Errors error =
                        id.map(known -> check(known, partition, request)).orElse(Errors.UNKNOWN_TOPIC_OR_PARTITION);
                if (id.isEmpty()) {
                    data.setErrorCode(error.code());
                } else if (error != Errors.NONE) {
                    setError(data, id.get(), error, version, response);
                } else if (refused != Errors.NONE) {
                    setError(data, id.get(), refused, version, response);
                    redirectIfStuck(received, new Entry(name.orElseThrow(), id.get(), partition, data));
                } else {
                    entries.add(new Entry(name.orElseThrow(), id.get(), partition, data));
                }
            }
            response.responses()
                    .add(new FetchableTopicResponse()
                            .setTopic(topic.topic())
                            .setTopicId(topic.topicId())
                            .setPartitions(partitions));
        }
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        impliedPartitions.addAndGet(implied);
        reply.whenComplete((done, failure) -> impliedPartitions.addAndGet(-implied));
        CompletableFuture<?>[] validated = entries.stream()
                .filter(entry -> entry.requested().lastFetchedEpoch() >= 0)
                .map(entry -> validateLastFetchedEpoch(entry, version, response))
                .toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(validated)
                .thenRun(() -> read(received, access, response, entries, session, reply))
                .exceptionally(failure -> {
                    reply.completeExceptionally(failure);
                    return null;
                });
        return reply;
    }

    private Errors check(PartitionId id, FetchPartition requested, FetchRequestData request) {
        // In a fetch, any negative leader epoch means that the client sent no epoch.
        int epoch = Math.max(KafkaBackend.NO_LEADER_EPOCH, requested.currentLeaderEpoch());
        Errors error = backend.checkLeaderEpoch(id, epoch);
        if (error != Errors.NONE || !FetchRequest.isValidBrokerId(FetchRequest.replicaId(request))) {
            return error;
        }
        // raftlog's followers never send Fetch, so a replica fetch gets Kafka's error for an unknown follower.
        return epoch == KafkaBackend.NO_LEADER_EPOCH ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.UNKNOWN_LEADER_EPOCH;
    }

    /** Reports the diverging epoch to a client whose last record is not in this log (KIP-595). */
    private CompletableFuture<?> validateLastFetchedEpoch(Entry entry, short version, FetchResponseData response) {
        FetchPartition requested = entry.requested();
        return ApiResults.attempt(
                        () -> backend.handlers()
                                .listOffsets()
                                .divergence(entry.id(), requested.lastFetchedEpoch(), requested.fetchOffset())
                                .thenApply(divergence -> {
                                    divergence.ifPresent(found -> setDivergence(entry.data(), found));
                                    return Errors.NONE;
                                }),
                        error -> error.is(Errors.OFFSET_OUT_OF_RANGE) ? error.error() : Errors.NOT_LEADER_OR_FOLLOWER)
                .thenAccept(error -> {
                    if (error != Errors.NONE) {
                        setError(entry.data(), entry.id(), error, version, response);
                    }
                });
    }

    private static void setDivergence(PartitionData data, Divergence divergence) {
        data.setDivergingEpoch(new EpochEndOffset()
                        .setEpoch(divergence.end().epoch())
                        .setEndOffset(divergence.end().endOffset()))
                .setHighWatermark(divergence.highWatermark())
                .setLastStableOffset(divergence.lastStableOffset())
                .setLogStartOffset(divergence.logStartOffset())
                .setAbortedTransactions(null);
    }

    private void read(
            KafkaRequest received,
            RequestAccess access,
            FetchResponseData response,
            List<Entry> entries,
            FetchSession session,
            CompletableFuture<Reply> reply) {
        var body = (FetchRequest) received.body();
        FetchRequestData request = body.data();
        List<Entry> readable = entries.stream().filter(Entry::isReadable).toList();
        // Do not wait if a partition has an error, so that the client sees the error at once.
        boolean allReadable = readable.size()
                == response.responses().stream()
                        .mapToInt(topic -> topic.partitions().size())
                        .sum();
        Isolation isolation = isolation(request.isolationLevel());
        Optional<Rack> rack = Rack.of(
                        request.rackId(), node -> backend.broker(node).isPresent())
                .map(Rack::asSticky);
        CompletableFuture<FetchReply<StoredBatches>> read = backend.handlers()
                .fetch()
                .find(
                        new io.raftlog.broker.api.FetchRequest(
                                Duration.ofMillis(allReadable ? Math.max(0, request.maxWaitMs()) : 0),
                                Math.max(0, request.minBytes()),
                                Math.max(1, request.maxBytes()),
                                readable.stream()
                                        .map(entry -> entry.target(rack))
                                        .toList(),
                                isolation),
                        /* skipsGaps= */ body.version() <= LAST_VERSION_WITHOUT_GAPS);
        read.whenComplete((fetched, failure) -> {
            if (fetched == null) {
                reply.completeExceptionally(failure);
                return;
            }
            // Authorize again, because an ACL may have been deleted while the fetch waited.
            Map<String, Errors> denied = new HashMap<>();
            for (int i = 0; i < readable.size(); i++) {
                Entry entry = readable.get(i);
                Errors error = denied.computeIfAbsent(
                        entry.topic(),
                        topic -> access.allows(READ.topic(topic)) ? Errors.NONE : access.check(READ.topic(topic)));
                if (error == Errors.NONE) {
                    fill(entry.data(), fetched.partitions().get(i), isolation, body.version(), response);
                    redirectIfStuck(received, entry);
                } else {
                    entry.data().setErrorCode(error.code());
                }
            }
            if (FetchRequest.isValidBrokerId(FetchRequest.replicaId(request))) {
                response.nodeEndpoints().clear(); // Kafka sends endpoints only to consumers.
            }
            session.removeUnchanged(response.responses());
            response.setSessionId(sessions.idOf(session));
            if (!reply.complete(new Reply(response, false, fetched::close))) {
                fetched.close();
            }
        });
        reply.whenComplete((done, failure) -> {
            if (reply.isCancelled()) {
                read.cancel(false);
            }
        });
    }

    /** See {@link FetchRedirects}. A consumer that sends leader epochs (KIP-320) returns to the leader by itself. */
    private void redirectIfStuck(KafkaRequest received, Entry entry) {
        if (entry.data().errorCode() != Errors.NOT_LEADER_OR_FOLLOWER.code()
                || entry.requested().currentLeaderEpoch() >= 0
                || ((FetchRequest) received.body()).rackId().isEmpty()
                || !redirects.onRefusal(received.context().connectionId, entry.id())) {
            return;
        }
        int self = backend.config().nodeId();
        // A node that is cut off knows no leader. Another replica may, and then passes the consumer on.
        backend.leaders()
                .find(entry.id())
                .map(leader -> leader.nodeId())
                .or(() -> backend.metadata().image().replicas(entry.id()).stream()
                        .filter(node -> node != self)
                        .min(Comparator.comparing(node -> backend.broker(node).isEmpty())))
                .filter(node -> node != self)
                .ifPresent(entry.data()::setPreferredReadReplica);
    }

    static Isolation isolation(byte level) {
        return level == IsolationLevel.READ_COMMITTED.id() ? Isolation.READ_COMMITTED : Isolation.READ_UNCOMMITTED;
    }

    private void fill(
            PartitionData data,
            Fetched<StoredBatches> fetched,
            Isolation isolation,
            short version,
            FetchResponseData response) {
        if (fetched.failure().isPresent()) {
            ErrorCode code = fetched.failure().get().code();
            setError(
                    data,
                    fetched.partition(),
                    // Kafka's consumer stops at the error that tells a producer to back off.
                    code == ErrorCode.BUSY ? Errors.NOT_LEADER_OR_FOLLOWER : KafkaErrors.of(code),
                    version,
                    response);
        } else {
            if (fetched.preferredReadReplica() != 0) {
                data.setPreferredReadReplica(fetched.preferredReadReplica());
            }
            data.setRecords(new FetchedRecords(fetched.batches()))
                    .setHighWatermark(fetched.highWatermark())
                    .setLastStableOffset(fetched.lastStableOffset())
                    .setLogStartOffset(fetched.logStartOffset())
                    .setAbortedTransactions(
                            isolation == Isolation.READ_UNCOMMITTED
                                    ? null
                                    : fetched.aborted().stream()
                                            // Omit a transaction that has only its abort marker in this partition,
                                            // because the client has nothing to skip.
                                            .filter(aborted -> aborted.firstOffset() < aborted.lastOffset())
                                            .map(aborted -> new AbortedTransaction()
                                                    .setProducerId(aborted.producerId())
                                                    .setFirstOffset(aborted.firstOffset()))
                                            .toList());
        }
    }

    private void setError(PartitionData data, PartitionId id, Errors error, short version, FetchResponseData response) {
        data.setErrorCode(error.code()).setAbortedTransactions(null);
        if (version < HAS_CURRENT_LEADER
                || (error != Errors.NOT_LEADER_OR_FOLLOWER && error != Errors.FENCED_LEADER_EPOCH)) {
            return;
        }
        backend.leaders().find(id).ifPresent(leader -> {
            data.setCurrentLeader(
                    new LeaderIdAndEpoch().setLeaderId(leader.nodeId()).setLeaderEpoch(leader.epoch()));
            // Synchronize, because the partitions of a response are validated concurrently.
            synchronized (response) {
                backend.broker(leader.nodeId())
                        .filter(broker -> response.nodeEndpoints().find(broker.nodeId()) == null)
                        .ifPresent(broker -> response.nodeEndpoints()
                                .add(new NodeEndpoint()
                                        .setNodeId(broker.nodeId())
                                        .setHost(broker.address().host())
                                        .setPort(broker.address().port())
                                        .setRack(broker.rack())));
            }
        });
    }
}
