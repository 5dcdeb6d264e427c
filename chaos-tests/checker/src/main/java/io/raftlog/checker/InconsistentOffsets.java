package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.INCONSISTENT_OFFSETS;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.RecordPlacement;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.Event;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * {@code inconsistent-offsets}: different values were acknowledged or read at the same offset, which is never allowed.
 * Reports one finding per offset. Runs in linear time, because the records of each partition are already sorted by
 * offset.
 */
final class InconsistentOffsets implements Detector {
    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        return facts.partitions().stream().flatMap(this::inPartition);
    }

    private Stream<Finding> inPartition(PartitionFacts partition) {
        List<RecordPlacement> log = partition.placements();
        var findings = new ArrayList<Finding>();
        int begin = 0;
        while (begin < log.size()) {
            int end = begin + 1;
            while (end < log.size() && log.get(end).offset() == log.get(begin).offset()) {
                end++;
            }
            if (end - begin > 1) {
                findings.add(finding(partition.key(), log.subList(begin, end)));
            }
            begin = end;
        }
        return findings.stream();
    }

    /**
     * Describes the conflict at one offset. The placements have different values, because a value is recorded at most
     * once per offset.
     */
    private static Finding finding(String key, List<RecordPlacement> sameOffset) {
        List<Trace> traces = sameOffset.stream()
                .map(RecordPlacement::trace)
                .limit(Verdict.MAX_EXAMPLES)
                .toList();
        String values = traces.stream().map(trace -> trace.value().toString()).collect(Collectors.joining(" and "));
        List<Event> events = traces.stream().map(InconsistentOffsets::witness).toList();
        return new Finding(
                INCONSISTENT_OFFSETS, key, "offset " + sameOffset.get(0).offset() + " holds " + values, events);
    }

    private static Event witness(Trace trace) {
        return trace.firstReader()
                .orElseGet(() -> trace.writer().map(Operation::last).orElseThrow());
    }
}
