package io.raftlog.verify.nodelog;

import io.raftlog.checker.InvariantViolations;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Finds suspicious records in a node's log that have no {@link Explanation}. A record is suspicious if it has level
 * ERROR, or reports a broken invariant at any level.
 *
 * <p>Immutable.
 */
public final class NodeLogChecker {
    private final List<FaultPeriod> faults;

    /** @param faults all faults of the run */
    public NodeLogChecker(int node, List<FaultPeriod> faults) {
        this.faults =
                faults.stream().filter(fault -> fault.nodes().contains(node)).toList();
    }

    public boolean isUnexplained(LogRecord record) {
        boolean suspicious = record.level().equals("ERROR")
                || InvariantViolations.in(record.text()).isPresent();
        return suspicious && explanation(record).isEmpty();
    }

    /** Returns the first explanation that matches the record, if any. */
    Optional<Explanation> explanation(LogRecord record) {
        return Arrays.stream(Explanation.values())
                .filter(each -> each.explains(record, faults))
                .findFirst();
    }
}
