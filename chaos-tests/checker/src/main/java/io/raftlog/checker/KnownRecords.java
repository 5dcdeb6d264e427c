package io.raftlog.checker;

import io.raftlog.checker.facts.Facts;
import io.raftlog.history.Event;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Operation;
import io.raftlog.history.Read;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * An index of the times at which clients first observed the records of a partition, through an acknowledgement or a
 * read. Each query takes logarithmic time.
 *
 * <p>Filled by {@link #of}, then only read.
 */
final class KnownRecords {
    /** An event in which a client observed the record at an offset. */
    record Observation(String key, long offset, Event event) {}

    static final KnownRecords NONE = new KnownRecords();

    /**
     * The observations that raised the highest known offset, keyed by offset. {@code byTime} holds the same
     * observations, keyed by time.
     */
    private final TreeMap<Long, Observation> highest = new TreeMap<>();

    private final TreeMap<Long, Observation> byTime = new TreeMap<>();
    /** Maps the start time of each send to the earliest acknowledgement among that send and all later sends. */
    private final TreeMap<Long, Observation> bySend = new TreeMap<>();

    private KnownRecords() {}

    /** The known records of each partition. */
    static Map<String, KnownRecords> of(Facts facts) {
        var observations = new ArrayList<Observation>();
        Map<String, KnownRecords> known = new HashMap<>();
        List<Operation> operations = facts.operations();
        // Iterate in reverse, because sent() requires that all later sends have been added already.
        for (int n = operations.size() - 1; n >= 0; n--) {
            Operation operation = operations.get(n);
            if (operation.isOk() && operation.is("send")) {
                for (MicroOp.Write write : operation.writes()) {
                    if (write instanceof MicroOp.Sent sent) {
                        var observation = new Observation(sent.key(), sent.offset(), operation.last());
                        observations.add(observation);
                        known.computeIfAbsent(observation.key(), key -> new KnownRecords())
                                .sent(operation.begin(), observation);
                    }
                }
            } else if (operation.isOk() && operation.is("poll")) {
                operation
                        .polls()
                        .forEach(poll -> poll.forEach((key, reads) -> reads.stream()
                                .mapToLong(Read::offset)
                                .max()
                                .ifPresent(
                                        offset -> observations.add(new Observation(key, offset, operation.last())))));
            }
        }
        observations.sort(
                Comparator.comparingLong(observation -> observation.event().time()));
        observations.forEach(observation -> known.computeIfAbsent(observation.key(), key -> new KnownRecords())
                .add(observation));
        return known;
    }

    private void sent(long begin, Observation observation) {
        Map.Entry<Long, Observation> later = bySend.firstEntry();
        boolean first = later == null
                || observation.event().time() < later.getValue().event().time();
        bySend.put(begin, first ? observation : later.getValue());
    }

    /** Adds an observation. Observations must be added in chronological order. */
    private void add(Observation observation) {
        if (highest.isEmpty() || observation.offset() > highest.lastKey()) {
            highest.put(observation.offset(), observation);
            byTime.put(observation.event().time(), observation);
        }
    }

    /** Returns the earliest observation of a record above {@code offset}. */
    Optional<Observation> firstAbove(long offset) {
        return Optional.ofNullable(highest.higherEntry(offset)).map(Map.Entry::getValue);
    }

    /** Returns the earliest acknowledgement of any send that started after {@code time}. */
    Optional<Observation> sentAfter(long time) {
        return Optional.ofNullable(bySend.higherEntry(time)).map(Map.Entry::getValue);
    }

    /** The highest offset that was known before {@code time}. */
    OptionalLong highestBefore(long time) {
        Map.Entry<Long, Observation> before = byTime.lowerEntry(time);
        return before == null
                ? OptionalLong.empty()
                : OptionalLong.of(before.getValue().offset());
    }
}
