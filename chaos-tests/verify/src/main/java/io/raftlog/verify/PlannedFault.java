package io.raftlog.verify;

import io.raftlog.fault.FaultKind;
import java.time.Duration;
import java.util.Optional;

/**
 * A fault whose node is not selected yet.
 *
 * <p>Immutable.
 *
 * @param afterAcks how many records of the first partition must be acknowledged after the last fault
 * @param pause the delay after that
 * @param hold how long it lasts; ignored for faults that do not last
 * @param seed of all other random decisions
 * @param overlap a second fault on the same node
 */
public record PlannedFault(
        FaultKind kind,
        FaultTarget target,
        int afterAcks,
        Duration pause,
        Duration hold,
        long seed,
        Optional<Overlap> overlap) {
    public PlannedFault {
        if (afterAcks < 0 || pause.isNegative() || hold.isNegative()) {
            throw new IllegalArgumentException("the counts and durations of a fault must not be negative");
        }
    }

    /** Without a second fault. */
    public PlannedFault(FaultKind kind, FaultTarget target, int afterAcks, Duration pause, Duration hold, long seed) {
        this(kind, target, afterAcks, pause, hold, seed, Optional.empty());
    }

    public PlannedFault overlappedBy(Overlap second) {
        return new PlannedFault(kind, target, afterAcks, pause, hold, seed, Optional.of(second));
    }
}
