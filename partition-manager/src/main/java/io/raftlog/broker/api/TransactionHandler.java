package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.READ;
import static io.raftlog.broker.access.Permission.Operation.WRITE;

import com.google.protobuf.ByteString;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.group.Assignments;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.transaction.MemberOfGroup;
import io.raftlog.broker.transaction.TransactionCoordinator;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.v1.AbortTransactionRequest;
import io.raftlog.protocol.v1.AbortTransactionResponse;
import io.raftlog.protocol.v1.AwaitMarkersRequest;
import io.raftlog.protocol.v1.AwaitMarkersResponse;
import io.raftlog.protocol.v1.BeginTransactionRequest;
import io.raftlog.protocol.v1.BeginTransactionResponse;
import io.raftlog.protocol.v1.HoldTransactionsRequest;
import io.raftlog.protocol.v1.HoldTransactionsResponse;
import io.raftlog.protocol.v1.ListTransactionsResponse;
import io.raftlog.protocol.v1.ListedTransaction;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Handles the transaction requests of the SDK and of Kafka's producers (KIP-98, KIP-890). For Kafka's producers, the
 * transaction coordinator is the node that coordinates groups.
 *
 * <p>Thread-safe.
 */
public final class TransactionHandler {
    private static final int MAX_PARTITIONS = 1_000;

    private final TransactionCoordinator coordinator;
    private final LongSupplier coordinatorEpoch;
    private final MetadataAccess metadata;
    private final Authorizer authorizer;
    private final InstantSource clock;

    /**
     * @param coordinatorEpoch returns the coordinator's epoch; throws {@link RequestException} unless this node is the
     *     coordinator
     */
    public TransactionHandler(
            TransactionCoordinator coordinator,
            LongSupplier coordinatorEpoch,
            MetadataAccess metadata,
            Authorizer authorizer,
            InstantSource clock) {
        this.authorizer = authorizer;
        this.coordinator = coordinator;
        this.coordinatorEpoch = coordinatorEpoch;
        this.metadata = metadata;
        this.clock = clock;
    }

