package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.RESUME_SKIP;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Detects {@code resume-skip}: a consumer group that resumed from its committed offset skipped a record that still
 * existed. The check applies to single-member groups that commit their position and record their
 * {@code auto.offset.reset} in the history's event field {@code x.reset}. Runs in O(n log n).
 *
 * <p>A member may skip deleted records. In the history, a query of the log start offset is an operation named
 * {@code begin}. That offset never decreases, so the first such query after a commit shows which records may have been
 * deleted before the commit. A commit without a later query is not checked. With {@code auto.offset.reset=latest}, the
 * member may skip any record if the group had no committed offset, or one below the log start offset.
 */
final class ResumeSkips implements Detector {
    private static final long NO_OFFSET = -1;

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        Map<GroupPartition, List<Commit>> commits = new TreeMap<>(Commit.all(facts));
        commits.values().removeIf(all -> all.get(0).operation().text("reset").isEmpty());
        Map<GroupPartition, Set<Long>> delivered = delivered(facts, commits.keySet());
        Map<String, NavigableMap<Long, Long>> starts = starts(facts);
        var findings = new ArrayList<Finding>();
        commits.forEach((place, groupCommits) -> facts.partition(place.key())
                .ifPresent(partition -> findings.addAll(skips(
                        place,
                        partition,
                        groupCommits,
                        delivered.getOrDefault(place, Set.of()),
                        starts.getOrDefault(place.key(), new TreeMap<>())))));
        return findings.stream();
    }

    private static List<Finding> skips(
            GroupPartition place,
            PartitionFacts partition,
            List<Commit> commits,
            Set<Long> delivered,
            NavigableMap<Long, Long> starts) {
        var findings = new ArrayList<Finding>();
        long committed = NO_OFFSET;
        int next = 0;
        for (Commit commit : commits) {
            Operation operation = commit.operation();
            Map.Entry<Long, Long> start = starts.higherEntry(operation.begin());
            if (start == null) {
                break;
            }
            boolean mayJump = operation.text("reset").orElse("").equals("latest") && committed < start.getValue();
            var skipped = new ArrayList<Long>();
            for (; next < partition.order().size() && partition.order().offset(next) < commit.offset(); next++) {
                long offset = partition.order().offset(next);
                if (!mayJump && offset >= start.getValue() && !delivered.contains(offset)) {
                    skipped.add(offset);
                }
            }
            if (!skipped.isEmpty()) {
                String what = "advanced to %d and never received %d records from %d on, although the log began at %d"
                        .formatted(commit.offset(), skipped.size(), skipped.get(0), start.getValue());
                findings.add(Finding.of(RESUME_SKIP, place.toString(), what, operation.last()));
            }
            if (operation.isOk()) {
                committed = Math.max(committed, commit.offset());
            }
        }
        return findings;
    }

    private static Map<GroupPartition, Set<Long>> delivered(Facts facts, Set<GroupPartition> checked) {
        Map<GroupPartition, Set<Long>> delivered = new HashMap<>();
        checked.forEach(place -> delivered.put(place, new HashSet<>()));
        for (Operation poll : facts.operations("poll")) {
            poll.polls()
                    .forEach(polled -> polled.forEach((key, reads) -> {
                        Set<Long> offsets =
                                delivered.get(new GroupPartition(poll.text("g").orElse(""), key));
                        if (offsets != null) {
                            reads.forEach(read -> offsets.add(read.offset()));
                        }
                    }));
        }
        return delivered;
    }

    /**
     * For each partition, maps the start time of each query for the log start offset (a {@code begin} operation) to the
     * highest log start offset returned so far.
     */
    private static Map<String, NavigableMap<Long, Long>> starts(Facts facts) {
        Map<String, NavigableMap<Long, Long>> starts = new HashMap<>();
        Map<String, Long> highest = new HashMap<>();
        for (Operation begin : facts.operations("begin")) {
            for (Map.Entry<String, OptionalLong> response : begin.offsets().entrySet()) {
                if (begin.isOk() && response.getValue().isPresent()) {
                    long start =
                            highest.merge(response.getKey(), response.getValue().getAsLong(), Math::max);
                    starts.computeIfAbsent(response.getKey(), key -> new TreeMap<>())
                            .put(begin.begin(), start);
                }
            }
        }
        return starts;
    }
}
