package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.EOS_DUP;
import static io.raftlog.checker.Anomaly.EOS_LOSS;
import static io.raftlog.checker.Anomaly.TORN_TXN;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.OffsetOrder;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.Scan;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.Event;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Operation;
import io.raftlog.history.Read;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks exactly-once processing. If the offset of an input record was committed, exactly one transaction must have
 * written output for that record. Otherwise there must be no output. Runs in linear time.
 *
 * <ul>
 *   <li>{@code eos-dup}: the final scan contains output of several transactions for one input
 *   <li>{@code eos-loss}: the final scan contains no output for a committed input
 *   <li>{@code torn-txn}: the final scan has an output, although a {@code committed} operation after the scan shows
 *       that the input is not committed
 * </ul>
 *
 * <p>Only transactions with the field {@code x.from} are checked. The field lists the input of each send as
 * {@code [key,offset]}. An input counts as committed if a successful transaction polled it and committed a higher
 * offset ({@code x.commit}). It also counts as committed if the last {@code committed} operation of the group
 * {@code x.g} returned a higher offset. This second rule covers transactions with an unknown outcome.
 */
final class ExactlyOnce implements Detector {
    private record Input(GroupPartition from, long offset) {}

    private static final class Evidence {
        /** The transactions whose outputs are in the final scan. */
        final Set<Event> outputs = new LinkedHashSet<>();
        /** The events that prove that the input was committed. */
        final List<Event> committed = new ArrayList<>();

        boolean scannedAfterwards = true;
        /** The time at which the final scans of the input's output partitions ended. */
        long scanned = Long.MIN_VALUE;
    }

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        Map<Input, Evidence> inputs = new LinkedHashMap<>();
        for (Operation txn : facts.operations("txn")) {
            collectOutputs(facts, txn, inputs);
            if (txn.isOk()) {
                collectInputs(txn, inputs);
            }
        }
        Map<GroupPartition, Operation> responses = lastCommitted(facts);
        responses.keySet().retainAll(inputs.keySet().stream().map(Input::from).toList());
        responses.forEach((partition, fetch) -> collectCommitted(facts, partition, fetch, inputs));
        return inputs.entrySet().stream()
                .flatMap(entry -> check(
                        entry.getKey(),
                        entry.getValue(),
                        responses.get(entry.getKey().from())));
    }

    private static void collectOutputs(Facts facts, Operation txn, Map<Input, Evidence> inputs) {
        List<?> from = txn.source("from").list("from");
        List<MicroOp.Write> writes = txn.writes();
        for (int n = 0; n < Math.min(from.size(), writes.size()); n++) {
            if (from.get(n) instanceof List<?> pair
                    && pair.size() == 2
                    && pair.get(0) instanceof String key
                    && pair.get(1) instanceof Long offset) {
                Evidence evidence = inputs.computeIfAbsent(new Input(input(txn, key), offset), input -> new Evidence());
                MicroOp.Write write = writes.get(n);
                Trace trace = facts.trace(write.key(), write.value()).orElseThrow();
                Optional<Scan> scan = facts.partition(write.key())
                        .flatMap(PartitionFacts::scan)
                        .filter(last -> txn.last().time() < last.operation().begin());
                evidence.scannedAfterwards &= scan.isPresent();
                evidence.scanned = Math.max(
                        evidence.scanned,
                        scan.map(last -> last.operation().end()).orElse(Long.MAX_VALUE));
                if (trace.isInFinal()) {
                    evidence.outputs.add(txn.last());
                }
            }
        }
    }

    private static void collectInputs(Operation txn, Map<Input, Evidence> inputs) {
        Map<String, Long> commits = new HashMap<>();
        txn.source("commit").object("commit").forEach((key, offset) -> {
            if (key instanceof String partition && offset instanceof Long next) {
                commits.put(partition, next);
            }
        });
        for (Map<String, List<Read>> poll : txn.polls()) {
            poll.forEach((key, reads) -> {
                long next = commits.getOrDefault(key, Long.MIN_VALUE);
                for (Read read : reads) {
                    if (read.offset() < next) {
                        inputs.computeIfAbsent(new Input(input(txn, key), read.offset()), input -> new Evidence())
                                .committed
                                .add(txn.last());
                    }
                }
            });
        }
    }

    private static GroupPartition input(Operation operation, String key) {
        return new GroupPartition(operation.text("g").orElse(""), key);
    }

    /** Returns the last successful {@code committed} operation for each group and partition. */
    private static Map<GroupPartition, Operation> lastCommitted(Facts facts) {
        Map<GroupPartition, Operation> responses = new HashMap<>();
        for (Operation committed : facts.operations("committed")) {
            if (committed.isOk()) {
                committed
                        .offsets()
                        .keySet()
                        .forEach(key -> responses.merge(
                                input(committed, key),
                                committed,
                                (one, other) -> one.end() > other.end() ? one : other));
            }
        }
        return responses;
    }

    private static void collectCommitted(
            Facts facts, GroupPartition from, Operation fetch, Map<Input, Evidence> inputs) {
        OffsetOrder order = facts.partition(from.key()).orElseThrow().order();
        long committed = committed(fetch, from);
        for (int n = 0; n < order.size() && order.offset(n) < committed; n++) {
            inputs.computeIfAbsent(new Input(from, order.offset(n)), input -> new Evidence())
                    .committed
                    .add(fetch.last());
        }
    }

    private static long committed(Operation fetch, GroupPartition from) {
        return fetch.offsets().getOrDefault(from.key(), OptionalLong.empty()).orElse(0);
    }

    private static Stream<Finding> check(Input input, Evidence evidence, @Nullable Operation response) {
        if (!evidence.scannedAfterwards) {
            return Stream.empty();
        }
        int outputs = evidence.outputs.size();
        String key = input.from().key();
        if (outputs > 1) {
            String what = "the input at " + input.offset() + " has outputs from " + outputs + " transactions";
            return Stream.of(new Finding(EOS_DUP, key, what, examples(evidence.outputs)));
        }
        if (outputs == 0 && !evidence.committed.isEmpty()) {
            String what = "the input at " + input.offset() + " was committed, but has no output";
            return Stream.of(new Finding(EOS_LOSS, key, what, examples(evidence.committed)));
        }
        if (outputs == 1 && evidence.committed.isEmpty() && response != null && evidence.scanned < response.begin()) {
            String what = "there is an output of the input at " + input.offset() + ", and only "
                    + committed(response, input.from()) + " is committed";
            return Stream.of(new Finding(TORN_TXN, key, what, examples(evidence.outputs)));
        }
        return Stream.empty();
    }

    private static List<Event> examples(Collection<Event> events) {
        return events.stream().limit(Verdict.MAX_EXAMPLES).toList();
    }
}
