package io.raftlog.verify;

import java.util.List;

/** A client of the workload. It is restarted after failures until the workload is over. */
public interface WorkloadClient {
    /** Creates the clients that an option adds to a run. */
    interface Factory {
        Factory NONE = (plan, journal, stop) -> List.of();

        List<WorkloadClient> create(WorkloadPlan plan, WorkloadJournal journal, StopSignal stop);
    }

    /** The client's name, which is part of its thread's name. */
    String name();

    /**
     * Connects, runs operations and disconnects. Returns when the workload stops or the client needs a new connection.
     */
    void run() throws InterruptedException;

    /** Closes resources that are shared by all calls of {@link #run}. Called after the last call. */
    default void end() {}

    /**
     * Runs the client's last operations, after {@link #end}, when all faults are healed and the nodes have restarted.
     */
    default void finish() throws InterruptedException {}
}
