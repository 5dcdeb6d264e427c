package io.raftlog.verify.nodelog;

import io.raftlog.checker.InvariantViolations;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Finds records in a node's log that need an explanation and have none: every record at level ERROR needs one, and so
 * does a broken invariant at any level.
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

    /** Why a record that looks like a defect is expected. */
    Optional<Explanation> explanation(LogRecord record) {
        return Arrays.stream(Explanation.values())
                .filter(each -> each.explains(record, faults))
                .findFirst();
    }
}
