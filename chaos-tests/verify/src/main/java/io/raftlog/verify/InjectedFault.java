package io.raftlog.verify;

import java.util.Set;

/**
 * A fault that was injected, and its effect. Times are nanoseconds of the recorder's clock.
 *
 * <p>Immutable.
 *
 * @param fault exactly what was done
 * @param nodes the affected nodes
 * @param effective whether it had an effect: a cut link that was not used had none
 * @param healedNanos when it was healed
 * @param recoveredNanos when the cluster had recovered completely
 * @param problem what failed in the fault itself, or had not recovered after the timeout; empty if nothing
 */
public record InjectedFault(
        String kind,
        String fault,
        Set<Integer> nodes,
        boolean effective,
        long beganNanos,
        long healedNanos,
        long recoveredNanos,
        String problem) {
    public InjectedFault {
        nodes = Set.copyOf(nodes);
    }
}
