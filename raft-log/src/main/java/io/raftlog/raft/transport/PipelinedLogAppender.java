package io.raftlog.raft.transport;

import static io.raftlog.raft.transport.FollowerProgress.NONE;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.raft.NoSpaceException;
import io.raftlog.raft.transport.FollowerProgress.Action;
import io.raftlog.raft.transport.FollowerProgress.Leader;
import io.raftlog.raft.transport.FollowerProgress.Request;
import io.raftlog.raft.workaround.DirectCommit;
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
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates one group's log to one follower. It reads the log and sends the requests that {@link FollowerProgress} decides on, and copies the
 * follower's indexes to Ratis, which commits by them.
 *
 * <p>An appender has no thread. It runs in steps, one at a time, on the {@linkplain PeerTransport#senderTo sender} that all groups
 * share. Replies are handled by the connection's reader thread.
 */
final class PipelinedLogAppender extends LogAppenderBase implements CoalescedHeartbeats.Sender {
    private static final Logger LOG = LoggerFactory.getLogger(PipelinedLogAppender.class);
    /** The bytes reserved from the {@link AppendBudget} for an entry whose size is not known yet. */
    private static final long ESTIMATED_ENTRY_BYTES = 256 << 10;

    private static final long COMMIT_INFO_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final HeartbeatRounds rounds;
    private final AtomicLong callIds = new AtomicLong();
    /** Its lock is never held during I/O, or while another lock is taken. */
    @GuardedBy("itself")
    private final FollowerProgress progress;

    private final long term;
    private final FollowerLag lag;
    private volatile boolean inSync;

    /**
     * The higher term that the follower has reported, or 0. A step handles it, because that needs a lock that may
     * wait for the disk, and the thread that reads the replies serves all groups.
     */
    private final AtomicLong followerTerm = new AtomicLong();

    private final Executor sender;
    /** The wake-ups since the appender was last idle. It starts above 0, so that no step runs before {@link #start}. */
    private final AtomicLong wakeUps = new AtomicLong(1);

    private volatile boolean stopped;

    @GuardedBy("this")
    private @Nullable ScheduledFuture<?> timer;

    /** The next request's entries while they are read. Used only by steps. */
    private @Nullable Read reading;

    /** Used only by steps. */
    private long commitInfosDueNanos = System.nanoTime();

    /** A batch that holds its bytes of the {@link AppendBudget}. It is obsolete once its run has ended. */
    private record Read(long run, @Nullable TermIndex previous, AppendBatch batch) {}

    PipelinedLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        super(server, leader, follower);
        this.rounds = getServerRpc().rounds(server.getMemberId().getGroupId());
        this.sender = getServerRpc().senderTo(follower.getId());
        this.term = server.getInfo().getCurrentTerm();
        this.progress = new FollowerProgress(follower.getNextIndex(), System.nanoTime());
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
        synchronized (progress) {
            return progress.hasEntriesInFlight();
        }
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

    /** Does not wait for a step in progress. That step sends no request in a later term, so it is like a delayed message. */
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

    private Leader leader() {
        return new Leader(
                getRaftLog().getNextIndex() - 1,
                rounds.announced(),
                TimeUnit.MILLISECONDS.toNanos(getHeartbeatWaitTimeMs()),
                getServerRpc().catchUpPauseNanos(getFollowerId()));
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
        Leader leader = leader();
        Action action;
        long run;
        long next;
        synchronized (progress) {
            long now = System.nanoTime();
            if (!progress.isDue(leader, now)) {
                return null;
            }
            action = progress.decide(leader, now);
            run = progress.run();
            next = progress.nextIndex();
        }
        IOException refusal = getServerRpc().refusal(getFollowerId());
        if (refusal != null) {
            // A connection attempt to the follower has just failed, so fail without building a request.
            failed(run, refusal);
            return null;
        }
        TermIndex firstAvailable = shouldNotifyToInstallSnapshot();
        if (firstAvailable != null) {
            return () -> {
                notifyInstallSnapshot(run, firstAvailable);
                if (getHeartbeatWaitTimeMs() <= 0) {
                    sendHeartbeat();
                }
                return null;
            };
        }
        switch (action) {
            case HEARTBEAT -> sendHeartbeat();
            case APPEND -> beginRead(run, next, leader.lastIndex());
            case COMMIT -> announceCommit(run, next);
            case WAIT -> {}
        }
        return null;
    }

    @Override
    public boolean shouldSendAppendEntries() {
        Leader leader = leader();
        synchronized (progress) {
            return progress.isDue(leader, System.nanoTime());
        }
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
        Leader leader = leader();
        synchronized (progress) {
            return progress.waitNanos(leader, System.nanoTime());
        }
    }

    /** Called when a linearizable read needs a heartbeat's reply. */
    @Override
    public void triggerHeartbeat() {
        synchronized (progress) {
            progress.onRead(System.nanoTime());
        }
        resumeHeartbeats();
        super.triggerHeartbeat();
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
        long lastIndex = getRaftLog().getNextIndex() - 1;
        boolean caughtUp = getFollower().getCommitIndex() >= getRaftLog().getLastCommittedIndex();
        synchronized (progress) {
            caughtUp &= progress.mayCoalesce(lastIndex, System.nanoTime());
        }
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
        synchronized (progress) {
            progress.setCoalesced(true);
        }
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
        boolean wasCoalesced;
        synchronized (progress) {
            wasCoalesced = progress.setCoalesced(false);
        }
        if (wasCoalesced) {
            wake();
        }
    }

    private AppendBudget budget() {
        return getServerRpc().appends();
    }

    private long currentRun() {
        synchronized (progress) {
            return progress.run();
        }
    }

    private void sendHeartbeat() throws IOException {
        long run = currentRun();
        send(run, hasPendingDataRequests() ? null : getPrevious(getFollower().getNextIndex()), List.of(), 0);
    }

    /**
     * Sends a heartbeat that carries the commit index even if entries are still in flight, which other heartbeats do
     * not. This is safe because the follower receives the entries before the heartbeat.
     */
    private void announceCommit(long run, long next) throws IOException {
        TermIndex previous = getPrevious(next);
        if (previous != null) {
            send(run, previous, List.of(), 0);
            return;
        }
        long commitIndex = getRaftLog().getLastCommittedIndex();
        synchronized (progress) {
            progress.skipCommit(commitIndex);
        }
    }

    private void beginRead(long run, long next, long lastIndex) throws IOException {
        TermIndex previous = getPrevious(next);
        // Without the previous entry, which may have just been purged, the follower could not check that the logs
        // match.
        if (previous == null
                && next > RaftLog.LEAST_VALID_LOG_INDEX
                && next != getFollower().getSnapshotIndex() + 1) {
            return;
        }
        long estimate = Math.min(AppendBatch.MAX_BYTES, (lastIndex + 1 - next) * ESTIMATED_ENTRY_BYTES);
        boolean acquired = budget().tryAcquire(
                        getFollowerId(), estimate, next > getRaftLog().getLastCommittedIndex());
        synchronized (progress) {
            progress.onBudget(acquired);
        }
        if (!acquired) {
            return;
        }
        try {
            var data = getServer().getStateMachine().data();
            var batch = AppendBatch.read(next, getRaftLog()::get, entry -> data.read(entry, null));
            budget().acquire(getFollowerId(), batch.bytes());
            setReading(new Read(run, previous, batch));
            if (!sendRead()) {
                batch.ready().thenRun(this::wake);
            }
        } finally {
            budget().release(getFollowerId(), estimate);
        }
    }

    private void setReading(@Nullable Read read) {
        reading = read;
        synchronized (progress) {
            progress.setReading(read != null);
        }
    }

    /** Sends the entries that were being read, unless they are obsolete. Returns false if they are still being read. */
    private boolean sendRead() throws IOException {
        Read read = reading;
        if (read != null && read.run() == currentRun()) {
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
            setReading(null);
        }
    }

    /** @param bytes what the request holds of the {@link AppendBudget} until its reply */
    private void send(long run, @Nullable TermIndex previous, List<LogEntryProto> entries, long bytes)
            throws IOException {
        long callId = callIds.getAndIncrement();
        // The log is read first. Ratis builds no request after the end of the term, when the log may have been
        // truncated.
        long fingerprint = getFollower().getMatchIndex() == RaftLog.INVALID_LOG_INDEX
                ? LogMatching.fingerprintFor(
                        getRaftLog(), previous, getFollower().getNextIndex())
                : LogMatching.UNKNOWN;
        AppendEntriesRequestProto message = LogMatching.withFingerprint(
                withCommitInfosIfDue(
                        getLeaderState().newAppendEntriesRequestProto(getFollower(), entries, previous, callId)),
                fingerprint);
        var request = new Request(
                run,
                callId,
                message.hasPreviousLog() ? message.getPreviousLog().getIndex() : NONE,
                entries.isEmpty() ? NONE : entries.get(0).getIndex(),
                entries.isEmpty() ? NONE : entries.getLast().getIndex());
        synchronized (progress) {
            if (!progress.onSend(request, message.getLeaderCommit())) {
                return;
            }
            publishIndexes();
        }
        resetHeartbeatTrigger();
        Timestamp sentAt = Timestamp.currentTime();
        getFollower().updateLastRpcSendTime(entries.isEmpty());
        var call = getServerRpc().appendEntriesAsync(message);
        budget().acquire(getFollowerId(), bytes);
        call.whenComplete((reply, failure) -> {
            budget().release(getFollowerId(), bytes);
            if (failure == null) {
                onReply(request, sentAt, reply);
            } else {
                failed(run, failure);
            }
        });
    }

    /** Adds the members' commit indexes, up to which the follower may purge, to each heartbeat and to a few appends. */
    private AppendEntriesRequestProto withCommitInfosIfDue(AppendEntriesRequestProto append) {
        long now = System.nanoTime();
        if (append.getEntriesCount() > 0 && now - commitInfosDueNanos < 0) {
            return append;
        }
        commitInfosDueNanos = now + COMMIT_INFO_INTERVAL_NANOS;
        return append.toBuilder()
                .addAllCommitInfos(getServer().getCommitInfos())
                .build();
    }

    /** Copies the indexes to Ratis. The lock keeps an older copy from overtaking this one. */
    @GuardedBy("progress")
    private void publishIndexes() {
        getFollower().updateMatchIndex(progress.matchIndex());
        if (progress.nextIndex() < getFollower().getNextIndex()) {
            getFollower().setNextIndex(progress.nextIndex());
        } else {
            getFollower().updateNextIndex(progress.nextIndex());
        }
    }

    private void onReply(Request request, Timestamp sentAt, AppendEntriesReplyProto reply) {
        getFollower().updateLastRespondedAppendEntriesSendTime(sentAt);
        getFollower().updateLastRpcResponseTime();
        switch (reply.getResult()) {
            case SUCCESS -> succeeded(request, reply);
            case NOT_LEADER -> {
                LOG.info("{} refused an append: it is in term {}", getFollower().getName(), reply.getTerm());
                followerTerm.set(reply.getTerm());
                wake();
            }
            case INCONSISTENCY -> {
                synchronized (progress) {
                    progress.onRejected(request, reply.getNextIndex());
                    publishIndexes();
                }
            }
            default -> throw new IllegalStateException("reply of unknown result " + reply.getResult());
        }
        lag.onReply(reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS);
        updateInSync();
        getLeaderState().onAppendEntriesReply(this, reply);
        notifyLogAppender();
    }

    private void succeeded(Request request, AppendEntriesReplyProto reply) {
        boolean advanced;
        synchronized (progress) {
            advanced = progress.onAccepted(request, reply.getMatchIndex(), reply.getFollowerCommit());
            publishIndexes();
        }
        // Report the new match index before the bookkeeping below, because this reply may commit entries that clients
        // are waiting for.
        if (advanced) {
            DirectCommit.onMatch(getServer(), getLeaderState(), getFollower());
        }
        rounds.accepted(this, request.callId());
        getLeaderState().onFollowerCommitIndex(getFollower(), reply.getFollowerCommit());
    }

    private void failed(long run, Throwable failure) {
        long commitIndex = getRaftLog().getLastCommittedIndex();
        int failures;
        boolean noSpace;
        synchronized (progress) {
            failures = progress.onFailure(run, NoSpaceException.isCauseOf(failure), commitIndex, System.nanoTime());
            noSpace = progress.isRefusedForSpace();
            publishIndexes();
        }
        if (failures == 0) {
            return;
        }
        lag.onReply(false);
        if (noSpace) {
            getServerRpc().pauseCatchUp(getFollowerId());
        }
        if (failures == 1 && isRunning()) {
            // Debug level is enough, because Peers logs an unreachable node once for all groups.
            LOG.debug("{}: the follower is not responding; will retry: {}", this, failure.getMessage());
        }
        // Wake the appender to retry. It would otherwise sleep until the next heartbeat.
        wake();
    }

    /**
     * Notifies the follower that it needs a snapshot, because its next entries were purged from the leader's log. The
     * follower downloads a seed, and its reply shows whether the installation is complete.
     */
    private void notifyInstallSnapshot(long run, TermIndex firstAvailable) {
        var request = newInstallSnapshotNotificationRequest(firstComparable(firstAvailable));
        if (request.getLeaderTerm() != term) {
            return; // Ratis names the replica's current term, in which the follower would take it for the leader.
        }
        InstallSnapshotReplyProto reply;
        try {
            getFollower().updateLastRpcSendTime(false);
            reply = getServerRpc().installSnapshot(request);
        } catch (IOException e) {
            failed(run, e);
            return;
        }
        getFollower().updateLastRpcResponseTime();
        switch (reply.getResult()) {
            case ALREADY_INSTALLED -> probeAfter(reply.getSnapshotIndex());
            case SNAPSHOT_INSTALLED -> {
                LOG.info("{}: the follower has a snapshot up to index {}", this, reply.getSnapshotIndex());
                installed(reply.getSnapshotIndex());
            }
            case SUCCESS, SNAPSHOT_UNAVAILABLE, SNAPSHOT_EXPIRED -> {
                getFollower().setAttemptedToInstallSnapshot();
                pollSnapshotLater();
            }
            case NOT_LEADER -> onFollowerTerm(reply.getTerm());
            default -> pollSnapshotLater(); // The installation is in progress.
        }
    }

    /**
     * Returns the position that a snapshot notification names; only its index is used. The follower takes a seed unless its checkpoint
     * reaches to just before that index. That is the index after the log's first entry, because the follower can compare its history only
     * with an entry that the leader still has.
     *
     * <p>A seed has only applied entries. So if the first entry is after the leader's checkpoint, it is named itself.
     */
    private TermIndex firstComparable(TermIndex first) {
        SnapshotInfo checkpoint = getServer().getStateMachine().getLatestSnapshot();
        return first.getIndex() > RaftLog.LEAST_VALID_LOG_INDEX
                        && checkpoint != null
                        && checkpoint.getIndex() >= first.getIndex()
                ? TermIndex.valueOf(first.getTerm(), first.getIndex() + 1)
                : first;
    }

    private void probeAfter(long checkpointIndex) {
        synchronized (progress) {
            progress.onSnapshotNotNeeded(checkpointIndex);
            publishIndexes();
        }
        getFollower().setAttemptedToInstallSnapshot();
        if (checkpointIndex + 1 >= getRaftLog().getNextIndex()) {
            // There is no entry to send, and a joining member waits for its match index.
            super.triggerHeartbeat();
        }
    }

    private void pollSnapshotLater() {
        synchronized (progress) {
            progress.onSnapshotPending(System.nanoTime());
        }
    }

    private void installed(long snapshotIndex) {
        synchronized (progress) {
            progress.onSnapshotInstalled(snapshotIndex);
            // This also sets Ratis' match index and next index.
            getFollower().setSnapshotIndex(snapshotIndex);
            getFollower().setAttemptedToInstallSnapshot();
        }
        getLeaderState().onFollowerCommitIndex(getFollower(), snapshotIndex);
    }
}
