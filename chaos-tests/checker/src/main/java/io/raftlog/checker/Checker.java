package io.raftlog.checker;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.History;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Checks a history with all detectors. The check is a pure function and runs in O(n log n), except for the
 * linearizability search over topic operations, which is bounded and may give up.
 *
 * <p>Immutable.
 */
public final class Checker {
    private static final List<Detector> DETECTORS = List.of(
            new ImpossibleReads(),
            new InconsistentOffsets(),
            new ReplicaDumps(),
            new Duplicates(),
            new AckOffsets(),
            new OffsetGaps(),
            new Losses(),
            new EarlyDeletions(),
            new CompactedKeys(),
            new TransactionAtomicity(),
            new ExactlyOnce(),
            new TransactionCycles(),
            new Linearizability(),
            new SendOrder(),
            new OvertakenSends(),
            new OrderWithinPolls(),
            new OrderBetweenPolls(),
            new RealtimeLag(),
            new CommittedOffsets(),
            new ZombieCommits(),
            new DualOwnership(),
            new GroupSkips(),
            new ResumeSkips(),
            new QueueDeliveries(),
            new Availability(),
            new StuckOperations(),
            new UnexpectedErrors());

    private Checker() {}

    public static Verdict check(History history, Settings settings) {
        Facts facts = Facts.of(history, settings::logStart);
        Map<Anomaly, Occurrences> occurrences = new EnumMap<>(Anomaly.class);
        TopicRegisters.Result topics = TopicRegisters.check(facts);
        Stream.concat(
                        DETECTORS.stream().flatMap(detector -> detector.find(facts, settings)),
                        topics.findings().stream())
                .forEach(finding -> occurrences
                        .computeIfAbsent(finding.anomaly(), a -> new Occurrences())
                        .add(finding));
        // An EnumMap keeps the order of the anomalies, root causes first.
        List<Verdict.Case> cases = occurrences.entrySet().stream()
                .map(entry -> entry.getValue().toCase(entry.getKey()))
                .toList();
        return new Verdict(cases, topics.undecided(), unseen(facts));
    }

    private static long unseen(Facts facts) {
        return facts.partitions().stream()
                .flatMap(partition -> partition.traces().stream())
                .filter(Trace::isAcknowledged)
                .filter(trace -> trace.firstReader().isEmpty())
                .count();
    }

    /** The number of occurrences of an anomaly, and its first examples. */
    private static final class Occurrences {
        private final List<Finding> examples = new ArrayList<>();
        private long count;

        void add(Finding finding) {
            count++;
            if (examples.size() < Verdict.MAX_EXAMPLES) {
                examples.add(finding);
            }
        }

        Verdict.Case toCase(Anomaly anomaly) {
            return new Verdict.Case(anomaly, count, examples);
        }
    }
}
