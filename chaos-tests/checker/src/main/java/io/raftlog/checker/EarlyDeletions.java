package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.EARLY_DELETION;

import io.raftlog.checker.facts.Facts;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Detects {@code early-deletion}: the log start offset of a topic without retention ({@code x.retention} is false) is
 * higher than any {@code trim} had requested. The history's {@code begin} operations are the queries for the log start
 * offset. This check is needed because the other detectors accept the loss of any record below the log start offset.
 * Runs in O(n log n).
 */
final class EarlyDeletions implements Detector {
    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        List<Operation> begins = facts.operations("begin").stream()
                .filter(begin -> begin.isOk()
                        && begin.source("retention").flag("retention").equals(Optional.of(false)))
                .sorted(Comparator.comparingLong(Operation::end))
                .toList();
        List<Operation> trims =
                facts.operations("trim").stream().filter(trim -> !trim.isFail()).toList();
        Map<String, Long> requested = new HashMap<>();
        var findings = new ArrayList<Finding>();
        int next = 0;
        for (Operation begin : begins) {
            for (; next < trims.size() && trims.get(next).begin() <= begin.end(); next++) {
                trims.get(next).offsets().forEach((key, offset) -> requested.merge(key, offset.orElse(0), Math::max));
            }
            begin.offsets().forEach((key, start) -> {
                long allowed = Math.max(requested.getOrDefault(key, 0L), settings.logStart(key));
                if (start.orElse(0) > allowed) {
                    String what = "the log begins at " + start.getAsLong() + ", and was trimmed to " + allowed;
                    findings.add(Finding.of(EARLY_DELETION, key, what, begin.last()));
                }
            });
        }
        return findings.stream();
    }
}
