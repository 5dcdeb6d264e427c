package io.raftlog.broker.transaction;

import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.TransactionEnd;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Writes the markers of committed and aborted transactions to the partitions that this node leads, and reports them to
 * the metadata group. The work is derived from this node's replica of the transaction state, so there is no
 * WriteTxnMarkers request, and a new partition leader writes any markers that are still missing.
 *
 * <p>Thread-safe.
 */
public final class TransactionMarkers {
    /** The delay between calls of {@link #pass} while a transaction still lacks markers. */
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(1);

    /** Commits or aborts the consumer offsets of a transaction. The group coordinator implements this interface. */
    @FunctionalInterface
    public interface TransactionalOffsets {
        /** Commits or aborts the offsets of a producer's transaction. Fails unless this node is the coordinator. */
        CompletableFuture<Void> end(long producerId, short producerEpoch, boolean committed);
    }

    /**
     * @param partition the partition that gets the marker; empty for the marker of the transaction's consumer offsets
     */
    private record Marker(String id, long number, Optional<PartitionId> partition) {}

    private final LatestMetadata images;
    private final LocalPartitions partitions;
    private final OrphanedTransactions orphans;
    private final TransactionalOffsets offsets;
    private final TransactionCommands commands;
    private final InstantSource clock;
    /** The markers that are being written or reported. */
    private final Set<Marker> inFlight = ConcurrentHashMap.newKeySet();

    public TransactionMarkers(
            LatestMetadata images,
            LocalPartitions partitions,
            OrphanedTransactions orphans,
            TransactionalOffsets offsets,
            TransactionCommands commands,
            InstantSource clock) {
        this.orphans = orphans;
        this.offsets = offsets;
        this.images = images;
        this.partitions = partitions;
        this.commands = commands;
        this.clock = clock;
    }

    /** Writes the missing markers, and returns the delay until the next pass. */
    public Duration pass() {
        boolean pending = false;
        for (Transaction transaction : images.transactions().ending()) {
            for (PartitionId id : transaction.partitions()) {
                pending = true;
                partitions
                        .find(id)
                        .filter(partition -> partition.leadingEpoch() != 0)
                        .filter(partition -> !orphans.isOpen(partition, transaction.producerId()))
                        .ifPresent(partition -> end(partition, transaction));
            }
            if (transaction.offsets()) {
                pending = true;
                endOffsets(transaction);
            }
        }
        return pending ? RETRY_INTERVAL : IDLE_INTERVAL;
    }

    private void end(LocalPartition partition, Transaction transaction) {
        Marker marker = new Marker(transaction.id(), transaction.number(), Optional.of(partition.id()));
        if (!inFlight.add(marker)) {
            return;
        }
        partition
                .end(new TransactionEnd(
                        transaction.producerId(),
                        transaction.epoch(),
                        transaction.number(),
                        transaction.phase() == Phase.PREPARE_COMMIT,
                        clock.millis(),
                        transaction.owner()))
                .whenComplete((result, failure) -> {
                    if (result instanceof AppendResult.Appended) {
                        report(marker);
                    } else {
                        inFlight.remove(marker);
                    }
                });
    }

    private void endOffsets(Transaction transaction) {
        Marker marker = new Marker(transaction.id(), transaction.number(), Optional.empty());
        if (!inFlight.add(marker)) {
            return;
        }
        if (!images.transactions()
                .find(transaction.id())
                .filter(transaction::equals)
                .isPresent()) {
            // The transaction has ended since this pass began, and the producer may have begun the next one. Skip the
            // marker, or it could end that next transaction.
            inFlight.remove(marker);
            return;
        }
        offsets.end(transaction.producerId(), transaction.epoch(), transaction.phase() == Phase.PREPARE_COMMIT)
                .whenComplete((done, failure) -> {
                    if (failure == null) {
                        report(marker);
                    } else {
                        inFlight.remove(marker);
                    }
                });
    }

    /**
     * Reports a written marker to the metadata group. If the report is lost, the next pass repeats the report without
     * writing a second marker.
     */
    private void report(Marker marker) {
        commands.send(TransactionChanges.finished(
                        marker.id(),
                        marker.number(),
                        marker.partition().stream().collect(Collectors.toSet()),
                        marker.partition().isEmpty()))
                .whenComplete((reply, failure) -> inFlight.remove(marker));
    }
}
