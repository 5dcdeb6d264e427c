package io.raftlog.fault;

import java.util.Set;

/**
 * A fault that can be injected into a cluster and healed. It names its nodes, so that a caller that injects several can
 * spare a majority.
 *
 * <p>Immutable: healing inspects the cluster to find out what is necessary.
 */
public interface Fault {
    FaultKind kind();

    /** The nodes that may be unavailable while it lasts, including those that it affects one after the other. */
    Set<Integer> nodes();

    /** How many of its nodes it affects at the same time. */
    default int brokenAtOnce() {
        return nodes().size();
    }

    /** Whether it lasts until it is healed; if not, it is over when {@link #inject} returns. */
    default boolean lasts() {
        return true;
    }

    void inject(Testbed testbed);

    /**
     * Ends the fault, so that its nodes can recover. May be called repeatedly, and after a failed injection; does
     * nothing if there is nothing to heal.
     */
    void heal(Testbed testbed);

    /** Exactly what it does, for the output and the history. */
    String description();
}
