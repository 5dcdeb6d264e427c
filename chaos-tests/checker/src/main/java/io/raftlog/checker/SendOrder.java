package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.INT_NONMONOTONIC_SEND;
import static io.raftlog.checker.Anomaly.NONMONOTONIC_SEND;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * Checks that in each partition the records of a producer are in the order in which it sent them. Runs in linear time,
 * except for sorting the operations of pipelined producers.
 *
 * <ul>
 *   <li>{@code int-nonmonotonic-send}: within one operation, a later send has the same offset as an earlier send, or a
 *       lower one
 *   <li>{@code nonmonotonic-send}: a later send of a producer has a lower offset than an earlier send, in the same or
 *       another operation
 * </ul>
 *
 * <p>A producer is a single process, or all processes that share an {@code x.pid}, ordered by {@code x.prog}. Failed
 * sends are ignored. A send with an unknown outcome is placed at the offset where its value was read. Records of other
 * producers may be interleaved, even within a transaction.
 */
final class SendOrder implements Detector {
    /**
     * A send, with the indexes of the first and the last copy of its value in the partition's {@code OffsetOrder}. When
     * two sends are compared, the earlier send uses {@code first} and the later send uses {@code last}, so that a
     * duplicate alone is not reported as a reordering.
     */
    private record Placed(Operation operation, MicroOp.Write write, int first, int last) {}

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        List<Operation> sending = Stream.of("send", "txn")
                .flatMap(function -> facts.operations(function).stream())
                .filter(operation -> !operation.isFail())
                .sorted(Comparator.comparingLong(Operation::begin))
                .toList();
        return Stream.concat(
                sending.stream().flatMap(operation -> within(facts, operation)),
                producers(sending).values().stream().flatMap(operations -> between(facts, operations)));
    }

    private static Map<String, List<Operation>> producers(List<Operation> sending) {
        var producers = new LinkedHashMap<String, List<Operation>>();
        for (Operation operation : sending) {
            boolean pipelined = operation.number("prog").isPresent()
                    && operation.number("pid").isPresent();
            String producer =
                    pipelined ? "pid " + operation.number("pid").getAsLong() : "process " + operation.process();
            producers.computeIfAbsent(producer, name -> new ArrayList<>()).add(operation);
        }
        producers.forEach((name, operations) -> {
            if (name.startsWith("pid")) {
                operations.sort(Comparator.comparingLong(
                        operation -> operation.number("prog").orElseThrow()));
            }
        });
        return producers;
    }

    private static Stream<Finding> within(Facts facts, Operation operation) {
        if (operation.writes().size() < 2) {
            return Stream.empty();
        }
        var findings = new ArrayList<Finding>();
        var highest = new HashMap<String, Placed>();
        for (Placed later : placed(facts, operation)) {
            Placed earlier = highest.get(later.write().key());
            if (earlier != null && later.last() <= earlier.first()) {
                findings.add(finding(INT_NONMONOTONIC_SEND, facts, earlier, later));
            }
            highest.merge(later.write().key(), later, SendOrder::higher);
        }
        return findings.stream();
    }

    private static Stream<Finding> between(Facts facts, List<Operation> operations) {
        var findings = new ArrayList<Finding>();
        var highest = new HashMap<String, Placed>();
        for (Operation operation : operations) {
            for (Placed later : placed(facts, operation)) {
                Placed earlier = highest.get(later.write().key());
                if (earlier != null && later.last() < earlier.first()) {
                    findings.add(finding(NONMONOTONIC_SEND, facts, earlier, later));
                }
                highest.merge(later.write().key(), later, SendOrder::higher);
            }
        }
        return findings.stream();
    }

    private static List<Placed> placed(Facts facts, Operation operation) {
        var placed = new ArrayList<Placed>();
        for (MicroOp.Write write : operation.writes()) {
            PartitionFacts partition = facts.partition(write.key()).orElseThrow();
            Trace trace = partition.trace(write.value()).orElseThrow();
            OptionalInt first = partition.order().index(trace.firstOrdered());
            OptionalInt last = partition.order().index(trace.lastOrdered());
            if (first.isPresent() && last.isPresent()) {
                placed.add(new Placed(operation, write, first.getAsInt(), last.getAsInt()));
            }
        }
        return placed;
    }

    private static Placed higher(Placed one, Placed other) {
        return other.first() > one.first() ? other : one;
    }

    private static Finding finding(Anomaly anomaly, Facts facts, Placed earlier, Placed later) {
        var order = facts.partition(later.write().key()).orElseThrow().order();
        return Finding.of(
                anomaly,
                later.write().key(),
                earlier.write().value() + " was sent before " + later.write().value() + ", and they are at "
                        + order.offset(earlier.first()) + " and " + order.offset(later.last()),
                earlier.operation().last(),
                later.operation().last());
    }
}
