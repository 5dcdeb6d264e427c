package io.raftlog.raft.transport;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * What a leader knows about one follower's log in one term, and what it sends that follower next (Raft §5.3; pipelining as in the
 * dissertation, §10.2.2). {@link PipelinedLogAppender} does the I/O.
 *
 * <p>Requests are grouped into numbered <em>runs</em>. A failure, a rejection or a snapshot ends the run and moves the next index. The
 * outcomes of the run's other requests then move it no further, so one broken connection causes one retry.
 *
 * <p>Pure: the caller passes the time and the leader's state. Not thread-safe. All indexes are inclusive, and -1 stands for none.
 */
final class FollowerProgress {
    /** A larger window would only resend more data after a failure. */
    static final int MAX_IN_FLIGHT = 16;

    static final long NONE = -1;

    /** Every group retries a dead node separately, so the backoff doubles up to 0.8 s. */
    private static final long RETRY_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int MAX_DOUBLINGS = 4;
    private static final long SNAPSHOT_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Other groups do not wake this one when they release their part of the {@link AppendBudget}. */
    private static final long BUDGET_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** The maximum sleep while heartbeats are coalesced. A missing confirmation ends it earlier. */
    private static final long COALESCED_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long READ_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    enum State {
        /** The next index is a guess, so only one request with entries is in flight. Each run begins here. */
        PROBE(1),
        /** The follower has accepted a request of this run, so later ones do not wait for replies. */
        REPLICATE(MAX_IN_FLIGHT);

        private final int maxInFlight;

        State(int maxInFlight) {
            this.maxInFlight = maxInFlight;
        }
    }

    /** What the appender does next. */
    enum Action {
        WAIT,
        /** Sends a request without entries. It names the previous entry only if no entries are in flight. */
        HEARTBEAT,
        /** Reads the entries from the next index on, and sends them. */
        APPEND,
        /** Sends a request without entries that names the previous entry, so that the follower accepts its commit index. */
        COMMIT
    }

    /**
     * The leader's side of a decision.
     *
     * @param announcedIndex the commit index that followers should learn without waiting for the next entry
     * @param heartbeatNanos the time until a heartbeat is due; not positive if it is
     * @param noSpaceNanos the rest of the pause that all groups keep after the follower's node had no disk space
     */
    record Leader(long lastIndex, long announcedIndex, long heartbeatNanos, long noSpaceNanos) {}

    /** An AppendEntries request. It has no entries if {@code firstIndex} is {@link #NONE}. */
    record Request(long run, long callId, long previousIndex, long firstIndex, long lastIndex) {
        boolean hasEntries() {
            return firstIndex != NONE;
        }
    }

    /** The requests with entries that are in flight in this run, oldest first. */
    private final ArrayDeque<Request> inFlight = new ArrayDeque<>();

    private State state = State.PROBE;
    private long run;
    private long nextIndex;
    private long matchIndex = NONE;
    private long sentCommitIndex = NONE;

    /** The number of runs that have failed since the last reply. */
    private int failures;

    private long pausedUntilNanos;
    /** Whether the follower had no disk space for the last committed entries. */
    private boolean refusedForSpace;

    private boolean overBudget;
    private boolean reading;

    /** Whether coalesced heartbeats replace those of this group. */
    private boolean coalesced;

    private long readStartedNanos;

    FollowerProgress(long nextIndex, long nowNanos) {
        this.nextIndex = nextIndex;
        this.pausedUntilNanos = nowNanos;
        this.readStartedNanos = nowNanos - READ_TIMEOUT_NANOS;
    }

    State state() {
        return state;
    }

    long run() {
        return run;
    }

    long nextIndex() {
        return nextIndex;
    }

    /** The last entry that the follower is known to have on disk. */
    long matchIndex() {
        return matchIndex;
    }

    boolean hasEntriesInFlight() {
        return !inFlight.isEmpty();
    }

    /** Whether the follower lacks something, and no backoff is running. {@link #decide} may still have to wait for the window. */
    boolean isDue(Leader leader, long nowNanos) {
        return pausedUntilNanos - nowNanos <= 0 && (leader.heartbeatNanos() <= 0 || hasUnsent(leader));
    }

    Action decide(Leader leader, long nowNanos) {
        if (!isDue(leader, nowNanos)) {
            return Action.WAIT;
        }
        if (leader.heartbeatNanos() <= 0) {
            return Action.HEARTBEAT;
        }
        if (!hasRoom() || noSpaceNanos(leader) > 0) {
            return Action.WAIT;
        }
        return nextIndex <= leader.lastIndex() ? Action.APPEND : Action.COMMIT;
    }

    /** How long the appender may sleep, unless an entry, a reply or a finished read wakes it. Not positive if it has work. */
    long waitNanos(Leader leader, long nowNanos) {
        long pause = pausedUntilNanos - nowNanos;
        if (pause > 0) {
            return pause;
        }
        if (noSpaceNanos(leader) > 0) {
            return Math.min(leader.noSpaceNanos(), leader.heartbeatNanos());
        }
        if (hasUnsent(leader) && hasRoom()) {
            return overBudget ? BUDGET_POLL_NANOS : 0;
        }
        return coalesced && !isDue(leader, nowNanos) ? COALESCED_WAIT_NANOS : leader.heartbeatNanos();
    }

    private long noSpaceNanos(Leader leader) {
        return refusedForSpace ? leader.noSpaceNanos() : 0;
    }

    private boolean hasRoom() {
        return !reading && inFlight.size() < state.maxInFlight;
    }

