package io.raftlog.broker.listener.grpc;

import io.grpc.stub.StreamObserver;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.transaction.MemberOfGroup;
import io.raftlog.broker.transaction.TransactionRequestHandler;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.AbortTransactionRequest;
import io.raftlog.protocol.v1.AbortTransactionResponse;
import io.raftlog.protocol.v1.BeginTransactionRequest;
import io.raftlog.protocol.v1.BeginTransactionResponse;
import io.raftlog.protocol.v1.ListTransactionsRequest;
import io.raftlog.protocol.v1.ListTransactionsResponse;
import io.raftlog.protocol.v1.ListedTransaction;
import io.raftlog.protocol.v1.TransactionsGrpc;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Transactions.
 *
 * <p>Thread-safe.
 */
final class TransactionService extends TransactionsGrpc.TransactionsImplBase {
    private final TransactionRequestHandler handler;
    private final Supplier<MetadataImage> topics;
    private final InstantSource clock;

    TransactionService(TransactionRequestHandler handler, Supplier<MetadataImage> topics, InstantSource clock) {
        this.handler = handler;
        this.topics = topics;
        this.clock = clock;
    }

    @Override
    public void beginTransaction(BeginTransactionRequest request, StreamObserver<BeginTransactionResponse> out) {
        Calls.answer(
                "beginTransaction",
                out,
                () -> handler.begin(
                        new MemberOfGroup(request.getGroupId(), GroupWire.memberId(request.getMemberId())),
                        request.getPartitionsList().stream()
                                .map(CommonWire::partitionId)
                                .collect(Collectors.toSet()),
                        Duration.ofMillis(request.getTimeoutMs())),
                producer -> BeginTransactionResponse.newBuilder()
                        .setTransaction(transaction(producer))
                        .build(),
                error -> BeginTransactionResponse.newBuilder().setError(error).build());
    }

    @Override
    public void listTransactions(ListTransactionsRequest request, StreamObserver<ListTransactionsResponse> out) {
        Calls.answer(
                "listTransactions",
                out,
                () -> CompletableFuture.completedFuture(Answer.of(handler.unfinished())),
                all -> ListTransactionsResponse.newBuilder()
                        .addAllTransactions(all.stream().map(this::listed).toList())
                        .build(),
                error -> ListTransactionsResponse.newBuilder().setError(error).build());
    }

    @Override
    public void abortTransaction(AbortTransactionRequest request, StreamObserver<AbortTransactionResponse> out) {
        Calls.answer(
                "abortTransaction",
                out,
                () -> switch (request.getWhichCase()) {
                    case TRANSACTION -> handler.abort(producer(request.getTransaction()));
                    case TRANSACTIONAL_ID -> handler.abort(request.getTransactionalId());
                    case WHICH_NOT_SET ->
                        throw new InvalidRequestException("transaction or transactional_id is missing");
                },
                aborted -> AbortTransactionResponse.getDefaultInstance(),
                error -> AbortTransactionResponse.newBuilder().setError(error).build());
    }

    private ListedTransaction listed(Transaction transaction) {
        ListedTransaction.Builder wire = ListedTransaction.newBuilder()
                .setTransaction(transaction(
                        new TransactionalProducer(transaction.id(), transaction.producerId(), transaction.epoch())))
                .setState(
                        switch (transaction.phase()) {
                            case ONGOING -> ListedTransaction.State.OPEN;
                            case PREPARE_COMMIT -> ListedTransaction.State.COMMITTING;
                            case PREPARE_ABORT -> ListedTransaction.State.ABORTING;
                            case EMPTY, COMPLETE_COMMIT, COMPLETE_ABORT -> ListedTransaction.State.STATE_UNSPECIFIED;
                        })
                .setAgeMs(Math.max(0, clock.millis() - transaction.startedAtMs()))
                .setTimeoutMs(transaction.timeoutMs())
                .addAllPartitions(GroupWire.byTopic(transaction.partitions(), topics.get()));
        MemberOfGroup.of(transaction.id())
                .ifPresent(member -> wire.setGroupId(member.groupId()).setMemberId(ByteStrings.of(member.memberId())));
        return wire.build();
    }

    private static io.raftlog.protocol.v1.Transaction transaction(TransactionalProducer producer) {
        return io.raftlog.protocol.v1.Transaction.newBuilder()
                .setTransactionalId(producer.transactionalId())
                .setProducerId(producer.id())
                .setProducerEpoch(producer.epoch())
                .build();
    }

    /** Throws {@link InvalidRequestException} if there is no such epoch. */
    static TransactionalProducer producer(io.raftlog.protocol.v1.Transaction wire) {
        if (wire.getProducerEpoch() < 0 || wire.getProducerEpoch() > Short.MAX_VALUE) {
            throw new InvalidRequestException("producer_epoch " + wire.getProducerEpoch() + " is not in 0..32767");
        }
        return new TransactionalProducer(
                wire.getTransactionalId(), wire.getProducerId(), (short) wire.getProducerEpoch());
    }
}
