package io.raftlog.broker.transaction;

import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.metadata.RecoveryRules;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.partition.LatestTransaction;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionCheckpoint;
import io.raftlog.partition.TransactionEnd;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;

/**
 * Ends the transactions that a recovery from a lost majority has left open in a partition, because their marker or their
 * state in the metadata is lost. They would hold back the last stable offset for ever.
 *
 * <p>Only transactions from before a recovery are considered. For a later one, this node's copy of the metadata may
 * merely lag behind the partition.
 *
 * <p>Thread-safe.
 *
 * @param images must include every change that was committed before this node started
 */
public record OrphanedTransactions(LatestMetadata images, LocalPartitions partitions, InstantSource clock) {

    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /** Appends the missing markers in the partitions that this node leads. A failed append is repeated next time. */
    public void end() {
        long firstNewProducer = RecoveryRules.firstProducerIdSinceRecovery(images.latest());
        for (LocalPartition partition : partitions.all()) {
            int epoch = partition.leadingEpoch();
            boolean anyOpen = epoch != 0
                    && partition
                            .status()
                            .filter(status -> partition.lastStableOffset() < status.highWatermark())
                            .isPresent();
            if (!anyOpen) {
                continue;
            }
            for (PartitionCheckpoint.Producer producer : partition.producers()) {
                LatestTransaction open = producer.transaction();
                if (open != null
                        && open.open()
                        && (producer.id() < firstNewProducer
                                || epoch - partition.epochAt(open.firstOffset(), epoch) > RecoveryPlan.TERM_GAP)) {
                    endIfOrphaned(partition, producer, open.number());
                }
            }
        }
    }

    private void endIfOrphaned(LocalPartition partition, PartitionCheckpoint.Producer producer, long number) {
        Optional<Transaction> known =
                images.transactions().ofProducer(producer.id()).filter(transaction -> transaction.number() == number);
        if (known.filter(it -> it.phase().unfinished() && it.partitions().contains(partition.id()))
                .isEmpty()) {
            // The metadata keeps only the outcome of a producer's latest transaction. Any other one is aborted.
            boolean committed = known.filter(
                            it -> it.phase() == Phase.PREPARE_COMMIT || it.phase() == Phase.COMPLETE_COMMIT)
                    .isPresent();
            partition.end(new TransactionEnd(producer.id(), producer.epoch(), number, committed, clock.millis()));
        }
    }
}
