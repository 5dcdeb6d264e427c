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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code dual-ownership}: two members of a group owned the same partition at the same time. A process owns the partitions
 * of its {@code joined} operation from the end of that operation until its {@code revoked} begins, or until it crashes.
 *
 * <ul>
 *   <li>In one generation, every overlap is an anomaly.
 *   <li>A later generation may overlap if the old owner was fenced, because a fenced member learns that late or never.
 *       Its callbacks prove nothing: if it closes first, it revokes its partitions like any member. So the overlap is an
 *       anomaly only if the coordinator still accepted a commit with the old owner's {@code x.memberEpoch}, for any
 *       partition, after the new owner had joined.
 * </ul>
 *
 * <p>Runs in O(n log n + n m), where m is the number of processes that own one partition at once.
 */
final class DualOwnership implements Detector {
    private record Member(long process, String group) {}

    /**
     * A period in which a member always owns some partition. A fenced member gives up all its partitions before it
     * rejoins, so an accepted commit proves that the member was not fenced earlier in this period.
     */
    private static final class Membership {
        final Map<String, List<Tenure>> held = new HashMap<>();
        long lastCommitBegin = Long.MIN_VALUE;
    }

    /** A period in which a member owns one partition. */
    private static final class Tenure {
        final Operation join;
        final long generation;
        final Membership membership;
        long until = Long.MAX_VALUE;

        Tenure(Operation join, long generation, Membership membership) {
            this.join = join;
            this.generation = generation;
            this.membership = membership;
        }

        long from() {
            return join.end();
        }

        /** The time until which the member owned the partition, and certainly was not fenced. */
        long unfencedUntil() {
            return Math.min(until, membership.lastCommitBegin);
        }
    }

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        Map<GroupPartition, List<Tenure>> owners = new TreeMap<>();
        Map<Member, Membership> members = new HashMap<>();
        for (Operation operation : facts.operations()) {
            switch (operation.function()) {
                case "joined" -> acquire(operation, owners, members);
                case "commit" -> confirm(operation, members);
                case "revoked" -> release(operation, members);
                case "crash" -> releaseAll(operation, members);
                default -> {}
            }
        }
        var findings = new ArrayList<Finding>();
        owners.forEach((partition, tenures) -> {
            tenures.sort(Comparator.comparingLong(Tenure::from));
            tenures.stream()
                    .collect(Collectors.groupingBy(tenure -> tenure.generation, TreeMap::new, Collectors.toList()))
                    .values()
                    .forEach(generation -> findings.addAll(overlaps(partition, generation)));
            findings.addAll(earlyHandovers(partition, tenures));
        });
        return findings.stream();
    }

    private static Member member(Operation operation) {
        return new Member(operation.process(), operation.text("g").orElse(""));
    }

    private static void acquire(
            Operation join, Map<GroupPartition, List<Tenure>> owners, Map<Member, Membership> members) {
        if (!join.isOk() || join.number("gen").isEmpty()) {
            return;
        }
        Member member = member(join);
        for (String key : join.keys()) {
            Membership membership = members.computeIfAbsent(member, first -> new Membership());
            Tenure tenure = new Tenure(join, join.number("gen").getAsLong(), membership);
            owners.computeIfAbsent(new GroupPartition(member.group(), key), first -> new ArrayList<>())
                    .add(tenure);
            membership.held.computeIfAbsent(key, first -> new ArrayList<>()).add(tenure);
        }
    }

    private static void confirm(Operation commit, Map<Member, Membership> members) {
        Membership membership = members.get(member(commit));
        if (membership != null && commit.isOk() && commit.number("memberEpoch").isPresent()) {
            membership.lastCommitBegin = commit.begin();
        }
    }

    private static void release(Operation revoke, Map<Member, Membership> members) {
        members.computeIfPresent(member(revoke), (member, membership) -> {
            for (String key : revoke.keys()) {
                List<Tenure> released = membership.held.remove(key);
                if (released != null) {
                    released.forEach(tenure -> tenure.until = revoke.begin());
                }
            }
            return membership.held.isEmpty() ? null : membership;
        });
    }

    private static void releaseAll(Operation crash, Map<Member, Membership> members) {
        members.forEach((member, membership) -> {
            if (member.process() == crash.process()) {
                membership.held.values().forEach(tenures -> tenures.forEach(tenure -> tenure.until = crash.begin()));
            }
        });
        members.keySet().removeIf(member -> member.process() == crash.process());
    }

    /** Finds the tenures that began while an owner of an earlier generation was not fenced. They are sorted by their start. */
    private static List<Finding> earlyHandovers(GroupPartition partition, List<Tenure> tenures) {
        var findings = new ArrayList<Finding>();
        Map<Long, Tenure> unfenced = new TreeMap<>();
        for (Tenure tenure : tenures) {
            unfenced.values().removeIf(old -> old.unfencedUntil() <= tenure.from());
            for (Tenure old : unfenced.values()) {
                // A fenced member can run a delayed callback after its successor's, so the generations must rise too.
                if (old.join.process() != tenure.join.process() && old.generation < tenure.generation) {
                    findings.add(Finding.of(
                            DUAL_OWNERSHIP,
                            partition.toString(),
                            "process " + tenure.join.process() + " was assigned it in generation " + tenure.generation
                                    + " before process " + old.join.process()
                                    + ", which was not fenced, had revoked it",
                            old.join.last(),
                            tenure.join.last()));
                }
            }
            // Generation 0 means unknown, so it is not earlier than another.
            if (tenure.generation > 0) {
                unfenced.putIfAbsent(tenure.join.process(), tenure);
            }
        }
        return findings;
    }

    /**
     * Finds overlapping tenures of one generation, which are sorted by their start. Among the earlier tenures of other processes, only the one that
     * ends last needs to be checked for an overlap.
     */
    private static List<Finding> overlaps(GroupPartition partition, List<Tenure> tenures) {
        var findings = new ArrayList<Finding>();
        @Nullable Tenure lastEnding = null;
        @Nullable Tenure lastEndingOfOthers = null;
        for (Tenure tenure : tenures) {
            Tenure other = lastEnding != null && lastEnding.join.process() != tenure.join.process()
                    ? lastEnding
                    : lastEndingOfOthers;
            if (other != null && tenure.from() < other.until && other.from() < tenure.until) {
                findings.add(finding(partition, other, tenure));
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
        return findings;
    }

    private static Finding finding(GroupPartition partition, Tenure one, Tenure other) {
        return Finding.of(
                DUAL_OWNERSHIP,
                partition.toString(),
                "processes " + one.join.process() + " and " + other.join.process() + " both owned it in generation "
                        + one.generation,
                one.join.last(),
                other.join.last());
    }
}
