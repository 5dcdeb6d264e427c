package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.REALTIME_LAG;

import io.raftlog.checker.KnownRecords.Observation;
import io.raftlog.checker.facts.Facts;
import io.raftlog.history.Operation;
import io.raftlog.history.Read;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects {@code realtime-lag}: a poll returned no records for a partition, although a record beyond the consumer's
 * position existed. Some client had observed that record more than {@code lag_bound} before the poll began. Polls are
 * checked only after the last fault, and only if the bound is set. Takes logarithmic time per poll and assigned
 * partition.
 *
 * <ul>
 *   <li>A poll that returned no records at all is always checked, because it had no reason to omit the partition.
 *   <li>A poll that returned records of other partitions may have reached its size limit, or returned early. It is
 *       reported only if the process has polled for longer than the bound since the record was observed. In addition,
 *       each of these polls must have caught up in the partitions that it returned.
 *   <li>The start position in a newly assigned partition is unknown. Once the process has polled for longer than the
 *       bound, it is assumed to have a position, and must receive all records that are sent afterwards.
 * </ul>
 */
final class RealtimeLag implements Detector {
    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        return settings.lagBound().isEmpty() ? Stream.empty() : new Sweep(facts, settings).findings();
    }

    /** The polling state of one process. Its positions are kept in {@link ReadPositions}. */
    private static final class Reader {
        /**
         * The start times of the process's latest complete polls. A poll is complete if it caught up in every partition
         * that it returned.
         */
        final List<Long> completePolls = new ArrayList<>();
        /**
         * The assigned partitions that have returned no records yet. Each maps to the time by which the process had
         * certainly chosen its start position there, or to null if that is not known yet.
         */
        final Map<String, @Nullable Long> unread = new HashMap<>();

        long assigned;

        /** The start time of the first complete poll that began after {@code time}. */
        Optional<Long> firstAfter(long time) {
            int low = 0;
            int high = completePolls.size();
            while (low < high) {
                int middle = (low + high) >>> 1;
                if (completePolls.get(middle) <= time) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low < completePolls.size() ? Optional.of(completePolls.get(low)) : Optional.empty();
        }
    }

    /** One pass over the operations that collects the findings. Confined to one thread. */
    private static final class Sweep {
        private final Facts facts;
        private final Settings settings;
        private final long bound;
        private final long healed;
        private final Map<String, KnownRecords> known;
        private final ReadPositions positions = new ReadPositions();
        private final Map<Long, Reader> readers = new HashMap<>();
        private final List<Finding> findings = new ArrayList<>();

        Sweep(Facts facts, Settings settings) {
            this.facts = facts;
            this.settings = settings;
            this.bound = settings.lagBound().orElseThrow();
            this.healed = facts.lastFault();
            this.known = KnownRecords.of(facts);
        }

        Stream<Finding> findings() {
            facts.operations().forEach(this::visit);
            return findings.stream();
        }

        private void visit(Operation operation) {
            positions.update(operation);
            Reader reader = readers.computeIfAbsent(operation.process(), process -> new Reader());
            update(operation, reader);
            List<?> rebalanced = operation.source("rebalance").list("rebalance");
            rebalanced.forEach(key -> forget(operation, reader, key.toString()));
            if (operation.is("poll") || operation.is("txn")) {
                if (!operation.isOk() || !rebalanced.isEmpty()) {
                    // After a failed poll or a rebalance the position is unknown, so earlier polls cannot prove a lag.
                    reader.completePolls.clear();
                }
                if (operation.isOk()) {
                    Set<String> returned = returned(operation);
                    if (operation.is("poll") && operation.begin() >= healed) {
                        check(operation, reader, returned);
                    }
                    advance(operation, reader, rebalanced);
                }
            }
        }

        private static void update(Operation operation, Reader reader) {
            switch (operation.function()) {
                case "assign", "crash", "subscribe", "joined", "revoked" -> {
                    reader.completePolls.clear();
                    reader.unread.clear();
                    reader.assigned = operation.end();
                    if (operation.is("assign") && operation.isOk()) {
                        operation.keys().forEach(key -> reader.unread.put(key, null));
                    }
                }
                case "seek" -> {
                    reader.completePolls.clear();
                    if (operation.keys().isEmpty()) {
                        reader.unread.clear();
                    }
                    operation.keys().forEach(reader.unread::remove);
                }
                default -> {}
            }
        }

        private void forget(Operation poll, Reader reader, String key) {
            positions.forget(poll, key);
            reader.unread.remove(key);
        }

        private static Set<String> returned(Operation operation) {
            Set<String> returned = new HashSet<>();
            operation
                    .polls()
                    .forEach(poll -> poll.forEach((key, reads) -> {
                        if (!reads.isEmpty()) {
                            returned.add(key);
                        }
                    }));
            return returned;
        }

        private void check(Operation poll, Reader reader, Set<String> returned) {
            if (!isComplete(poll)) {
                reader.completePolls.clear();
                return;
            }
            reader.completePolls.add(poll.begin());
            positions.positions(poll).forEach((key, position) -> {
                if (!returned.contains(key)) {
                    known(key)
                            .firstAbove(position.read().offset())
                            .filter(observation -> isLate(poll, reader, returned, observation))
                            .ifPresent(observation -> findings.add(
                                    finding("had read up to " + position.read().offset(), observation, poll)));
                }
            });
            reader.unread.replaceAll((key, since) -> {
                if (since == null) {
                    boolean positioned = poll.begin() - Math.max(reader.assigned, healed) > bound;
                    return positioned ? (Long) poll.end() : null;
                }
                if (!returned.contains(key)) {
                    known(key)
                            .sentAfter(since)
                            .filter(observation -> isLate(poll, reader, returned, observation))
                            .ifPresent(observation -> findings.add(finding("had read nothing", observation, poll)));
                }
                return since;
            });
        }

        /**
         * Whether the poll caught up in every partition that it returned. Catching up means reaching the highest offset
         * that was known when the poll began.
         */
        private boolean isComplete(Operation poll) {
            return poll.polls().stream()
                    .flatMap(polled -> polled.entrySet().stream())
                    .filter(entry -> !entry.getValue().isEmpty())
                    .allMatch(entry ->
                            known(entry.getKey()).highestBefore(poll.begin()).orElse(Long.MIN_VALUE)
                                    <= last(entry.getValue()).offset());
        }

        private boolean isLate(Operation poll, Reader reader, Set<String> returned, Observation observation) {
            long since = Math.max(observation.event().time(), healed);
            return returned.isEmpty()
                    ? poll.begin() - since > bound
                    : reader.firstAfter(since)
                            .filter(first -> poll.begin() - first > bound)
                            .isPresent();
        }

        private void advance(Operation poll, Reader reader, List<?> rebalanced) {
            poll.polls()
                    .forEach(polled -> polled.forEach((key, reads) -> {
                        if (!reads.isEmpty() && !rebalanced.contains(key)) {
                            positions.advance(poll, key, last(reads));
                            reader.unread.remove(key);
                        }
                    }));
        }

        private KnownRecords known(String key) {
            return known.getOrDefault(key, KnownRecords.NONE);
        }

        private static Read last(List<Read> reads) {
            return reads.getLast();
        }

        private Finding finding(String position, Observation observation, Operation poll) {
            String what = "process " + poll.process() + " " + position + " and found nothing, "
                    + settings.duration(poll.begin() - observation.event().time()) + " after the record at "
                    + observation.offset()
                    + " was known";
            return Finding.of(REALTIME_LAG, observation.key(), what, observation.event(), poll.last());
        }
    }
}
