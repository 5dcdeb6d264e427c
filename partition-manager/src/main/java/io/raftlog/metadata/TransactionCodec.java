package io.raftlog.metadata;

import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.TransactionCommand;
import io.raftlog.metadata.transaction.TransactionCommand.Begin;
import io.raftlog.metadata.transaction.TransactionCommand.Decide;
import io.raftlog.metadata.transaction.TransactionCommand.End;
import io.raftlog.metadata.transaction.TransactionCommand.Enlist;
import io.raftlog.metadata.transaction.TransactionCommand.Finished;
import io.raftlog.metadata.transaction.TransactionCommand.Forget;
import io.raftlog.metadata.transaction.TransactionCommand.TimeOut;
import io.raftlog.metadata.v1.BeginTransactions;
import io.raftlog.metadata.v1.DecideTransaction;
import io.raftlog.metadata.v1.EndTransaction;
import io.raftlog.metadata.v1.EnlistPartitions;
import io.raftlog.metadata.v1.ForgetTransactionalIds;
import io.raftlog.metadata.v1.Partition;
import io.raftlog.metadata.v1.SnapshotTransaction;
import io.raftlog.metadata.v1.TimeOutTransaction;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.metadata.v1.TransactionFinished;
import io.raftlog.model.PartitionId;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Encodes commands to the coordinator of transactions, and its state; see {@code transaction.proto}. */
final class TransactionCodec {
    /** By their number in a snapshot. New ones come last. */
    private static final List<Transaction.Phase> PHASES = List.of(
            Transaction.Phase.EMPTY,
            Transaction.Phase.ONGOING,
            Transaction.Phase.PREPARE_COMMIT,
            Transaction.Phase.PREPARE_ABORT,
            Transaction.Phase.COMPLETE_COMMIT,
            Transaction.Phase.COMPLETE_ABORT);

    private TransactionCodec() {}

    static TransactionChange encode(TransactionCommand command) {
        TransactionChange.Builder change = TransactionChange.newBuilder();
        if (command instanceof Begin begin) {
            change.setId(begin.id())
                    .setBegin(BeginTransactions.newBuilder()
                            .setTimeoutMs(begin.timeoutMs())
                            .setNewProducerId(begin.newProducerId())
                            .setProducerId(begin.producerId())
                            .setEpoch(begin.epoch())
                            .setNowMs(begin.nowMs()));
        } else if (command instanceof Enlist enlist) {
            change.setId(enlist.id())
                    .setEnlist(EnlistPartitions.newBuilder()
                            .setProducerId(enlist.producerId())
                            .setEpoch(enlist.epoch())
                            .addAllPartitions(encode(enlist.partitions()))
                            .setOffsets(enlist.offsets())
                            .setNowMs(enlist.nowMs()));
        } else if (command instanceof Decide decide) {
            change.setId(decide.id())
                    .setDecide(DecideTransaction.newBuilder()
                            .setProducerId(decide.producerId())
                            .setEpoch(decide.epoch())
                            .setCommit(decide.commit())
                            .setNowMs(decide.nowMs()));
        } else if (command instanceof End end) {
            change.setId(end.id())
                    .setEnd(EndTransaction.newBuilder()
                            .setProducerId(end.producerId())
                            .setEpoch(end.epoch())
                            .setCommit(end.commit())
                            .setNewProducerId(end.newProducerId())
                            .setNowMs(end.nowMs()));
        } else if (command instanceof Finished finished) {
            change.setId(finished.id())
                    .setFinished(TransactionFinished.newBuilder()
                            .setNumber(finished.number())
                            .addAllPartitions(encode(finished.partitions()))
                            .setOffsets(finished.offsets()));
        } else if (command instanceof TimeOut timeOut) {
            change.setId(timeOut.id())
                    .setTimeOut(TimeOutTransaction.newBuilder()
                            .setNumber(timeOut.number())
                            .setNowMs(timeOut.nowMs()));
        } else if (command instanceof Forget forget) {
            change.setForget(ForgetTransactionalIds.newBuilder()
                    .addAllProducerIds(forget.producerIds())
                    .setUnusedSinceMs(forget.unusedSinceMs()));
        } else {
            throw new AssertionError(command);
        }
        return change.build();
    }

