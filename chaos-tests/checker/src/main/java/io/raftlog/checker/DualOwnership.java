package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.DUAL_OWNERSHIP;

import io.raftlog.checker.facts.Facts;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code dual-ownership}: two processes owned the same partition in the same generation of a group at the same time. A
 * process certainly owns the partitions of its {@code joined} operation from the end of that operation until its
 * {@code revoked} begins, or until the process crashes. Runs in O(n log n).
 */
final class DualOwnership implements Detector {
    private record Ownership(GroupPartition partition, long generation) {}

    private static final class Tenure {
        final Operation join;
        long until = Long.MAX_VALUE;

        Tenure(Operation join) {
            this.join = join;
        }

        long from() {
            return join.end();
        }
    }

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        Map<Ownership, List<Tenure>> owners =
                new TreeMap<>(Comparator.comparing(Ownership::partition).thenComparing(Ownership::generation));
        Map<Long, Map<GroupPartition, List<Tenure>>> held = new HashMap<>();
        for (Operation operation : facts.operations()) {
            switch (operation.function()) {
                case "joined" -> acquire(operation, owners, held);
                case "revoked" -> release(operation, held);
                case "crash" -> releaseAll(operation, held);
                default -> {}
            }
        }
        return owners.entrySet().stream().flatMap(entry -> overlaps(entry.getKey(), entry.getValue()));
    }

    private static void acquire(
            Operation join, Map<Ownership, List<Tenure>> owners, Map<Long, Map<GroupPartition, List<Tenure>>> held) {
        if (!join.isOk() || join.number("gen").isEmpty()) {
            return;
        }
        for (String key : join.keys()) {
            GroupPartition partition = new GroupPartition(join.text("g").orElse(""), key);
            Tenure tenure = new Tenure(join);
            owners.computeIfAbsent(new Ownership(partition, join.number("gen").getAsLong()), o -> new ArrayList<>())
                    .add(tenure);
            held.computeIfAbsent(join.process(), p -> new HashMap<>())
                    .computeIfAbsent(partition, p -> new ArrayList<>())
                    .add(tenure);
        }
    }

    private static void release(Operation revoke, Map<Long, Map<GroupPartition, List<Tenure>>> held) {
        Map<GroupPartition, List<Tenure>> own = held.getOrDefault(revoke.process(), Map.of());
        for (String key : revoke.keys()) {
            List<Tenure> released =
                    own.remove(new GroupPartition(revoke.text("g").orElse(""), key));
            if (released != null) {
                released.forEach(tenure -> tenure.until = revoke.begin());
            }
        }
    }

    private static void releaseAll(Operation crash, Map<Long, Map<GroupPartition, List<Tenure>>> held) {
        Map<GroupPartition, List<Tenure>> own = held.remove(crash.process());
        if (own != null) {
            own.values().forEach(tenures -> tenures.forEach(tenure -> tenure.until = crash.begin()));
        }
    }

    /**
     * Finds overlapping tenures (periods of ownership). Among the earlier tenures of other processes, only the one that
     * ends last needs to be checked for an overlap.
     */
    private static Stream<Finding> overlaps(Ownership ownership, List<Tenure> tenures) {
        tenures.sort(Comparator.comparingLong(Tenure::from));
        var findings = new ArrayList<Finding>();
        @Nullable Tenure lastEnding = null;
        @Nullable Tenure lastEndingOfOthers = null;
        for (Tenure tenure : tenures) {
            Tenure other = lastEnding != null && lastEnding.join.process() != tenure.join.process()
                    ? lastEnding
                    : lastEndingOfOthers;
            if (other != null && tenure.from() < other.until && other.from() < tenure.until) {
                findings.add(finding(ownership, other, tenure));
            }
            if (lastEnding == null || tenure.until >= lastEnding.until) {
                if (lastEnding != null && lastEnding.join.process() != tenure.join.process()) {
                    lastEndingOfOthers = lastEnding;
                }
                lastEnding = tenure;
            } else if (tenure.join.process() != lastEnding.join.process()
                    && (lastEndingOfOthers == null || tenure.until >= lastEndingOfOthers.until)) {
                lastEndingOfOthers = tenure;
            }
        }
        return findings.stream();
    }

    private static Finding finding(Ownership ownership, Tenure one, Tenure other) {
        return Finding.of(
                DUAL_OWNERSHIP,
                ownership.partition().toString(),
                "processes " + one.join.process() + " and " + other.join.process() + " both owned it in generation "
                        + ownership.generation(),
                one.join.last(),
                other.join.last());
    }
}
