package io.raftlog.broker.transaction;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.budget.UserShare;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.metadata.RecoveryRules;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Outcome;
import io.raftlog.partition.ActiveProducer;
import io.raftlog.partition.LatestTransaction;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.ProducerIdTag;
import io.raftlog.partition.TransactionEnd;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Severity;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the transactions that were open in a partition before a recovery from a lost majority. Their markers or their
 * state in the metadata may be lost, so they could hold back the last stable offset for ever. A transaction whose
 * outcome is unknown is aborted and reported.
 *
 * <p>Transactions that began after the recovery are left alone. This node's copy of the metadata may lag behind the
 * partition, so they could be mistaken for orphans.
 *
 * <p>Thread-safe.
 */
public final class OrphanedTransactions {

    private static final Logger LOG = LoggerFactory.getLogger(OrphanedTransactions.class);

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration NOTICE_DURATION = Duration.ofHours(24);

    /**
     * Limits the notices in the node's status, to keep it small. The node's log still lists every transaction whose
     * outcome is lost.
     */
    private static final int MAX_NOTICES = 100;

    private final LatestMetadata images;
    private final LocalPartitions partitions;
    private final BooleanSupplier recovered;
    private final InstantSource clock;

    /**
     * The transactions that were aborted because their outcome is unknown. Maps the text that reports a transaction in
     * the node's status to the time of the abort.
     */
    private final Map<String, Instant> aborted = new ConcurrentHashMap<>();

    private record Orphan(LocalPartition partition, ActiveProducer producer, LatestTransaction open) {}

    /** @param recovered whether the cluster was ever recovered from a lost majority */
    public OrphanedTransactions(
            LatestMetadata images, LocalPartitions partitions, BooleanSupplier recovered, InstantSource clock) {
        this.images = images;
        this.partitions = partitions;
        this.recovered = recovered;
        this.clock = clock;
    }

    /**
     * Appends the missing markers in the partitions that this node leads. Returns the delay before the next run, which
     * retries any append that failed. This node's copy of the metadata must include every change that was committed
     * before this node started.
     */
    public Duration run() {
        Instant now = clock.instant();
        aborted.values().removeIf(at -> at.plus(NOTICE_DURATION).isBefore(now));
        for (Orphan orphan : all()) {
            Outcome outcome = outcomeOf(orphan);
            if (outcome == Outcome.UNKNOWN && aborted.putIfAbsent(describe(orphan), now) == null) {
                LOG.warn("{} {}", ErrorCode.TRANSACTION_OUTCOME_LOST.label(), describe(orphan));
            }
            if (outcome != Outcome.UNDECIDED) {
                orphan.partition()
                        .end(new TransactionEnd(
                                orphan.producer().id(),
                                orphan.producer().epoch(),
                                orphan.open().number(),
                                outcome == Outcome.COMMITTED,
                                now.toEpochMilli(),
                                UserShare.NO_OWNER));
            }
        }
        return INTERVAL;
    }

    /**
     * Whether the producer has an orphaned transaction in the partition. If so, the marker of its later transaction
     * must wait, because that marker would end the orphan too.
     */
    boolean isOpen(LocalPartition partition, long producerId) {
        return recovered.getAsBoolean()
                && mayBeOrphan(partition, producerId, partition.lastStableOffset())
                && in(partition).anyMatch(orphan -> orphan.producer().id() == producerId);
    }

    /**
     * Returns notices for the transactions whose outcome is lost. Includes the transactions that the next run will
     * abort, so that they are reported as soon as their partition has a leader.
     */
    public List<StatusNotice> notices() {
        SortedSet<String> messages = new TreeSet<>();
        all().stream()
                .filter(orphan -> outcomeOf(orphan) == Outcome.UNKNOWN)
                .forEach(orphan -> messages.add(describe(orphan)));
        messages.addAll(aborted.keySet());
        int more = messages.size() - MAX_NOTICES;
        return Stream.concat(
                        messages.stream().limit(MAX_NOTICES),
                        more > 0
                                ? Stream.of(more + " more transactions are aborted; see the node's log")
                                : Stream.empty())
                .map(message -> new StatusNotice(ErrorCode.TRANSACTION_OUTCOME_LOST, message, "", Severity.RESOLVED))
                .toList();
    }

    private List<Orphan> all() {
        return recovered.getAsBoolean()
                ? partitions.all().stream().flatMap(this::in).toList()
                : List.of();
    }

    private Stream<Orphan> in(LocalPartition partition) {
        boolean anyOpen = partition.leadingEpoch() != 0
                && partition
                        .status()
                        .filter(status -> partition.lastStableOffset() < status.highWatermark())
                        .isPresent();
        return (anyOpen ? partition.producers(0) : List.<ActiveProducer>of())
                .stream()
                        .flatMap(producer -> Stream.ofNullable(producer.transaction())
                                .filter(latest ->
                                        latest.open() && mayBeOrphan(partition, producer.id(), latest.firstOffset()))
                                .map(open -> new Orphan(partition, producer, open)));
    }

    /**
     * Whether the metadata may have lost this transaction. That is possible if the producer id was allocated before a
     * recovery of the metadata, or the offset was written before a recovery of the partition. A recovery of the
     * partition shows as a large gap between leader epochs.
     */
    private boolean mayBeOrphan(LocalPartition partition, long producerId, long offset) {
        int epoch = partition.leadingEpoch();
        return precedesMetadataRecovery(producerId) || epoch - partition.epochAt(offset, epoch) > RecoveryPlan.TERM_GAP;
    }

    private boolean precedesMetadataRecovery(long producerId) {
        return ProducerIdTag.numberOf(producerId) < RecoveryRules.firstProducerIdSinceRecovery(images.latest());
    }

    private Optional<Transaction> find(Orphan orphan) {
        return images.transactions()
                .ofCurrentOrPreviousProducer(orphan.producer().id());
    }

    private Outcome outcomeOf(Orphan orphan) {
        long producerId = orphan.producer().id();
        Outcome outcome = find(orphan)
                .map(known -> known.outcomeOf(producerId, orphan.open().number()))
                .orElse(Outcome.UNKNOWN);
        // A recovery of the metadata aborts all open transactions, although a metadata entry that was lost may have
        // committed them. An abort is therefore not trusted if the producer is older than the recovery.
        return outcome == Outcome.ABORTED && precedesMetadataRecovery(producerId) ? Outcome.UNKNOWN : outcome;
    }

    private String describe(Orphan orphan) {
        long first = orphan.open().firstOffset();
        long last = orphan.producer().newest().stream()
                .mapToLong(batch -> batch.baseOffset() + batch.count() - 1)
                .reduce(first, Math::max);
        return "the recovery aborts a transaction that may have been committed: the records of producer "
                + orphan.producer().id()
                + find(orphan)
                        .map(known -> " (transactional id " + Names.printable(known.id()) + ")")
                        .orElse("")
                + " at offsets " + first + " to " + last + " of "
                + images.latest().nameOf(orphan.partition().id());
    }
}
