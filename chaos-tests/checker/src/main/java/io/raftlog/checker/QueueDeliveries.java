package io.raftlog.checker;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.Scan;
import io.raftlog.history.Event;
import io.raftlog.history.EventType;
import io.raftlog.history.Operation;
import io.raftlog.history.Read;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the promise of a queue, from these operations:
 *
 * <ul>
 *   <li>"acquire" has deliveries with the count {@code n}, which the worker runs, and accepts unless {@code fails} is set.
 *   <li>"accept" has deliveries whose acceptance was confirmed.
 *   <li>"drop" has deliveries whose acceptance Kafka's consumer has dropped, because their leader has changed.
 *   <li>"count" has for each partition its {@code end} offset, and how many of its records are {@code open}: waiting, in flight,
 *       delayed, dead or deleted.
 *   <li>After "drained" no record is unfinished. Its {@code dead} has the dead offsets of each partition. They may be retried then.
 * </ul>
 *
 * <p>A worker may see a delivery long after it was made. But it sees a delivery before it accepts it, so a count above all
 * that were seen before a confirmation was given out after it.
 */
final class QueueDeliveries implements Detector {
    /** What an operator does to a healthy cluster explains no repeat. Nor do the observations of the nemesis. */
    private static final Set<String> NO_FAULTS = Set.of("restart", "rolling", "move", "log", "status");

    /** A fault still explains a repeat of a job that began this long after it. */
    private static final long AFTERMATH_NANOS = Duration.ofMinutes(1).toNanos();

    private static final class Deliveries {
        final BitSet counts = new BitSet();
        final BitSet dropped = new BitSet();

        /** The runs that have not failed, by their delivery count. */
        final NavigableMap<Integer, Event> successes = new TreeMap<>();

        int highestBeforeConfirmation;

        @Nullable
        Event confirmation;
    }

    private static final class Partition {
        final Map<Long, Deliveries> records = new HashMap<>();
        long[] written = new long[0];
        long succeeded;
        long confirmed;

