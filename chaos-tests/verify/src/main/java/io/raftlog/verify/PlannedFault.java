package io.raftlog.verify;

import io.raftlog.fault.FaultKind;
import java.time.Duration;
import java.util.Optional;

/**
 * A fault whose node is not selected yet.
 *
 * <p>Immutable.
 *
 * @param afterAcks the number of acknowledgements in partition 0 to wait for, counted from the end of the previous
 *     fault
 * @param pause an additional delay before the fault is injected
 * @param hold how long the fault lasts; ignored for faults that end by themselves
 * @param seed the seed for all other random decisions
 * @param overlap a second fault during this one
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

    /** Creates a planned fault without an overlapping second fault. */
    public PlannedFault(FaultKind kind, FaultTarget target, int afterAcks, Duration pause, Duration hold, long seed) {
        this(kind, target, afterAcks, pause, hold, seed, Optional.empty());
    }

    public PlannedFault overlappedBy(Overlap second) {
        return new PlannedFault(kind, target, afterAcks, pause, hold, seed, Optional.of(second));
    }
}
