package io.raftlog.fault;

import java.util.Set;

/**
 * A fault that can be injected into a cluster and healed. It names its nodes, so that a caller that injects several can
 * spare a majority.
 *
 * <p>Immutable: {@link #heal} inspects the cluster to find out what it must undo.
 */
public interface Fault {
    FaultKind kind();

    /** The nodes that may be unavailable during the fault, including nodes that it affects one after the other. */
    Set<Integer> nodes();

    /** How many nodes the fault affects at the same time. */
    default int brokenAtOnce() {
        return nodes().size();
    }

    /** Whether the fault lasts until it is healed; if not, it is over when {@link #inject} returns. */
    default boolean lasts() {
        return true;
    }

    void inject(Testbed testbed);

    /**
     * Ends the fault, so that its nodes can recover. May be called repeatedly, and after a failed injection; does
     * nothing if there is nothing to heal.
     */
    void heal(Testbed testbed);

    /** An exact description of the fault, for the output and the history. */
    String description();
}
