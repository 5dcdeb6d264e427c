package io.raftlog.checker;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.Scan;
import io.raftlog.history.Event;
import io.raftlog.history.Operation;
import io.raftlog.history.Read;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the promise of a queue. An "acquire" has deliveries with the count {@code n}, which the worker accepts unless {@code
 * fails} is set. An "accept" has deliveries whose acceptance was confirmed. After "drained" no record is unfinished; its
 * {@code dead} has the dead offsets of each partition of the queue.
 *
 * <p>A worker may see a delivery long after it was made. But it sees a delivery before it accepts it, so a count above all
 * that were seen before a confirmation was given out after it.
 */
final class QueueDeliveries implements Detector {
    private static final class Deliveries {
        final BitSet counts = new BitSet();
        boolean mayBeAccepted;
        int highestBeforeConfirmation;

        @Nullable
        Event confirmation;
    }

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        Map<String, Map<Long, Deliveries>> byKey = new HashMap<>();
        var findings = new ArrayList<Finding>();
        for (Operation operation : facts.operations()) {
            if (operation.is("acquire") || operation.is("accept")) {
                operation
                        .polls()
                        .forEach(poll -> poll.forEach((key, reads) -> {
                            for (Read read : reads) {
                                Deliveries record = byKey.computeIfAbsent(key, first -> new HashMap<>())
                                        .computeIfAbsent(read.offset(), first -> new Deliveries());
                                observe(operation, key, read.offset(), record).ifPresent(findings::add);
                            }
                        }));
            }
        }
        for (Operation drained : facts.operations("drained")) {
            for (PartitionFacts partition : facts.partitions()) {
                if (drained.source("dead").object("dead").containsKey(partition.key())) {
                    checkDrained(drained, partition, byKey.getOrDefault(partition.key(), Map.of()), findings);
                }
            }
        }
        return findings.stream();
    }

    private static Optional<Finding> observe(Operation operation, String key, long offset, Deliveries record) {
        int count = (int) operation.number("n").orElse(1);
        if (operation.is("accept")) {
            if (record.confirmation == null) {
                record.confirmation = operation.last();
                record.highestBeforeConfirmation = Math.max(count, record.counts.length() - 1);
            }
            return Optional.empty();
        }
        boolean isRepeated = record.counts.get(count);
        record.counts.set(count);
        record.mayBeAccepted |= !operation.flag("fails");
        String what = "offset " + offset + " had delivery " + count;
        if (record.confirmation != null && count > record.highestBeforeConfirmation) {
            return Optional.of(Finding.of(
                    Anomaly.QUEUE_REDELIVERY,
                    key,
                    what + " after it was accepted",
                    record.confirmation,
                    operation.last()));
        }
        return isRepeated || count > operation.number("max").orElse(count)
                ? Optional.of(Finding.of(
                        Anomaly.QUEUE_MISCOUNT,
                        key,
                        what + (isRepeated ? " twice" : ", beyond the limit"),
                        operation.last()))
                : Optional.empty();
    }

    private static void checkDrained(
            Operation drained, PartitionFacts partition, Map<Long, Deliveries> records, List<Finding> findings) {
        String key = partition.key();
        Set<?> dead = drained.source("dead").object("dead").get(key) instanceof List<?> offsets
                ? new HashSet<>(offsets)
                : Set.of();
        for (Read read : partition.scan().map(Scan::reads).orElse(List.of())) {
            Deliveries record = records.getOrDefault(read.offset(), new Deliveries());
            if (!dead.contains(read.offset()) && !record.mayBeAccepted) {
                findings.add(Finding.of(
                        Anomaly.QUEUE_LOSS,
                        key,
                        "offset " + read.offset() + " had " + record.counts.cardinality() + " deliveries",
                        drained.last()));
            } else if (dead.contains(read.offset()) && record.confirmation != null) {
                findings.add(Finding.of(
                        Anomaly.QUEUE_REDELIVERY,
                        key,
                        "offset " + read.offset() + " is accepted and dead",
                        record.confirmation,
                        drained.last()));
            }
        }
    }
}
