package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.PRECOMMITTED_READ;
import static io.raftlog.checker.Anomaly.TORN_TXN;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.Scan;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Operation;
import io.raftlog.history.Read;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that a transaction is atomic, and invisible before it is committed. Runs in linear time.
 *
 * <ul>
 *   <li>{@code torn-txn}: the final scan contains some sends of a transaction, but not all. This is an anomaly whether
 *       the transaction committed or not. Only transactions that completed before the scan began, or never returned,
 *       are checked
 *   <li>{@code precommitted-read}: a poll within a transaction returned a value that the same transaction sends
 * </ul>
 */
final class TransactionAtomicity implements Detector {
    private enum Visibility {
        VISIBLE,
        MISSING,
        UNKNOWN
    }

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        return facts.operations("txn").stream()
                .flatMap(txn -> Stream.concat(torn(facts, txn).stream(), precommittedReads(txn)));
    }

    private static Optional<Finding> torn(Facts facts, Operation txn) {
        List<MicroOp.Write> writes = txn.writes();
        Map<Visibility, List<MicroOp.Write>> byVisibility =
                writes.stream().collect(Collectors.groupingBy(w -> visibility(facts, txn, w)));
        List<MicroOp.Write> visible = byVisibility.getOrDefault(Visibility.VISIBLE, List.of());
        List<MicroOp.Write> missing = byVisibility.getOrDefault(Visibility.MISSING, List.of());
        if (visible.isEmpty() || missing.isEmpty()) {
            return Optional.empty();
        }
        String place = missing.get(0).key();
        String what = "of a transaction's " + writes.size() + " sends " + describe(visible) + " are in the final scan, "
                + describe(missing) + " are not";
        return Optional.of(Finding.of(TORN_TXN, place, what, txn.last()));
    }

    private static Visibility visibility(Facts facts, Operation txn, MicroOp.Write write) {
        PartitionFacts partition = facts.partition(write.key()).orElseThrow();
        Trace trace = partition.trace(write.value()).orElseThrow();
        Optional<Scan> scan =
                partition.scan().filter(s -> txn.last().time() < s.operation().begin());
        if (scan.isEmpty()) {
            return Visibility.UNKNOWN;
        }
        if (trace.isInFinal()) {
            return Visibility.VISIBLE;
        }
        // A missing record may have been deleted if its offset is below the log start offset. If its offset is unknown,
        // any deletion may have removed it.
        OptionalLong offset = trace.lastOffset();
        boolean deleted = offset.isPresent()
                ? offset.getAsLong() < scan.get().start()
                : scan.get().start() > 0;
        return deleted ? Visibility.UNKNOWN : Visibility.MISSING;
    }

    private static String describe(List<MicroOp.Write> writes) {
        return writes.stream()
                .limit(Verdict.MAX_EXAMPLES)
                .map(write -> write.value() + " of " + write.key())
                .collect(Collectors.joining(", "));
    }

    private static Stream<Finding> precommittedReads(Operation txn) {
        List<Map<String, List<Read>>> polls = txn.polls();
        if (polls.isEmpty()) {
            return Stream.empty();
        }
        Set<MicroOp.Send> own = txn.writes().stream()
                .map(write -> new MicroOp.Send(write.key(), write.value()))
                .collect(Collectors.toSet());
        return polls.stream()
                .flatMap(poll -> poll.entrySet().stream())
                .flatMap(of -> of.getValue().stream()
                        .filter(read -> own.contains(new MicroOp.Send(of.getKey(), read.value())))
                        .map(read -> Finding.of(
                                PRECOMMITTED_READ,
                                of.getKey(),
                                "a transaction polled " + read + ", which it sends itself",
                                txn.last())));
    }
}
