package io.raftlog.metadata.transaction;

import io.raftlog.metadata.v1.BeginTransactions;
import io.raftlog.metadata.v1.DecideTransaction;
import io.raftlog.metadata.v1.EndTransaction;
import io.raftlog.metadata.v1.EnlistPartitions;
import io.raftlog.metadata.v1.ForgetTransactionalIds;
import io.raftlog.metadata.v1.TimeOutTransaction;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.metadata.v1.TransactionFinished;
import io.raftlog.model.PartitionId;
import java.util.List;
import java.util.Set;

/**
 * Factory methods for the commands of the transaction coordinator. The commands are documented in
 * {@code transaction.proto}.
 */
public final class TransactionChanges {
    private TransactionChanges() {}

    public static TransactionChange begin(
            String id, int timeoutMs, long newProducerId, long producerId, short epoch, long nowMs) {
        return change(id)
                .setBegin(BeginTransactions.newBuilder()
                        .setTimeoutMs(timeoutMs)
                        .setNewProducerId(newProducerId)
                        .setProducerId(producerId)
                        .setEpoch(epoch)
                        .setNowMs(nowMs))
                .build();
    }

    /** Returns a copy of a {@link #begin} command whose transactional id counts for an owner. */
    public static TransactionChange ownedBy(String owner, TransactionChange begin) {
        return begin.toBuilder()
                .setBegin(begin.getBegin().toBuilder().setOwner(owner))
                .build();
    }

    public static TransactionChange enlist(
            String id, long producerId, short epoch, Set<PartitionId> partitions, boolean offsets, long nowMs) {
        return change(id)
                .setEnlist(EnlistPartitions.newBuilder()
                        .setProducerId(producerId)
                        .setEpoch(epoch)
                        .addAllPartitions(PartitionIds.toProto(partitions))
                        .setOffsets(offsets)
                        .setNowMs(nowMs))
                .build();
    }

    public static TransactionChange decide(String id, long producerId, short epoch, boolean commit, long nowMs) {
        return change(id)
                .setDecide(DecideTransaction.newBuilder()
                        .setProducerId(producerId)
                        .setEpoch(epoch)
                        .setCommit(commit)
                        .setNowMs(nowMs))
                .build();
    }

    public static TransactionChange end(
            String id, long producerId, short epoch, boolean commit, long newProducerId, long nowMs) {
        return change(id)
                .setEnd(EndTransaction.newBuilder()
                        .setProducerId(producerId)
                        .setEpoch(epoch)
                        .setCommit(commit)
                        .setNewProducerId(newProducerId)
                        .setNowMs(nowMs))
                .build();
    }

    public static TransactionChange finished(String id, long number, Set<PartitionId> partitions, boolean offsets) {
        return change(id)
                .setFinished(TransactionFinished.newBuilder()
                        .setNumber(number)
                        .addAllPartitions(PartitionIds.toProto(partitions))
                        .setOffsets(offsets))
                .build();
    }

    public static TransactionChange timeOut(String id, long number, long nowMs) {
        return change(id)
                .setTimeOut(TimeOutTransaction.newBuilder().setNumber(number).setNowMs(nowMs))
                .build();
    }

    public static TransactionChange forget(List<Long> producerIds, long unusedSinceMs) {
        return TransactionChange.newBuilder()
                .setForget(ForgetTransactionalIds.newBuilder()
                        .addAllProducerIds(producerIds)
                        .setUnusedSinceMs(unusedSinceMs))
                .build();
    }

    private static TransactionChange.Builder change(String id) {
        return TransactionChange.newBuilder().setId(id);
    }
}
