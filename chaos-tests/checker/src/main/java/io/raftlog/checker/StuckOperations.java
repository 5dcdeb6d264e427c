package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.STUCK;

import io.raftlog.checker.facts.Facts;
import io.raftlog.history.Operation;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Detects {@code stuck}: an operation never returned. It is reported if the history continues for longer than
 * {@code return_within} (by default {@code max_gap}). This time counts from the start of the operation or from the last
 * fault, whichever is later. An operation is ignored if its process began another one, because then the recorder only
 * missed its completion. Runs in O(n log n).
 */
final class StuckOperations implements Detector {
    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        if (settings.returnWithin().isEmpty() && settings.maxGap().isEmpty()) {
            return Stream.empty();
        }
        long deadline =
                settings.returnWithin().orElseGet(() -> settings.maxGap().orElseThrow());
        long healed = facts.lastFault();
        long end = facts.history().lastTime();
        Map<Long, Operation> lastOfProcess = new HashMap<>();
        facts.operations().forEach(operation -> lastOfProcess.put(operation.process(), operation));
        return lastOfProcess.values().stream()
                .filter(operation -> operation.completion() == null && !operation.is("crash"))
                .filter(operation -> end - Math.max(operation.begin(), healed) > deadline)
                .sorted(Comparator.comparingLong(operation -> operation.invoke().index()))
                .map(operation -> Finding.of(
                        STUCK,
                        "process " + operation.process(),
                        operation.function() + " had not returned " + settings.duration(end - operation.begin())
                                + " later",
                        operation.invoke()));
    }
}
