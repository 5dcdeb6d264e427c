package io.raftlog.verify;

import java.util.Set;

/**
 * The record of an injected fault. Times are values of {@link System#nanoTime()}.
 *
 * <p>Immutable.
 *
 * @param fault an exact description of the fault
 * @param nodes the affected nodes
 * @param effective whether the fault had an effect. For example, cutting an idle link has none
 * @param healedNanos when the fault was healed
 * @param recoveredNanos when the cluster had recovered completely
 * @param problem a description of a failed injection, healing or recovery; empty if there was none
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
