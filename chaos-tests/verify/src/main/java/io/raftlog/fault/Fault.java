package io.raftlog.fault;

import java.util.Set;

/**
 * A fault that can be injected into a cluster and healed. A fault reports the nodes that it affects, so that the caller
 * can keep a majority healthy.
 *
 * <p>Immutable. {@link #heal} inspects the cluster to determine what to undo.
 */
public interface Fault {
    FaultKind kind();

    /** Returns all nodes that may be unavailable at some time during the fault. */
    Set<Integer> nodes();

    /** How many nodes the fault affects at the same time. */
    default int brokenAtOnce() {
        return nodes().size();
    }

    /**
     * Returns whether the fault persists until {@link #heal} is called. If false, the fault is over when
     * {@link #inject} returns.
     */
    default boolean lasts() {
        return true;
    }

    /** Gives a healthy cluster the history that this fault needs. Returns whether the cluster has to recover from that. */
    default boolean prepare(Testbed testbed) {
        return false;
    }

    void inject(Testbed testbed);

    /**
     * Ends the fault, so that its nodes can recover. May be called repeatedly, and after a failed injection; does
     * nothing if there is nothing to heal.
     */
    void heal(Testbed testbed);

    /** Waits until the cluster has repaired what only the fault knows of. Called once all faults are healed. */
    default void awaitRepair(Testbed testbed) {}

    /** An exact description of the fault, for the output and the history. */
    String description();
}
