package io.raftlog.raft.transport;

import java.util.ArrayDeque;
import java.util.function.LongConsumer;

/**
 * Tracks the in-flight append requests to one follower, excluding heartbeats. Requests are grouped into numbered
 * <em>runs</em>. A failure or a log mismatch starts a new run, and replies to earlier runs are ignored. A run has only
 * one request in flight until a reply shows that the logs match.
 *
 * <p>Thread-safe.
 */
final class AppendWindow {
    /** The maximum number of in-flight requests. A larger window would only resend more data after a failure. */
    private static final int MAX_IN_FLIGHT = 16;

    static final long NONE = -1;

    private record Sent(long callId, long firstIndex) {}

    /** The in-flight requests of the current run, oldest first. */
    private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();

    private long run;
    private boolean logsMatch;
    /** The number of runs that have failed since the last reply. */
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
     * Adds a request to the window. Returns false if the request's run has already ended.
     *
     * @param moveNext advances the follower's next index past the request's entries
     */
    synchronized boolean add(long requestRun, long callId, long firstIndex, Runnable moveNext) {
        if (requestRun != run) {
            return false;
        }
        inFlight.add(new Sent(callId, firstIndex));
        moveNext.run();
        return true;
    }

    /** Removes a request from the window after the follower has accepted its entries. */
    synchronized void accepted(long requestRun, long callId) {
        if (requestRun == run) {
            inFlight.removeIf(sent -> sent.callId() == callId);
            logsMatch = true;
        }
    }

    /** Resets the failure count after any reply. Returns whether there were failures before the reply. */
    synchronized boolean onReply() {
        boolean failed = failures > 0;
        failures = 0;
        return failed;
    }

    /**
     * Ends a run after a failure.
     *
     * @param resendFrom receives the first index of the oldest in-flight request, or {@link #NONE}
     * @return the number of consecutive failed runs; 0 if this run had already ended
     */
    synchronized int fail(long endedRun, LongConsumer resendFrom) {
        Sent oldest = inFlight.peekFirst();
        return end(endedRun, () -> resendFrom.accept(oldest == null ? NONE : oldest.firstIndex())) ? ++failures : 0;
    }

    /**
     * Ends the run {@code endedRun} and starts a new one, unless that run has already ended. Returns whether a new run
     * was started.
     */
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
