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
 * Writes the markers of decided transactions to the partitions that this node leads, and reports them to the metadata
 * group. It works from this node's replica of the transactions, so no request is needed, and a new leader finds what
 * its predecessor left undone.
 *
 * <p>Thread-safe.
 */
public final class TransactionMarkers {
    /** The delay between passes while a transaction lacks markers. */
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(1);

    /** The group coordinator's part in a transaction. */
    @FunctionalInterface
    public interface TransactionalOffsets {
        /** Commits or aborts the offsets of a producer's transaction. Fails unless this node is the coordinator. */
        CompletableFuture<Void> end(long producerId, short producerEpoch, boolean committed);
    }

    /** @param partition empty for the offsets that were committed in the transaction */
    private record Marker(String id, long number, Optional<PartitionId> partition) {}

    private final LatestMetadata images;
    private final LocalPartitions partitions;
    private final TransactionalOffsets offsets;
    private final TransactionCommands commands;
    private final InstantSource clock;
    /** The markers that are being written or reported. */
    private final Set<Marker> inFlight = ConcurrentHashMap.newKeySet();

    public TransactionMarkers(
            LatestMetadata images,
            LocalPartitions partitions,
            TransactionalOffsets offsets,
            TransactionCommands commands,
            InstantSource clock) {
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
                        clock.millis()))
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
            // The transaction has ended since this pass began, and the producer may have begun the next one.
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
     * If the report is lost, the next pass finds the transaction unchanged, writes no second marker, and reports again.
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
