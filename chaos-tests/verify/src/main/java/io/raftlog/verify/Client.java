package io.raftlog.verify;

/** A client of the workload. It is restarted after failures until the workload is over. */
public interface Client {
    /** Part of its thread's name. */
    String name();

    /**
     * Connects, works and closes. Returns when it is asked to stop or wants a new connection, or throws what ended it.
     */
    void life() throws InterruptedException;

    /** Closes what it has kept between its lives. Called once, after the last. */
    default void end() {}

    /** Makes its last operations, after {@link #end}, when all faults are healed and the nodes have restarted. */
    default void finish() throws InterruptedException {}
}
