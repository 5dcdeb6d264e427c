package io.raftlog.verify;

import java.util.Set;

/**
 * A fault that was injected, and its effect. Times are nanoseconds of the recorder's clock.
 *
 * <p>Immutable.
 *
 * @param fault an exact description of the fault
 * @param nodes the affected nodes
 * @param effective whether the fault had an effect; cutting an unused link has none
 * @param healedNanos when it was healed
 * @param recoveredNanos when the cluster had recovered completely
 * @param problem why injecting or healing failed, or what had not recovered after the timeout; empty if all went well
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