    static TransactionCommand decode(TransactionChange change) {
        String id = change.getId();
        return switch (change.getChangeCase()) {
            case BEGIN -> {
                BeginTransactions begin = change.getBegin();
                yield new Begin(
                        id,
                        begin.getTimeoutMs(),
                        begin.getNewProducerId(),
                        begin.getProducerId(),
                        (short) begin.getEpoch(),
                        begin.getNowMs());
            }
            case ENLIST -> {
                EnlistPartitions enlist = change.getEnlist();
                yield new Enlist(
                        id,
                        enlist.getProducerId(),
                        (short) enlist.getEpoch(),
                        decode(enlist.getPartitionsList()),
                        enlist.getOffsets(),
                        enlist.getNowMs());
            }
            case DECIDE -> {
                DecideTransaction decide = change.getDecide();
                yield new Decide(
                        id, decide.getProducerId(), (short) decide.getEpoch(), decide.getCommit(), decide.getNowMs());
            }
            case END -> {
                EndTransaction end = change.getEnd();
                yield new End(
                        id,
                        end.getProducerId(),
                        (short) end.getEpoch(),
                        end.getCommit(),
                        end.getNewProducerId(),
                        end.getNowMs());
            }
            case FINISHED -> {
                TransactionFinished finished = change.getFinished();
                yield new Finished(
                        id, finished.getNumber(), decode(finished.getPartitionsList()), finished.getOffsets());
            }
            case TIME_OUT ->
                new TimeOut(
                        id, change.getTimeOut().getNumber(), change.getTimeOut().getNowMs());
            case FORGET ->
                new Forget(
                        change.getForget().getProducerIdsList(),
                        change.getForget().getUnusedSinceMs());
            case CHANGE_NOT_SET ->
                throw new IllegalStateException("a change of transactions of an unknown kind: upgrade this node");
        };
    }

    static SnapshotTransaction encode(Transaction transaction) {
        return SnapshotTransaction.newBuilder()
                .setId(transaction.id())
                .setProducerId(transaction.producerId())
                .setEpoch(transaction.epoch())
                .setPreviousEpoch(transaction.previousEpoch())
                .setPreviousProducerId(transaction.previousProducerId())
                .setTimeoutMs(transaction.timeoutMs())
                .setPhase(PHASES.indexOf(transaction.phase()))
                .setNumber(transaction.number())
                .addAllPartitions(encode(transaction.partitions()))
                .setOffsets(transaction.offsets())
                .setStartedAtMs(transaction.startedAtMs())
                .setChangedAtMs(transaction.changedAtMs())
                .build();
    }

    static Transaction decode(SnapshotTransaction transaction) {
        if (transaction.getPhase() < 0 || transaction.getPhase() >= PHASES.size()) {
            throw new IllegalArgumentException("a transaction in phase " + transaction.getPhase());
        }
        return new Transaction(
                transaction.getId(),
                transaction.getProducerId(),
                (short) transaction.getEpoch(),
                (short) transaction.getPreviousEpoch(),
                transaction.getPreviousProducerId(),
                transaction.getTimeoutMs(),
                PHASES.get(transaction.getPhase()),
                transaction.getNumber(),
                decode(transaction.getPartitionsList()),
                transaction.getOffsets(),
                transaction.getStartedAtMs(),
                transaction.getChangedAtMs());
    }

    private static List<Partition> encode(Collection<PartitionId> partitions) {
        // In one order on all nodes: their snapshots are compared.
        return partitions.stream()
                .sorted(Comparator.comparing(PartitionId::asUuid))
                .map(MembershipCodec::encode)
                .toList();
    }

    private static Set<PartitionId> decode(List<Partition> partitions) {
        return partitions.stream().map(MembershipCodec::decode).collect(Collectors.toSet());
    }
}
