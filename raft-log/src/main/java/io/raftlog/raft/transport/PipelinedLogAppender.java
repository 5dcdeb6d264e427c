package io.raftlog.raft.transport;

import io.raftlog.raft.NoSpaceException;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates one group's log to one follower. It sends entries without waiting for earlier replies, up to a window
 * (Raft dissertation §10.2.2). If there are no entries, it sends heartbeats, unless {@linkplain CoalescedHeartbeats
 * coalesced ones} replace them.
 *
 * <p>An appender has no thread. It runs in steps, one at a time, on the {@linkplain PeerTransport#senderTo sender} that all groups
 * share. Replies are handled by the connection's reader thread.
 */
final class PipelinedLogAppender extends LogAppenderBase implements CoalescedHeartbeats.Sender {
    private static final Logger LOG = LoggerFactory.getLogger(PipelinedLogAppender.class);
    /** The bytes reserved from the {@link AppendBudget} for an entry whose size is not known yet. */
    private static final long ESTIMATED_ENTRY_BYTES = 256 << 10;

    private static final long BUDGET_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long RETRY_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    /**
     * How many times the retry backoff doubles, which limits it to 0.8 s. The backoff is needed because every group
     * retries a dead node separately.
     */
    private static final int MAX_DOUBLINGS = 4;

    /** The maximum sleep while heartbeats are coalesced. {@link #notConfirmed} wakes the appender earlier. */
    private static final long COALESCED_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long READ_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long SNAPSHOT_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final HeartbeatRounds rounds;
    private final AtomicLong callIds = new AtomicLong();
    private final AppendWindow window = new AppendWindow();
    private final long term;
    private final FollowerLag lag;
    private volatile boolean inSync;

    /**
     * The higher term that the follower has reported, or 0. A step handles it, because that needs a lock that may
     * wait for the disk, and the thread that reads the replies serves all groups.
     */
    private final AtomicLong followerTerm = new AtomicLong();

    /** Whether the follower had no disk space for the last committed entries. */
    private volatile boolean refusedForSpace;
    /** Whether the last attempt to reserve append budget failed. Used only by steps. */
    private boolean overBudget;

    /** The highest commit index that was sent to the follower. */
    private volatile long sentCommitIndex = RaftLog.INVALID_LOG_INDEX;

    /** Whether coalesced heartbeats currently replace this appender's own heartbeats. */
    private volatile boolean coalesced;

    private volatile long heartbeatTriggeredNanos = System.nanoTime() - READ_TIMEOUT_NANOS;

    private final Executor sender;
    /** The wake-ups since the appender was last idle. It starts above 0, so that no step runs before {@link #start}. */
    private final AtomicLong wakeUps = new AtomicLong(1);

    private volatile boolean stopped;
    /** Guarded by this. */
    private @Nullable ScheduledFuture<?> timer;

    /** The next request's entries while they are read. Used only by steps. */
    private @Nullable Read reading;

    /** A batch that holds its bytes of the {@link AppendBudget}. It is obsolete once the window's run has ended. */
    private record Read(long run, @Nullable TermIndex previous, AppendBatch batch) {}

    private volatile long pausedUntilNanos = System.nanoTime();

    PipelinedLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        super(server, leader, follower);
        this.rounds = getServerRpc().rounds(server.getMemberId().getGroupId());
        this.sender = getServerRpc().senderTo(follower.getId());
        this.term = server.getInfo().getCurrentTerm();
        this.lag = new FollowerLag(follower.getNextIndex() == RaftLog.LEAST_VALID_LOG_INDEX, System.nanoTime());
    }

    @Override
    public PeerTransport getServerRpc() {
        return (PeerTransport) super.getServerRpc();
    }

    @Override
    public long getCallId() {
        return callIds.get();
    }

    @Override
    public Comparator<Long> getCallIdComparator() {
        return Long::compare;
    }

    @Override
    public boolean hasPendingDataRequests() {
        return !window.isEmpty();
    }

    @Override
    public synchronized void start() {
        if (!stopped) {
            rounds.register(this);
            getServerRpc().heartbeats().add(this);
            sender.execute(this::step);
        }
    }

    @Override
    public void run() {
        throw new UnsupportedOperationException("the appender's own thread is never started");
    }

    @Override
    public boolean isRunning() {
        return !stopped && super.isRunning();
    }

    /** Does not wait for a step in progress. Ratis builds no request in a later term, so that step is like a delayed message. */
    @Override
    public CompletableFuture<LifeCycle.State> stopAsync() {
        synchronized (this) {
            stopped = true;
            if (timer != null) {
                timer.cancel(false);
            }
        }
        getServerRpc().heartbeats().remove(this);
        rounds.unregister(this);
        getServerRpc().activity().inSyncChanged();
        return super.stopAsync();
    }

    private void wake() {
        if (wakeUps.getAndIncrement() == 0) {
            sender.execute(this::step);
        }
    }

    private void step() {
        if (isRunning()) {
            run(this::sendWhatIsDue, wakeUps.get());
        } else {
            discardRead();
        }
    }

    private interface Part {
        /** Returns the rest of the step if that may block on anything but the follower, and otherwise null. */
        @Nullable
        Part run() throws IOException;
    }

    private void run(Part part, long handledWakeUps) {
        try {
            Part rest = part.run();
            if (rest != null) {
                getServerRpc().runBlockingStep(() -> run(rest, handledWakeUps));
                return;
            }
            long waitNanos = waitNanos();
            if (waitNanos > 0 && wakeUps.compareAndSet(handledWakeUps, 0)) {
                wakeAfter(waitNanos);
            } else {
                sender.execute(this::step);
            }
        } catch (IOException | RuntimeException | Error e) {
            discardRead();
            // After the end of the leadership, the next leader may have truncated the entries that were being read.
            if (isRunning() && getServer().getInfo().getCurrentTerm() == term) {
                LOG.warn("{} failed, and is replaced", this, e);
                getLeaderState().restart(this);
            }
        }
    }

    /** Keeps an earlier timer, so that a busy appender does not set one for each entry. */
    private synchronized void wakeAfter(long nanos) {
        long left = timer == null ? 0 : timer.getDelay(TimeUnit.NANOSECONDS);
        if (!stopped && (left <= 0 || left > nanos)) {
            if (timer != null && left > 0) {
                timer.cancel(false);
            }
            timer = getServerRpc().schedule(this::wake, nanos);
        }
    }

    /** Whether the follower is a voter, and {@linkplain FollowerLag in sync}. */
    boolean isInSync() {
        return inSync;
    }

    private void updateInSync() {
        synchronized (lag) {
            boolean now =
                    lag.isInSync(getFollower().getMatchIndex(), getRaftLog().getLastCommittedIndex(), System.nanoTime())
                            && getServer().getRaftConf().getPeer(getFollowerId()) != null;
            if (now != inSync) {
                inSync = now;
                getServerRpc().activity().inSyncChanged();
            }
        }
    }

    private @Nullable Part sendWhatIsDue() throws IOException {
        if (followerTerm.get() != 0) {
            return () -> {
                onFollowerTerm(followerTerm.getAndSet(0));
                return null;
            };
        }
        updateInSync();
        sendRead();
        if (!shouldSendAppendEntries() || isPaused()) {
            return null;
        }
        IOException refusal = getServerRpc().refusal(getFollowerId());
        if (refusal != null) {
            // A connection attempt to the follower has just failed, so fail without building a request.
            failed(window.run(), refusal);
            return null;
        }
        TermIndex firstAvailable = hasSnapshotUpToNext() ? null : shouldNotifyToInstallSnapshot();
        if (firstAvailable != null) {
            return () -> {
                notifyInstallSnapshot(firstAvailable);
                sendHeartbeatIfDue();
                return null;
            };
        }
        if (!sendHeartbeatIfDue() && reading == null && !window.isFull() && catchUpPauseNanos() <= 0) {
            beginRequest();
        }
        return null;
    }

    @Override
    public boolean shouldSendAppendEntries() {
        return super.shouldSendAppendEntries() || hasUnsentCommit();
    }

    private boolean hasUnsentCommit() {
        long announced = rounds.announced();
        // Wait until the follower has the committed entries on disk, because it would ignore the commit index before
        // then.
        return sentCommitIndex < announced && getFollower().getMatchIndex() >= announced;
    }

    /**
     * Schedules a step if there is something to send. Ratis calls this method several times per entry, for every change of
     * a commit index, so skipping needless steps saves CPU.
     */
    @Override
    public void notifyLogAppender() {
        if (shouldSendAppendEntries()) {
            wake();
        }
    }

    private long waitNanos() {
        long pause = pausedUntilNanos - System.nanoTime();
        if (pause > 0) {
            return pause;
        }
        long catchUpPause = catchUpPauseNanos();
        if (catchUpPause > 0) {
            return Math.min(catchUpPause, TimeUnit.MILLISECONDS.toNanos(getHeartbeatWaitTimeMs()));
        }
        boolean more = hasAppendEntries() || hasUnsentCommit();
        if (more && !window.isFull() && reading == null) {
            // Poll while the shared append budget is exhausted, because other groups do not wake this appender when
            // they release their part.
            return overBudget ? BUDGET_POLL_NANOS : 0;
        }
        return coalesced && !shouldSendAppendEntries()
                ? COALESCED_WAIT_NANOS
                : TimeUnit.MILLISECONDS.toNanos(getHeartbeatWaitTimeMs());
    }

    /**
     * Called when a linearizable read needs a heartbeat reply. The read may ignore the first reply and wait for the
     * group's next heartbeat. So until the read timeout has passed, this appender sends its own heartbeats instead of
     * having them coalesced with those of other groups.
     */
    @Override
    public void triggerHeartbeat() {
        heartbeatTriggeredNanos = System.nanoTime();
        resumeHeartbeats();
        super.triggerHeartbeat();
    }

    private boolean isReadPending() {
        return System.nanoTime() - heartbeatTriggeredNanos < READ_TIMEOUT_NANOS;
    }

    @Override
    public RaftPeerId follower() {
        return getFollowerId();
    }

    /**
     * Returns this group's part of a coalesced heartbeat. Returns null if the group needs its own heartbeats: a read
     * may be pending, requests are in flight, or the follower is behind.
     */
    @Override
    public CoalescedHeartbeat.@Nullable Led leadership() {
        boolean caughtUp = !isReadPending()
                && window.isIdle()
                && !hasAppendEntries()
                && getFollower().getCommitIndex() >= getRaftLog().getLastCommittedIndex();
        return caughtUp && isRunning()
                ? new CoalescedHeartbeat.Led(
                        getServer().getMemberId().getGroupId(),
                        getServer().getInfo().getCurrentTerm())
                : null;
    }

    @Override
    public void confirmed(Timestamp sentAt) {
        getFollower().updateLastRespondedAppendEntriesSendTime(sentAt);
        getFollower().updateLastRpcResponseTime();
        coalesced = true;
    }

    @Override
    public void notConfirmed() {
        // No step runs while the sender is stuck in a write to this follower.
        if (inSync && isRunning()) {
            updateInSync();
        }
        resumeHeartbeats();
    }

    private void resumeHeartbeats() {
        if (coalesced) {
            coalesced = false;
            wake();
        }
    }

    private long catchUpPauseNanos() {
        return !refusedForSpace ? 0 : getServerRpc().catchUpPauseNanos(getFollowerId());
    }

    private boolean isPaused() {
        return pausedUntilNanos - System.nanoTime() > 0;
    }

    private AppendBudget budget() {
        return getServerRpc().appends();
    }

    private boolean sendHeartbeatIfDue() throws IOException {
        boolean due = getHeartbeatWaitTimeMs() <= 0;
        if (due) {
            long run = window.run();
            send(run, window.isEmpty() ? getPrevious(getFollower().getNextIndex()) : null, List.of(), 0);
        }
        return due;
    }

    private void beginRequest() throws IOException {
        long run = window.run();
        long next = getFollower().getNextIndex();
        long entries = getRaftLog().getNextIndex() - next;
        TermIndex previous = getPrevious(next);
        if (entries <= 0 && hasUnsentCommit()) {
            announceCommit(run, previous);
        }
        // Without the previous entry, which may have just been purged, the follower could not check that the logs
        // match.
        if (entries <= 0
                || (previous == null
                        && next > RaftLog.LEAST_VALID_LOG_INDEX
                        && next != getFollower().getSnapshotIndex() + 1)) {
            return;
        }
        long estimate = Math.min(AppendBatch.MAX_BYTES, entries * ESTIMATED_ENTRY_BYTES);
        overBudget = !budget().tryAcquire(
                        getFollowerId(), estimate, next > getRaftLog().getLastCommittedIndex());
        if (overBudget) {
            return;
        }
        try {
            var data = getServer().getStateMachine().data();
            var batch = AppendBatch.read(next, getRaftLog()::get, entry -> data.read(entry, null));
            budget().acquire(getFollowerId(), batch.bytes());
            reading = new Read(run, previous, batch);
            if (!sendRead()) {
                batch.ready().thenRun(this::wake);
            }
        } finally {
            budget().release(getFollowerId(), estimate);
        }
    }

    /** Sends the entries that were being read, unless they are obsolete. Returns false if they are still being read. */
    private boolean sendRead() throws IOException {
        Read read = reading;
        if (read != null && read.run() == window.run()) {
            if (!read.batch().ready().isDone()) {
                return false;
            }
            List<LogEntryProto> entries = read.batch().entries();
            if (!entries.isEmpty()) {
                send(read.run(), read.previous(), entries, read.batch().bytes());
            }
        }
        discardRead();
        return true;
    }

    private void discardRead() {
        if (reading != null) {
            budget().release(getFollowerId(), reading.batch().bytes());
            reading = null;
        }
    }

    /**
     * Sends a heartbeat that carries the commit index even if entries are still in flight, which other heartbeats do
     * not. This is safe because the follower receives the entries before the heartbeat.
     */
    private void announceCommit(long run, @Nullable TermIndex previous) throws IOException {
        if (previous == null) {
            // The follower lacks entries, and gets the commit index with them.
            sentCommitIndex = getRaftLog().getLastCommittedIndex();
        } else {
            send(run, previous, List.of(), 0);
        }
    }

    /** @param bytes what the request holds of the {@link AppendBudget} until its reply */
    private void send(long requestRun, @Nullable TermIndex previous, List<LogEntryProto> entries, long bytes)
            throws IOException {
        AppendEntriesRequestProto built = getLeaderState()
                .newAppendEntriesRequestProto(getFollower(), entries, previous, callIds.getAndIncrement());
        AppendEntriesRequestProto request = getFollower().getMatchIndex() == RaftLog.INVALID_LOG_INDEX
                ? LogMatching.withFingerprint(built, getRaftLog())
                : built;
        int count = request.getEntriesCount();
        long firstIndex =
                count == 0 ? RaftLog.INVALID_LOG_INDEX : request.getEntries(0).getIndex();
        // Never lower the follower's next index here, because a late reply to an earlier request may already have
        // advanced it further.
        boolean counts = count == 0
                ? requestRun == window.run()
                : window.add(
                        requestRun,
                        request.getServerRequest().getCallId(),
                        firstIndex,
                        () -> getFollower()
                                .updateNextIndex(request.getEntries(count - 1).getIndex() + 1));
        if (!counts) {
            return;
        }
        if (count > 0 || request.hasPreviousLog()) {
            long onDisk = count > 0
                    ? request.getEntries(count - 1).getIndex()
                    : getFollower().getMatchIndex();
            sentCommitIndex = Math.min(request.getLeaderCommit(), onDisk);
        }
        resetHeartbeatTrigger();
        Timestamp sentAt = Timestamp.currentTime();
        getFollower().updateLastRpcSendTime(count == 0);
        long previousIndex = request.hasPreviousLog() ? request.getPreviousLog().getIndex() : RaftLog.INVALID_LOG_INDEX;
        var call = getServerRpc().appendEntriesAsync(request);
        budget().acquire(getFollowerId(), bytes);
        call.whenComplete((reply, failure) -> {
            budget().release(getFollowerId(), bytes);
            if (failure == null) {
                onReply(requestRun, previousIndex, firstIndex, sentAt, reply);
            } else {
                failed(requestRun, failure);
            }
        });
    }

    private void onReply(
            long requestRun, long previousIndex, long firstIndex, Timestamp sentAt, AppendEntriesReplyProto reply) {
        getFollower().updateLastRespondedAppendEntriesSendTime(sentAt);
        getFollower().updateLastRpcResponseTime();
        recovered();
        switch (reply.getResult()) {
            case SUCCESS -> succeeded(requestRun, previousIndex, reply);
            case NOT_LEADER -> {
                LOG.info("{} refused an append: it is in term {}", getFollower().getName(), reply.getTerm());
                followerTerm.set(reply.getTerm());
                wake();
            }
            case INCONSISTENCY ->
                window.end(
                        requestRun,
                        () -> getFollower()
                                .setNextIndex(getNextIndexForInconsistency(firstIndex, reply.getNextIndex())));
            default -> throw new IllegalStateException("reply of unknown result " + reply.getResult());
        }
        lag.onReply(reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS);
        updateInSync();
        getLeaderState().onAppendEntriesReply(this, reply);
        notifyLogAppender();
    }

    private void succeeded(long requestRun, long previousIndex, AppendEntriesReplyProto reply) {
        window.accepted(requestRun, reply.getServerReply().getCallId());
        // The reply to a heartbeat has no match index. But the logs match up to the previous entry, and a follower
        // commits only what it has flushed. Otherwise a lost reply would make the follower of an idle group seem to
        // lag forever.
        long matchIndex = Math.max(reply.getMatchIndex(), Math.min(previousIndex, reply.getFollowerCommit()));
        if (getFollower().updateMatchIndex(matchIndex)) {
            refusedForSpace = false;
            getFollower().updateNextIndex(matchIndex + 1);
            // Report the new match index before the bookkeeping below, because this reply may commit entries that
            // clients are waiting for.
            getLeaderState().onFollowerSuccessAppendEntries(getFollower());
        }
        rounds.accepted(this, reply.getServerReply().getCallId());
        getLeaderState().onFollowerCommitIndex(getFollower(), reply.getFollowerCommit());
    }

    private void failed(long requestRun, Throwable failure) {
        sentCommitIndex = RaftLog.INVALID_LOG_INDEX; // The failed request may have carried the commit index.
        int count = window.fail(requestRun, this::resendFrom);
        if (count == 0) {
            return;
        }
        lag.onReply(false);
        // Uncommitted entries are retried sooner, because their commit may need this follower.
        refusedForSpace = NoSpaceException.isCauseOf(failure)
                && getFollower().getNextIndex() <= getRaftLog().getLastCommittedIndex();
        if (refusedForSpace) {
            getServerRpc().pauseCatchUp(getFollowerId());
        }
        if (count == 1 && isRunning()) {
            // Debug level is enough, because Peers logs an unreachable node once for all groups.
            LOG.debug("{}: the follower is not responding; will retry: {}", this, failure.getMessage());
        }
        pausedUntilNanos = System.nanoTime() + (RETRY_BACKOFF_NANOS << Math.min(count - 1, MAX_DOUBLINGS));
        // Wake the appender to retry. It would otherwise sleep until the next heartbeat.
        wake();
    }

    private void resendFrom(long oldestIndex) {
        if (oldestIndex != AppendWindow.NONE) {
            long known = getFollower().getMatchIndex() + 1;
            getFollower().computeNextIndex(next -> Math.max(known, Math.min(next, oldestIndex)));
        }
    }

    private void recovered() {
        if (window.onReply()) {
            LOG.debug("{}: the follower is responding again", this);
        }
    }

    /**
     * Whether the follower has reported a snapshot that ends right before the first entry of this log. If so, appends
     * can resume without the check of the previous entry, because a snapshot covers only committed entries. Ratis
     * itself would keep notifying the follower to install a snapshot.
     */
    private boolean hasSnapshotUpToNext() {
        long next = getFollower().getNextIndex();
        return next > RaftLog.LEAST_VALID_LOG_INDEX
                && next == getFollower().getSnapshotIndex() + 1
                && next == getRaftLog().getStartIndex()
                && getFollower().hasAttemptedToInstallSnapshot();
    }

    /**
     * Notifies the follower that it needs a snapshot, because its next entries were purged from the leader's log. The
     * follower downloads a seed, and its reply shows whether the installation is complete.
     */
    private void notifyInstallSnapshot(TermIndex firstAvailable) {
        InstallSnapshotReplyProto reply;
        long requestRun = window.run();
        try {
            getFollower().updateLastRpcSendTime(false);
            reply = getServerRpc().installSnapshot(newInstallSnapshotNotificationRequest(firstAvailable));
        } catch (IOException e) {
            failed(requestRun, e);
            return;
        }
        getFollower().updateLastRpcResponseTime();
        recovered();
        switch (reply.getResult()) {
            case ALREADY_INSTALLED, SNAPSHOT_INSTALLED -> {
                LOG.info("{}: the follower has a snapshot up to index {}", this, reply.getSnapshotIndex());
                installed(reply.getSnapshotIndex());
            }
            case SUCCESS, SNAPSHOT_UNAVAILABLE, SNAPSHOT_EXPIRED -> {
                getFollower().setAttemptedToInstallSnapshot();
                pausedUntilNanos = System.nanoTime() + SNAPSHOT_POLL_NANOS;
            }
            case NOT_LEADER -> onFollowerTerm(reply.getTerm());
            // The installation is in progress: poll again later.
            default -> pausedUntilNanos = System.nanoTime() + SNAPSHOT_POLL_NANOS;
        }
    }

    private void installed(long snapshotIndex) {
        window.beginRun(() -> {
            getFollower().setSnapshotIndex(snapshotIndex);
            getFollower().setAttemptedToInstallSnapshot();
        });
        getLeaderState().onFollowerCommitIndex(getFollower(), snapshotIndex);
    }
}