    private boolean hasUnsent(Leader leader) {
        // A follower ignores the commit index of entries that it does not have on disk yet.
        return nextIndex <= leader.lastIndex()
                || (sentCommitIndex < leader.announcedIndex() && matchIndex >= leader.announcedIndex());
    }

    /** Records whether the next request's entries fit the {@link AppendBudget}. */
    void onBudget(boolean acquired) {
        overBudget = !acquired;
    }

    /** Records whether the next request's entries are being read. */
    void setReading(boolean reading) {
        this.reading = reading;
    }

    /** Records a request before it is sent. Returns false if its run has ended; it must then be dropped. */
    boolean onSend(Request request, long commitIndex) {
        if (request.run() != run) {
            return false;
        }
        if (request.hasEntries()) {
            inFlight.add(request);
            // A late reply to an earlier run may have moved the next index further.
            nextIndex = Math.max(nextIndex, request.lastIndex() + 1);
            sentCommitIndex = Math.min(commitIndex, request.lastIndex());
        } else if (request.previousIndex() != NONE) {
            sentCommitIndex = Math.min(commitIndex, matchIndex);
        }
        return true;
    }

    /** Gives up a {@link Action#COMMIT} whose previous entry was purged. The follower gets the commit index with its next entries. */
    void skipCommit(long commitIndex) {
        sentCommitIndex = commitIndex;
    }

    /**
     * Records that the follower has accepted a request. Returns whether the match index has risen.
     *
     * @param durableIndex the last entry of the request, as the follower reports it
     */
    boolean onAccepted(Request request, long durableIndex, long followerCommitIndex) {
        failures = 0;
        if (request.run() == run) {
            inFlight.remove(request);
            state = State.REPLICATE;
        }
        // The reply to a heartbeat has no match index. But the logs match up to the previous entry, and a follower
        // commits only what it has forced. Otherwise a lost reply would make the follower of an idle group seem to lag
        // for ever.
        long matched = Math.max(durableIndex, Math.min(request.previousIndex(), followerCommitIndex));
        if (matched <= matchIndex) {
            return false;
        }
        matchIndex = matched;
        nextIndex = Math.max(nextIndex, matched + 1);
        refusedForSpace = false;
        return true;
    }

    /**
     * Records that the follower's log does not continue with a request.
     *
     * @param hint the index with which the follower suggests to go on
     */
    void onRejected(Request request, long hint) {
        failures = 0;
        if (request.run() == run) {
            // Entries up to the match index need not be sent again, unless the follower has just disproved it.
            long next = request.firstIndex() == matchIndex + 1 ? hint : Math.max(hint, matchIndex + 1);
            beginRun(Math.max(0, next == request.firstIndex() ? next - 1 : next));
        }
    }

    /**
     * Records that a request of this run has got no reply, or an error. Returns the number of consecutive failed runs; 0 if the run had
     * already ended.
     *
     * @param noSpace whether the follower's disk is full
     */
    int onFailure(long failedRun, boolean noSpace, long commitIndex, long nowNanos) {
        sentCommitIndex = NONE; // The request may have carried it.
        if (failedRun != run) {
            return 0;
        }
        Request oldest = inFlight.peekFirst();
        beginRun(oldest == null ? nextIndex : Math.max(matchIndex + 1, Math.min(nextIndex, oldest.firstIndex())));
        // Uncommitted entries are retried sooner, because their commit may need this follower.
        refusedForSpace = noSpace && nextIndex <= commitIndex;
        pausedUntilNanos = nowNanos + (RETRY_BACKOFF_NANOS << Math.min(failures, MAX_DOUBLINGS));
        return ++failures;
    }

    /** Whether the last failure was for lack of space for committed entries, which should pause the other groups too. */
    boolean isRefusedForSpace() {
        return refusedForSpace;
    }

    /** Records that the follower does not have the snapshot yet that it was told to install. */
    void onSnapshotPending(long nowNanos) {
        failures = 0;
        pausedUntilNanos = nowNanos + SNAPSHOT_POLL_NANOS;
    }

    /**
     * Records that the follower needs no snapshot, because its own checkpoint reaches to the leader's log. Nothing was compared, so the
     * match index stays until the follower accepts a request.
     */
    void onSnapshotNotNeeded(long checkpointIndex) {
        failures = 0;
        beginRun(checkpointIndex + 1);
    }

    void onSnapshotInstalled(long lastIndex) {
        failures = 0;
        matchIndex = lastIndex;
        beginRun(lastIndex + 1);
    }

    private void beginRun(long next) {
        run++;
        state = State.PROBE;
        nextIndex = next;
        inFlight.clear();
    }

    /**
     * Records that a linearizable read needs a heartbeat's reply. Ratis may ignore the first one and wait for the group's next, so
     * heartbeats are not coalesced until the read has timed out.
     */
    void onRead(long nowNanos) {
        readStartedNanos = nowNanos;
    }

    /** Whether a coalesced heartbeat may replace this group's own: the follower has accepted all entries, and no read is pending. */
    boolean mayCoalesce(long lastIndex, long nowNanos) {
        return state == State.REPLICATE
                && inFlight.isEmpty()
                && nextIndex > lastIndex
                && nowNanos - readStartedNanos >= READ_TIMEOUT_NANOS;
    }

    /** Records whether the follower confirms the coalesced heartbeats. Returns whether it did before. */
    boolean setCoalesced(boolean confirmed) {
        boolean before = coalesced;
        coalesced = confirmed;
        return before;
    }
}
