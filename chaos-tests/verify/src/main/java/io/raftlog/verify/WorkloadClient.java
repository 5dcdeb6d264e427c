package io.raftlog.verify;

/** A client of the workload. It is restarted after failures until the workload is over. */
public interface WorkloadClient {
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
