package io.raftlog.raft.transport;

import java.util.ArrayDeque;
import java.util.function.LongConsumer;

/**
 * The requests with entries that are in flight to one follower. Each request belongs to a <em>run</em>. After a
 * failure, or a reply that the follower's log does not match, a new run starts and replies to earlier requests are
 * ignored. A run has only one request in flight until a reply shows that the logs match.
 *
 * <p>Thread-safe.
 */
final class AppendWindow {
    /** The most requests in flight, each of up to 2 MiB. A larger window would only waste more after a failure. */
    private static final int MAX_IN_FLIGHT = 16;

    static final long NONE = -1;

    private record Sent(long callId, long firstIndex) {}

    /** Requests of the present run, oldest first. */
    private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();

    private long run;
    private boolean logsMatch;
    /** Runs that failed since the last reply. */
    private int failures;

    synchronized long run() {
        return run;
    }

    synchronized boolean isEmpty() {
        return inFlight.isEmpty();
    }

    synchronized boolean isFull() {
        return inFlight.size() >= (logsMatch ? MAX_IN_FLIGHT : 1);
    }

    /** Whether the follower has accepted everything it was sent, and nothing has failed since. */
    synchronized boolean isIdle() {
        return logsMatch && inFlight.isEmpty() && failures == 0;
    }

    /**
     * Adds a request, unless its run is over.
     *
     * @param moveNext advances the follower's next index past the request
     */
    synchronized boolean add(long ofRun, long callId, long firstIndex, Runnable moveNext) {
        if (ofRun != run) {
            return false;
        }
        inFlight.add(new Sent(callId, firstIndex));
        moveNext.run();
        return true;
    }

    /** The follower has accepted a request's entries. */
    synchronized void accepted(long ofRun, long callId) {
        if (ofRun == run) {
            inFlight.removeIf(sent -> sent.callId() == callId);
            logsMatch = true;
        }
    }

    /** The follower has replied, with any result. Returns whether the last run had failed. */
    synchronized boolean onReply() {
        boolean failed = failures > 0;
        failures = 0;
        return failed;
    }

    /**
     * Ends a run after a failure.
     *
     * @param resendFrom gets the first index of the oldest request in flight, or {@link #NONE}
     * @return number of failed runs in a row; 0 if this run had already ended
     */
    synchronized int fail(long endedRun, LongConsumer resendFrom) {
        Sent oldest = inFlight.peekFirst();
        return end(endedRun, () -> resendFrom.accept(oldest == null ? NONE : oldest.firstIndex())) ? ++failures : 0;
    }

    /** Like {@link #beginRun}, unless the run has already ended. */
    synchronized boolean end(long endedRun, Runnable setNext) {
        if (endedRun != run) {
            return false;
        }
        beginRun(setNext);
        return true;
    }

    /** @param setNext sets the follower's next index for the new run */
    synchronized void beginRun(Runnable setNext) {
        setNext.run();
        run++;
        logsMatch = false;
        inFlight.clear();
    }
}