        /** These were confirmed before the next "count" began. */
        long confirmedAtLastCount;
    }

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        Map<String, Partition> byKey = new TreeMap<>();
        Function<String, Partition> partition = key -> byKey.computeIfAbsent(key, first -> partition(facts, key));
        var findings = new ArrayList<Finding>();
        for (Operation operation : facts.operations()) {
            if (operation.is("acquire") || operation.is("accept") || operation.is("drop")) {
                operation
                        .polls()
                        .forEach(poll -> poll.forEach((key, reads) ->
                                reads.forEach(read -> observe(operation, key, read.offset(), partition.apply(key))
                                        .ifPresent(findings::add))));
            } else if (operation.is("count")) {
                operation
                        .source("end")
                        .object("end")
                        .keySet()
                        .forEach(key -> checkSum(operation, (String) key, partition.apply((String) key))
                                .ifPresent(findings::add));
            } else if (operation.is("drained")) {
                operation
                        .source("dead")
                        .object("dead")
                        .forEach((key, dead) -> checkDrained(
                                operation,
                                (String) key,
                                partition.apply((String) key),
                                Set.copyOf((List<?>) dead),
                                findings));
            }
        }
        NavigableMap<Long, Event> faults = new TreeMap<>();
        facts.history().events().stream()
                .filter(event -> event.type() == EventType.NEMESIS && !NO_FAULTS.contains(event.function()))
                .forEach(event -> faults.put(event.time(), event));
        byKey.forEach((key, each) ->
                each.records.forEach((offset, record) -> checkRepeats(key, offset, record, faults, findings)));
        return findings.stream();
    }

    private static Partition partition(Facts facts, String key) {
        var partition = new Partition();
        partition.written =
                facts.partition(key).flatMap(PartitionFacts::scan).map(Scan::reads).orElse(List.of()).stream()
                        .mapToLong(Read::offset)
                        .sorted()
                        .toArray();
        return partition;
    }

    private static Optional<Finding> observe(Operation operation, String key, long offset, Partition partition) {
        Deliveries record = partition.records.computeIfAbsent(offset, first -> new Deliveries());
        int count = (int) operation.number("n").orElse(1);
        if (operation.is("drop")) {
            record.dropped.set(count);
            return Optional.empty();
        }
        if (operation.is("accept")) {
            if (record.confirmation == null) {
                record.confirmation = operation.last();
                record.highestBeforeConfirmation = Math.max(count, record.counts.length() - 1);
                partition.confirmed++;
            }
            return Optional.empty();
        }
        boolean isRepeated = record.counts.get(count);
        record.counts.set(count);
        String what = "offset " + offset + " had delivery " + count;
        if (record.confirmation != null && count > record.highestBeforeConfirmation) {
            return Optional.of(Finding.of(
                    Anomaly.QUEUE_REDELIVERY,
                    key,
                    what + " after it was accepted",
                    record.confirmation,
                    operation.last()));
        }
        if (!operation.flag("fails")) {
            partition.succeeded += record.successes.isEmpty() ? 1 : 0;
            record.successes.put(count, operation.last());
        }
        return isRepeated || count > operation.number("max").orElse(count)
                ? Optional.of(Finding.of(
                        Anomaly.QUEUE_MISCOUNT,
                        key,
                        what + (isRepeated ? " twice" : ", beyond the limit"),
                        operation.last()))
                : Optional.empty();
    }

    private static void checkRepeats(
            String key, long offset, Deliveries record, NavigableMap<Long, Event> faults, List<Finding> findings) {
        record.successes.forEach((count, run) -> {
            Map.Entry<Integer, Event> repeat = record.successes.higherEntry(count);
            if (repeat == null || record.dropped.get(count)) {
                return;
            }
            Map.Entry<Long, Event> fault = faults.floorEntry(repeat.getValue().time());
            if (fault == null || (hasEnded(fault.getValue()) && fault.getKey() < run.time() - AFTERMATH_NANOS)) {
                findings.add(Finding.of(
                        Anomaly.QUEUE_REPEAT,
                        key,
                        "offset " + offset + " ran again after delivery " + count,
                        run,
                        repeat.getValue()));
            }
        });
    }

    private static boolean hasEnded(Event fault) {
        return !fault.details().text("step").orElse("").equals("begin");
    }

    /** Each record is finished or open. How many are finished is known within bounds, which meet when the queue rests. */
    private static Optional<Finding> checkSum(Operation count, String key, Partition partition) {
        long end = ((Number)
                        Objects.requireNonNull(count.source("end").object("end").get(key)))
                .longValue();
        long open = ((Number) Objects.requireNonNull(
                        count.source("open").object("open").get(key)))
                .longValue();
        int index = Arrays.binarySearch(partition.written, end);
        long least = (index < 0 ? -index - 1 : index) - partition.succeeded;
        long most = end - partition.confirmedAtLastCount;
        partition.confirmedAtLastCount = partition.confirmed;
        return least <= open && open <= most
                ? Optional.empty()
                : Optional.of(Finding.of(
                        Anomaly.QUEUE_SUM,
                        key,
                        "the queue counts " + open + " open records below offset " + end + ", but there are " + least
                                + " to " + most,
                        count.last()));
    }

    private static void checkDrained(
            Operation drained, String key, Partition partition, Set<?> dead, List<Finding> findings) {
        for (long offset : partition.written) {
            Deliveries record = partition.records.getOrDefault(offset, new Deliveries());
            if (!dead.contains(offset) && record.successes.isEmpty() && record.confirmation == null) {
                findings.add(Finding.of(
                        Anomaly.QUEUE_LOSS,
                        key,
                        "offset " + offset + " had " + record.counts.cardinality() + " deliveries",
                        drained.last()));
            } else if (dead.contains(offset) && record.confirmation != null) {
                findings.add(Finding.of(
                        Anomaly.QUEUE_REDELIVERY,
                        key,
                        "offset " + offset + " is accepted and dead",
                        record.confirmation,
                        drained.last()));
            } else if (dead.contains(offset)) {
                // A retry counts its deliveries anew.
                partition.succeeded -= record.successes.isEmpty() ? 0 : 1;
                partition.records.remove(offset);
            }
        }
    }
}
