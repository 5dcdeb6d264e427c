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
 * Writes the markers of decided transactions to the partitions that this node leads, and reports them. It goes by this
 * node's copy of the transactions, so nothing has to be sent to it: whatever a leader before it left undone is still
 * there.
 *
 * <p>Thread-safe.
 */
public final class TransactionMarkers {
    /** How soon it looks again at transactions with markers that it cannot write at the moment. */
    private static final Duration WHILE_ENDING = Duration.ofMillis(200);

    private static final Duration IDLE = Duration.ofSeconds(1);

    /** The coordinator of consumer groups, as far as transactions are concerned. */
    @FunctionalInterface
    public interface OffsetsInTransactions {
        /** Settles the offsets that a producer committed in a transaction. Fails where the coordinator is not. */
        CompletableFuture<Void> end(long producerId, short producerEpoch, boolean committed);
    }

    /** @param partition empty for the offsets that were committed in the transaction */
    private record Marker(String id, long number, Optional<PartitionId> partition) {}

    private final LatestMetadata images;
    private final LocalPartitions partitions;
    private final OffsetsInTransactions offsets;
    private final TransactionCommands commands;
    private final InstantSource clock;
    /** Being written or reported. */
    private final Set<Marker> inFlight = ConcurrentHashMap.newKeySet();

    public TransactionMarkers(
            LatestMetadata images,
            LocalPartitions partitions,
            OffsetsInTransactions offsets,
            TransactionCommands commands,
            InstantSource clock) {
        this.offsets = offsets;
        this.images = images;
        this.partitions = partitions;
        this.commands = commands;
        this.clock = clock;
    }

    /** @return the delay until the next look, unless a transaction changes earlier */
    public Duration pass() {
        boolean left = false;
        for (Transaction transaction : images.transactions().ending()) {
            for (PartitionId id : transaction.partitions()) {
                left = true;
                partitions
                        .find(id)
                        .filter(partition -> partition.leadingEpoch() != 0)
                        .ifPresent(partition -> end(partition, transaction));
            }
            if (transaction.offsets()) {
                left = true;
                endOffsets(transaction);
            }
        }
        return left ? WHILE_ENDING : IDLE;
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
            // It was settled since this pass began, and the producer may have begun the next one.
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

    /** If the report is lost, the next pass finds the transaction as it was, ends nothing, and reports again. */
    private void report(Marker marker) {
        commands.send(TransactionChanges.finished(
                        marker.id(),
                        marker.number(),
                        marker.partition().stream().collect(Collectors.toSet()),
                        marker.partition().isEmpty()))
                .whenComplete((reply, failure) -> inFlight.remove(marker));
    }
}
