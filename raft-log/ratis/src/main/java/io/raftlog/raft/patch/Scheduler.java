package io.raftlog.raft.patch;

/** Does the work of one replica's threads. Ratis' changed classes find it in {@link #CURRENT} during each step of that replica. */
public interface Scheduler {
    ScopedValue<Scheduler> CURRENT = ScopedValue.newInstance();

    /** Starts the replica's election. */
    void startElection(Runnable election);

    /** Starts a task of the election that sends a vote request, and waits for its reply. */
    void requestVote(Runnable request);

    /** Lets the election wait until one of those tasks has ended. It may return earlier. */
    void awaitVote(long timeoutNanos);

    /** Starts the timer of the replica's new leader state. */
    void startLeader();

    /** Queues an event of the replica's leader state. */
    void submit(Object leaderEvent);
}
