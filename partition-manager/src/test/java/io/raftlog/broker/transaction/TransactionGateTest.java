package io.raftlog.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.metadata.MemoryGroupLog;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.transaction.TransactionReply.Begun;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class TransactionGateTest {
    private final MemoryGroupLog log = new MemoryGroupLog();
    private final PartitionId partition = log.createTopic("payments", 2);
    /** The timeout actions, in the order in which they were scheduled. */
    private final List<Runnable> timeouts = new ArrayList<>();

    private final TransactionGate gate = new TransactionGate(
            log.images,
            new TransactionCommands(new Group()),
            (delay, action) -> {
                timeouts.add(action);
                return () -> {};
            },
            Runnable::run,
            () -> Instant.EPOCH);
    private final Begun producer = begin();
    private boolean replicaLags;

    private final class Group implements MetadataGroup {
        @Override
        public CompletableFuture<MetadataReply> propose(Command command) {
            return CompletableFuture.completedFuture(
                    command.hasChangeTransactions()
                            ? new MetadataReply.Transactions(command.getChangeTransactions().getChangesList().stream()
                                    .map(change -> replicaLags ? new TransactionReply.Done() : log.apply(change))
                                    .toList())
                            : new MetadataReply.Done(0));
        }

        @Override
        public int leaderId() {
            return 1;
        }
    }

    @Test
    void batchesThatWaitForTheReplicaKeepTheirOrder() {
        List<Integer> admitted = write(producer.epoch(), 4);
        assertThat(admitted).isEmpty();

        enlist(partition);

        assertThat(admitted).containsExactly(0, 1, 2, 3);
    }

    @Test
    void largeBatchesOfUnknownProducersAreShedAndLaterBatchesAreNot() {
        var small = gate.number("", -2, (short) 0, partition, 100);
        var large = gate.number("", -2, (short) 0, partition, (int) TransactionGate.MAX_WAITING_BYTES);
        Runnable shed = timeouts.get(timeouts.size() - 1);
        List<Integer> admitted = write(producer.epoch(), 2);

        shed.run();
        enlist(partition);

        assertThat(List.of(small, large))
                .allMatch(CompletableFuture::isDone)
                .extracting(refused -> MemoryNode.failure(refused).code())
                .containsOnly(ErrorCode.BUSY);
        assertThat(admitted).containsExactly(0, 1);
    }

    @Test
    void theNumberOfWaitingBatchesIsBoundedAndUnknownProducersLeaveRoomForKnownOnes() {
        // These producer ids have the same hash code.
        var flood = LongStream.rangeClosed(1, 2 * TransactionGate.MAX_WAITING_BATCHES)
                .mapToObj(half -> gate.number("", half << 32 | half, (short) 0, partition, 61))
                .toList();

        assertThat(flood).filteredOn(batch -> !batch.isDone()).hasSize(TransactionGate.MAX_WAITING_BATCHES / 2);
        List<Integer> admitted = write(producer.epoch(), 1);
        enlist(partition);
        assertThat(admitted).containsExactly(0);

        List.copyOf(timeouts).forEach(Runnable::run);
        assertThat(gate.number("", -2, (short) 0, partition, 61)).isNotDone();
    }

    @Test
    void onlyARequestThatNamesTheTransactionalIdWritesIntoItsTransaction() {
        var early = gate.number("other", producer.producerId(), producer.epoch(), partition, 100);
        List<Integer> owners = write(producer.epoch(), 1);

        enlist(partition);
        var anonymous = gate.number("", producer.producerId(), producer.epoch(), partition, 100);

        assertThat(List.of(early, anonymous))
                .extracting(refused -> MemoryNode.failure(refused).code())
                .containsOnly(ErrorCode.WRONG_TRANSACTIONAL_ID);
        assertThat(owners).containsExactly(0);
    }

    @Test
    void aLateBatchDoesNotBlockOtherBatchesOfItsProducer() {
        write(producer.epoch(), 1);
        PartitionId other = new PartitionId(partition.topicId(), 1);
        enlist(other);

        assertThat(gate.number("tx", producer.producerId(), producer.epoch(), other, 100))
                .isCompleted();

        Begun successor = next();
        assertThat(MemoryNode.failure(gate.number("tx", producer.producerId(), producer.epoch(), partition, 100))
                        .code())
                .isEqualTo(ErrorCode.STALE_PRODUCER_EPOCH);
        assertThat(successor.epoch()).isGreaterThan(producer.epoch());
    }

    /** A client may write as soon as its commit is acknowledged, while the markers are still being written. */
    @Test
    void theNextTransactionBeginsWhenTheOneBeforeHasEnded() {
        enlist(partition);
        Begun next = next();
        List<Integer> admitted = write(next.epoch(), 3);

        gate.enlist("tx", next.producerId(), next.epoch(), Set.of(partition));
        assertThat(admitted).isEmpty();

        log.apply(TransactionChanges.finished("tx", 1, Set.of(partition), false));
        assertThat(admitted).containsExactly(0, 1, 2);
    }

    /**
     * In version 1 of the transaction protocol, a producer keeps its epoch and may add partitions while the markers are
     * still being written. Some of these producers do not retry, so the request must wait.
     */
    @Test
    void partitionsAreAddedWhenTheTransactionBeforeHasEnded() {
        enlist(partition);
        log.apply(TransactionChanges.decide("tx", producer.producerId(), producer.epoch(), true, 0));

        var added = gate.enlist(
                TransactionChanges.enlist("tx", producer.producerId(), producer.epoch(), Set.of(partition), false, 0),
                1);
        assertThat(added).isNotDone();

        log.apply(TransactionChanges.finished("tx", 1, Set.of(partition), false));
        assertThat(added).isCompletedWithValue(new TransactionReply.Done());
    }

    /**
     * A marker cannot be written while its partition has no leader. The resulting delay must not be fatal for the
     * producer.
     */
    @Test
    void aBatchThatTimesOutBehindThePreviousTransactionIsRetriable() {
        enlist(partition);
        Begun next = next();
        var number = gate.number("tx", next.producerId(), next.epoch(), partition, 100);
        gate.enlist("tx", next.producerId(), next.epoch(), Set.of(partition));

        timeouts.get(0).run();

        assertThat(MemoryNode.failure(number).code()).isEqualTo(ErrorCode.TRANSACTION_ENDING);
    }

    /** The metadata group has added the partition, but this node has not applied that yet. */
    @Test
    void aBatchThatTimesOutOnALaggingReplicaIsRetriable() {
        replicaLags = true;
        var number = gate.number("tx", producer.producerId(), producer.epoch(), partition, 100);
        gate.enlist("tx", producer.producerId(), producer.epoch(), Set.of(partition));

        timeouts.get(0).run();

        assertThat(MemoryNode.failure(number).code().retriable()).isTrue();
    }

    @Test
    void aBatchIsRefusedOnlyByAReplicaThatHasCaughtUp() {
        PartitionId added = new PartitionId(partition.topicId(), 1);
        var caughtUp = new CompletableFuture<Void>();
        var late = gate.number("tx", producer.producerId(), producer.epoch(), partition, 100);
        var valid = gate.number("tx", producer.producerId(), producer.epoch(), added, 100);
        gate.verify("tx", producer.producerId(), producer.epoch(), Set.of(partition, added), () -> caughtUp);
        timeouts.get(timeouts.size() - 1).run();
        assertThat(late).isNotDone();

        enlist(added);
        caughtUp.complete(null);

        assertThat(valid).isCompletedWithValue(1L);
        assertThat(MemoryNode.failure(late).code()).isEqualTo(ErrorCode.INVALID_TRANSACTION_STATE);
    }

    @Test
    void allWaitingBatchesFailIfTheirPartitionCannotBeAdded() {
        PartitionId missing = new PartitionId(partition.topicId(), 7);
        var first = gate.number("tx", producer.producerId(), producer.epoch(), missing, 100);
        var second = gate.number("tx", producer.producerId(), producer.epoch(), missing, 100);

        gate.enlist("tx", producer.producerId(), producer.epoch(), Set.of(missing));

        for (CompletableFuture<Long> number : List.of(first, second)) {
            assertThat(MemoryNode.failure(number).code()).isEqualTo(ErrorCode.UNKNOWN_PARTITION);
        }
    }

    @Test
    void anAdminAbortSucceedsIfItPrecedesTheCommit() {
        assertThat(abort(this::fence)).isCompletedWithValue(Optional.empty());
    }

    @Test
    void anAdminAbortIsRefusedIfTheCommitPrecedesIt() {
        var refusal = abort(() -> {
            next();
            fence();
        });

        assertThat(refusal).isCompletedWithValue(Optional.of(ErrorCode.INVALID_TRANSACTION_STATE));
    }

    @Test
    void anUnappliedAdminAbortHasAnUnknownOutcome() {
        var refusal = abort(() -> {});
        timeouts.get(0).run();

        assertThat(refusal).isCompletedWithValue(Optional.of(ErrorCode.TIMED_OUT));
    }

    private CompletableFuture<Optional<ErrorCode>> abort(Runnable applied) {
        enlist(partition);
        return gate.abort(log.images.transactions().find("tx").orElseThrow(), applied)
                .thenApply(refusal -> refusal.map(Refusal::code));
    }

    private void fence() {
        log.apply(TransactionChanges.begin("tx", 1_000, 8, -1, (short) -1, 0));
    }

    private List<Integer> write(short epoch, int batches) {
        List<Integer> admitted = new ArrayList<>();
        for (int i = 0; i < batches; i++) {
            int batch = i;
            gate.number("tx", producer.producerId(), epoch, partition, 100).thenAccept(number -> admitted.add(batch));
        }
        return admitted;
    }

    private Begun begin() {
        return (Begun) log.apply(TransactionChanges.begin("tx", 1_000, 7, -1, (short) -1, 0));
    }

    private void enlist(PartitionId written) {
        log.apply(TransactionChanges.enlist("tx", producer.producerId(), producer.epoch(), Set.of(written), false, 0));
    }

    private Begun next() {
        return (Begun) log.apply(TransactionChanges.end("tx", producer.producerId(), producer.epoch(), true, -1, 0));
    }
}
