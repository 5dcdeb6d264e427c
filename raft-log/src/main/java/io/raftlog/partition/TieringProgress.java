package io.raftlog.partition;

import com.google.common.collect.Comparators;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one replica knows about the bucket, what it may do there next, and since when that fails. {@link ReplicaTiering} does the I/O.
 *
 * <p>The caller offers each {@link Action} in turn to {@link #begin}, and reports the outcome of those that it may run. Each has its own
 * backoff, so an object that cannot be read holds up no upload.
 *
 * <p>Pure: the caller passes the time and the replica's state. Thread-safe, but one action runs at a time.
 */
public final class TieringProgress {
    private static final Duration MIN_BACKOFF = Duration.ofSeconds(1);

    /** An object that stays damaged is read in each repair, which may take only this fraction of a thread's time. */
    private static final int REPAIR_TIME_FRACTION = 4;

    /** The store may hang for much longer than this, so an action that takes longer counts as failing. */
    static final Duration TIMEOUT = Duration.ofMinutes(5);

    /** Replaces {@link #TIMEOUT} for an upload, with the time to write its bytes and read them back at the least rate. */
    static final Duration UPLOAD_TIMEOUT = Duration.ofMinutes(1);

    private static final int MIN_BYTES_PER_SECOND = 1 << 20;

    /** What the last listing of the partition's objects has shown. */
    public enum State {
        /** Nothing is known. A replica begins here, and returns with each change of its role, and when an object has vanished. */
        UNLISTED,
        /** The bucket has no object, and the disk has all records. Only other partitions can tell whether it is the right bucket. */
        EMPTY,
        /** The bucket has objects of the partition. */
        IN_USE,
        /** The log has lost its start in a recovery, and a manifest has it. */
        RESTORING,
        /** The bucket has no trace of the records before the first local one. Nothing is written or deleted until that changes. */
        WRONG
    }

    /** What a replica does with the bucket, in the order of a turn. */
    public enum Action {
        LIST,
        RESTORE_LOG_START,
        /** Uploads missing and damaged segments again. */
        REPAIR,
        /** Repeats the downloads that have failed for consumers. */
        RETRY_DOWNLOADS,
        /** Reads the records for which a retired copy is kept. */
        VERIFY,
        /** Asks the leader what is uploaded. A full disk refuses the Raft entries before those that say so. */
        FETCH_UPLOADS,
        DELETE_LOCAL_SEGMENTS,
        WRITE_MANIFEST,
        COPY_SEGMENTS,
        DELETE_REMOTE_SEGMENTS
    }

    /**
     * The replica's side of a decision.
     *
     * @param leaderTerm 0 on a follower
     * @param startLost see {@link io.raftlog.log.remote.RemoteSegments#startLost}
     * @param hasRemoteOnly whether its disk lacks records of the log
     * @param failedDownload why consumers cannot read some of those
     */
    public record Replica(
            long leaderTerm,
            boolean startLost,
            boolean hasRemoteOnly,
            boolean hasDamage,
            boolean hasUnverified,
            Optional<String> failedDownload) {}

    /**
     * The node's side of a decision.
     *
     * @param trustsBucket whether none of its replicas {@linkplain #doubtsBucket doubts} the bucket
     * @param sweep counts the times that it has read the claims
     */
    public record Node(boolean trustsBucket, boolean diskIsShort, long sweep) {}

    /** Something that has failed without a success in between. */
    public record Trouble(long sinceNanos, String reason) {
        /** Returns the trouble with a new reason. It begins now, unless it has begun before. */
        public static Trouble continued(@Nullable Trouble before, String reason, long nowNanos) {
            return new Trouble(before == null ? nowNanos : before.sinceNanos(), reason);
        }

        public boolean hasLasted(Duration time, long nowNanos) {
            return nowNanos - sinceNanos >= time.toNanos();
        }
    }

    private record Running(Action action, long beganNanos, long deadlineNanos, long sweep) {}

    private final Duration maxBackoff;
    private final Map<Action, Trouble> failures = new EnumMap<>(Action.class);
    private final Map<Action, Long> notBeforeNanos = new EnumMap<>(Action.class);

    private State state = State.UNLISTED;
    private Replica replica = new Replica(0, false, true, false, false, Optional.empty());
    private Node node = new Node(false, false, 0);
    private @Nullable Running running;
    private @Nullable Trouble unreadable;
    private @Nullable Trouble damaged;

    /** Whether the listing in progress began before the last {@link #forgetListing}. */
    private boolean isListingStale;

    /** A repair writes, so each needs a listing before it. */
    private boolean mayRepair;

    private long swept;

    /** @param maxBackoff also the interval at which a replica looks whether damage has ended */
    public TieringProgress(Duration maxBackoff) {
        this.maxBackoff = maxBackoff;
    }

    public synchronized State state() {
        return state;
    }

    /** Takes note of the replica and its node. It may be called while an action runs. */
    public synchronized void observe(Replica latest, Node latestNode, long nowNanos) {
        if (latest.leaderTerm() != replica.leaderTerm() || latest.startLost() != replica.startLost()) {
            forgetListing();
        }
        replica = latest;
        node = latestNode;
        unreadable = latest.failedDownload()
                .map(reason -> Trouble.continued(unreadable, reason, nowNanos))
                .orElse(null);
        damaged = latest.hasDamage() ? Trouble.continued(damaged, "objects are missing or damaged", nowNanos) : null;
        failures.keySet().removeIf(action -> !isNeeded(action));
    }

    /** Records that the bucket may have been emptied or replaced. */
    public synchronized void forgetListing() {
        state = State.UNLISTED;
        isListingStale = true;
        notBeforeNanos.remove(Action.LIST);
    }

    /** Whether this replica has found the bucket wrong, or may be about to. */
    public synchronized boolean doubtsBucket() {
        return state == State.WRONG || (state == State.UNLISTED && (replica.hasRemoteOnly() || replica.startLost()));
    }

    private boolean isNeeded(Action action) {
        boolean leads = replica.leaderTerm() != 0;
        return switch (action) {
            case LIST -> state == State.UNLISTED || state == State.WRONG || replica.hasDamage();
            case RESTORE_LOG_START -> leads && replica.startLost();
            case REPAIR -> replica.hasDamage();
            case RETRY_DOWNLOADS -> replica.failedDownload().isPresent();
            case VERIFY -> replica.hasUnverified();
            case FETCH_UPLOADS -> !leads && node.diskIsShort();
            case DELETE_LOCAL_SEGMENTS -> true;
            case WRITE_MANIFEST, COPY_SEGMENTS -> leads;
            case DELETE_REMOTE_SEGMENTS -> leads && swept != node.sweep();
        };
    }

    private boolean isAllowed(Action action) {
        boolean mayDelete = !replica.startLost() && (state == State.IN_USE || state == State.EMPTY);
        boolean mayWrite = mayDelete && (state == State.IN_USE || node.trustsBucket());
        return switch (action) {
            case LIST, RETRY_DOWNLOADS, VERIFY -> true;
            case RESTORE_LOG_START -> state == State.RESTORING;
            case FETCH_UPLOADS, DELETE_LOCAL_SEGMENTS, DELETE_REMOTE_SEGMENTS -> mayDelete;
            case REPAIR -> mayWrite && mayRepair;
            case WRITE_MANIFEST -> mayWrite;
            // An upload is in vain while no manifest can list it.
            case COPY_SEGMENTS -> mayWrite && !failures.containsKey(Action.WRITE_MANIFEST);
        };
    }

    /** Returns whether an action is to run now. If so, {@link #onSuccess}, {@link #onFailure} or {@link #onAbandoned} must follow. */
    public synchronized boolean begin(Action action, long nowNanos) {
        if (!isNeeded(action) || !isAllowed(action) || nowNanos - notBeforeNanos.getOrDefault(action, nowNanos) < 0) {
            return false;
        }
        isListingStale = false;
        running = new Running(action, nowNanos, nowNanos + TIMEOUT.toNanos(), node.sweep());
        return true;
    }

    /** Records the result of {@link Action#LIST}, before its outcome. */
    public synchronized void onListed(State found) {
        if (!isListingStale) {
            state = found;
            mayRepair = true;
        }
    }

    /** Records that the running action waits for the node's rate limit, which is no trouble however long it takes. */
    public synchronized void onThrottled(long nowNanos) {
        setDeadline(nowNanos + Long.MAX_VALUE / 2);
    }

    /** Records that the running action begins to upload a segment. */
    public synchronized void onUpload(int bytes, long nowNanos) {
        setDeadline(nowNanos
                + UPLOAD_TIMEOUT.plusSeconds(2L * bytes / MIN_BYTES_PER_SECOND).toNanos());
    }

    private void setDeadline(long deadlineNanos) {
        Running run = Objects.requireNonNull(running);
        running = new Running(run.action(), run.beganNanos(), deadlineNanos, run.sweep());
    }

    /** @param hasMore whether the action has done some work, and more is likely */
    public synchronized void onSuccess(boolean hasMore, long nowNanos) {
        Running run = end();
        failures.remove(run.action());
        switch (run.action()) {
            case LIST -> pause(Action.LIST, isListingStale ? Duration.ZERO : maxBackoff, nowNanos);
            case FETCH_UPLOADS -> pause(Action.FETCH_UPLOADS, hasMore ? Duration.ZERO : maxBackoff, nowNanos);
            case REPAIR -> {
                mayRepair = false;
                Duration rest = Duration.ofNanos(REPAIR_TIME_FRACTION * (nowNanos - run.beganNanos()));
                pause(Action.REPAIR, rest, nowNanos);
            }
            case WRITE_MANIFEST, COPY_SEGMENTS -> state = hasMore && state == State.EMPTY ? State.IN_USE : state;
            case DELETE_REMOTE_SEGMENTS -> swept = hasMore ? swept : run.sweep();
            case RESTORE_LOG_START, RETRY_DOWNLOADS, VERIFY, DELETE_LOCAL_SEGMENTS -> {}
        }
    }

    /** Returns whether the failure is the action's first in a row. The backoff is as long as the trouble has lasted, so it doubles. */
    public synchronized boolean onFailure(String reason, long nowNanos) {
        Running run = end();
        Trouble before = failures.get(run.action());
        Trouble trouble = Trouble.continued(before, reason, Math.min(0, run.deadlineNanos() - nowNanos) + nowNanos);
        failures.put(run.action(), trouble);
        mayRepair &= run.action() != Action.REPAIR;
        Duration lasted = Comparators.max(MIN_BACKOFF, Duration.ofNanos(nowNanos - trouble.sinceNanos()));
        pause(run.action(), Comparators.min(lasted, maxBackoff), nowNanos);
        return before == null;
    }

    /** Records that the action has ended for a reason that is not the bucket's, such as a damaged local segment. */
    public synchronized void onAbandoned(long nowNanos) {
        pause(end().action(), maxBackoff, nowNanos);
    }

    private Running end() {
        Running run = Objects.requireNonNull(running);
        running = null;
        return run;
    }

    private void pause(Action action, Duration time, long nowNanos) {
        notBeforeNanos.put(action, nowNanos + time.toNanos());
    }

    /** The running action, if it has outlasted its timeout. */
    public synchronized Optional<Trouble> hang(long nowNanos) {
        return Optional.ofNullable(running)
                .filter(run -> nowNanos - run.deadlineNanos() >= 0)
                .map(run -> new Trouble(run.deadlineNanos(), "a request does not finish"));
    }

    /** The oldest trouble: an action that fails or hangs, or records that consumers cannot read. */
    public synchronized Optional<Trouble> trouble(long nowNanos) {
        return Stream.of(Stream.ofNullable(unreadable), failures.values().stream(), hang(nowNanos).stream())
                .flatMap(each -> each)
                .min(Comparator.comparingLong(trouble -> trouble.sinceNanos() - nowNanos));
    }

    /** Since when objects are known to be missing or damaged. */
    public synchronized Optional<Trouble> damage() {
        return Optional.ofNullable(damaged);
    }
}