    /**
     * Begins a transaction. A request without partitions only aborts the previous transaction of the calling group
     * member, and does not open a new one.
     */
    public CompletableFuture<BeginTransactionResponse> begin(Caller caller, BeginTransactionRequest request) {
        String id = transactionalId(request);
        Set<PartitionId> partitions =
                request.getPartitionsList().stream().map(Protos::partitionId).collect(Collectors.toSet());
        RequestException.throwIfPresent(Names.checkId("transactional id", id));
        if (partitions.size() > MAX_PARTITIONS) {
            throw new RequestException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "a transaction with " + partitions.size() + " partitions, more than " + MAX_PARTITIONS,
                    "");
        }
        return coordinator
                .init(
                        TransactionalProducer.uninitialized(id),
                        request.getTimeoutMs(),
                        authorizer.owner(caller),
                        () -> TransactionCoordinator.ANY_EPOCH)
                .thenCompose(producer -> partitions.isEmpty()
                        ? CompletableFuture.completedFuture(producer)
                        : coordinator.open(producer, partitions).thenApply(opened -> producer))
                .thenApply(producer -> BeginTransactionResponse.newBuilder()
                        .setTransaction(producer.toProto())
                        .build());
    }

    /** The transactional id of the member that sends the request. */
    public static String transactionalId(BeginTransactionRequest request) {
        return new MemberOfGroup(request.getGroupId(), Protos.uuid("member_id", request.getMemberId()))
                .transactionalId();
    }

    /** The permission to use a transactional id. The id of a group member belongs to its group. */
    public static Permission permission(String transactionalId) {
        return MemberOfGroup.of(transactionalId)
                .map(member -> READ.group(member.groupId()))
                .orElseGet(() -> WRITE.transactionalId(transactionalId));
    }

    public CompletableFuture<AbortTransactionResponse> abort(AbortTransactionRequest request) {
        CompletableFuture<Void> aborted = switch (request.getWhichCase()) {
            case TRANSACTION -> coordinator.end(TransactionalProducer.of(request.getTransaction()), false);
            case TRANSACTIONAL_ID -> coordinator.fence(request.getTransactionalId());
            case WHICH_NOT_SET -> throw RequestException.invalid("transaction or transactional_id is missing");
        };
        return aborted.thenApply(done -> AbortTransactionResponse.getDefaultInstance());
    }

    public CompletableFuture<HoldTransactionsResponse> hold(HoldTransactionsRequest request) {
        coordinator.hold(Duration.ofMillis(Math.max(0, request.getTimeoutMs())));
        return CompletableFuture.completedFuture(HoldTransactionsResponse.getDefaultInstance());
    }

    /** Waits for the markers and offsets of the decided transactions, and returns the fingerprint of the decisions. */
    public CompletableFuture<AwaitMarkersResponse> awaitMarkers(AwaitMarkersRequest request) {
        return awaitMarkers(Set.copyOf(request.getTopicIdsList()))
                .thenApply(fingerprint -> AwaitMarkersResponse.newBuilder()
                        .setFingerprint(fingerprint)
                        .build());
    }

    /** @param topics the ids of the topics whose markers matter; empty for all */
    CompletableFuture<Long> awaitMarkers(Set<ByteString> topics) {
        Predicate<Transaction> matters = transaction -> topics.isEmpty()
                || transaction.offsets()
                || transaction.partitions().stream().anyMatch(id -> topics.contains(ByteStrings.of(id.topicId())));
        return fingerprint()
                .thenCompose(fingerprint -> coordinator
                        .awaitEnd(coordinator.replica().ending().stream()
                                .filter(matters)
                                .toList())
                        .thenApply(ended -> {
                            if (!ended) {
                                throw new RequestException(
                                        ErrorCode.TRANSACTION_ENDING,
                                        "a transaction is decided, but has not ended in all its partitions",
                                        "see it:  raftlog transaction list");
                            }
                            return fingerprint;
                        }));
    }

    /** See {@link io.raftlog.metadata.transaction.Transactions#fingerprint}. It includes every decision before the call. */
    CompletableFuture<Long> fingerprint() {
        return metadata.freshImage()
                .thenCompose(
                        image -> metadata.compute(() -> coordinator.replica().fingerprint()));
    }

    /** Throws {@link RequestException} unless this node is the coordinator. */
    void requireCoordinator() {
        var _ = coordinatorEpoch.getAsLong();
    }

    /**
     * Lists the transactions that are open or still completing, oldest first, from this node's copy of the metadata.
     */
    public CompletableFuture<ListTransactionsResponse> list() {
        return CompletableFuture.completedFuture(ListTransactionsResponse.newBuilder()
                .addAllTransactions(coordinator.replica().unfinished().stream()
                        .sorted(Comparator.comparingLong(Transaction::startedAtMs))
                        .map(this::listed)
                        .toList())
                .build());
    }

    private ListedTransaction listed(Transaction transaction) {
        ListedTransaction.Builder listed = ListedTransaction.newBuilder()
                .setTransaction(
                        new TransactionalProducer(transaction.id(), transaction.producerId(), transaction.epoch())
                                .toProto())
                .setState(
                        switch (transaction.phase()) {
                            case ONGOING -> ListedTransaction.State.OPEN;
                            case PREPARE_COMMIT -> ListedTransaction.State.COMMITTING;
                            case PREPARE_ABORT -> ListedTransaction.State.ABORTING;
                            case EMPTY, COMPLETE_COMMIT, COMPLETE_ABORT -> ListedTransaction.State.STATE_UNSPECIFIED;
                        })
                .setStartedAtMs(transaction.startedAtMs())
                .setAgeMs(Math.max(0, clock.millis() - transaction.startedAtMs()))
                .setTimeoutMs(transaction.timeoutMs())
                .addAllPartitions(Assignments.byTopic(transaction.partitions(), metadata.image()));
        MemberOfGroup.of(transaction.id())
                .ifPresent(
                        member -> listed.setGroupId(member.groupId()).setMemberId(ByteStrings.of(member.memberId())));
        return listed.build();
    }

    /** The latest transaction of a transactional id, in this node's copy of the metadata. */
    public Optional<Transaction> find(String transactionalId) {
        return coordinator.replica().find(transactionalId);
    }

    /** The latest transaction of every transactional id, in this node's copy of the metadata. */
    public List<Transaction> all() {
        return coordinator.replica().all();
    }

    /** Handles InitProducerId; see {@link TransactionCoordinator#init}. */
    public CompletableFuture<TransactionalProducer> initProducer(
            Caller caller, TransactionalProducer current, int timeoutMs) {
        return coordinator.init(current, timeoutMs, authorizer.owner(caller), coordinatorEpoch);
    }

    /** Handles AddPartitionsToTxn and AddOffsetsToTxn. */
    public CompletableFuture<Void> add(TransactionalProducer producer, Set<PartitionId> partitions, boolean offsets) {
        return coordinator.add(producer, partitions, offsets, requireCoordinator(producer));
    }

    /**
     * Ensures, before a TxnOffsetCommit, that the producer's transaction includes offsets.
     *
     * @param add true to add the offsets to the transaction; false to only verify that the producer has added them
     */
    public CompletableFuture<Void> includeOffsets(TransactionalProducer producer, boolean add) {
        requireCoordinator(producer);
        if (add) {
            return coordinator.add(producer, Set.of(), true, TransactionCoordinator.ANY_EPOCH);
        }
        coordinator.verifyOffsets(producer);
        return CompletableFuture.completedFuture(null);
    }

    /** Handles EndTxn in version 1 of the transaction protocol. */
    public CompletableFuture<Void> end(TransactionalProducer producer, boolean commit) {
        return coordinator.decide(producer, commit, requireCoordinator(producer));
    }

    /**
     * Handles EndTxn in version 2 of the transaction protocol, on any node. Returns the producer's next id and epoch.
     */
    public CompletableFuture<TransactionalProducer> endAndBumpEpoch(TransactionalProducer producer, boolean commit) {
        requireId(producer);
        return coordinator.endAndBumpEpoch(producer, commit);
    }

    /** Handles WriteTxnMarkers for an abort. Unlike in Kafka, the transaction is aborted in all its partitions. */
    public CompletableFuture<Void> abort(long producerId, short epoch, PartitionId partition) {
        return coordinator.abort(producerId, epoch, partition);
    }

    /**
     * Returns the coordinator's epoch. Throws if this node is not the coordinator, or if the transactional id is empty.
     */
    private long requireCoordinator(TransactionalProducer producer) {
        requireId(producer);
        return coordinatorEpoch.getAsLong();
    }

    private static void requireId(TransactionalProducer producer) {
        if (producer.transactionalId().isEmpty()) {
            throw RequestException.invalid("the transactional id is empty");
        }
    }
}
