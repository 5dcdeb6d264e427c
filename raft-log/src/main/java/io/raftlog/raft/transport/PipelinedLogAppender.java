package io.raftlog.raft.transport;

import static io.raftlog.raft.transport.FollowerProgress.NONE;

import io.raftlog.raft.NoSpaceException;
import io.raftlog.raft.owner.OwnedReplica;
import io.raftlog.raft.transport.FollowerProgress.Leader;
import io.raftlog.raft.transport.FollowerProgress.Request;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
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
 * <p>Confined to the replica's strand, apart from {@link #isInSync} and the methods of {@link CoalescedHeartbeats.Sender}.
 */
final class PipelinedLogAppender extends LogAppenderBase implements CoalescedHeartbeats.Sender {
    private static final Logger LOG = LoggerFactory.getLogger(PipelinedLogAppender.class);
    /** The bytes reserved from the {@link AppendBudget} for an entry whose size is not known yet. */
    private static final long ESTIMATED_ENTRY_BYTES = 256 << 10;

    private static final long COMMIT_INFO_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final HeartbeatRounds rounds;
    private final OwnedReplica owner;
    private final FollowerProgress progress;
    private final FollowerLag lag;
    private final long term;

    private long callIds;
    private long commitInfosDueNanos = System.nanoTime();

    /** Whether a step is queued. None is before {@link #start}. */
    private boolean awake = true;

    private @Nullable Future<?> timer;
    private long timerDueNanos;

    /** The next request's entries while they are read. */
    private @Nullable Read reading;

    /** Whether a snapshot notification awaits its reply. Nothing else is sent meanwhile. */
    private boolean notifying;

    private volatile boolean inSync;

    /** See {@link FollowerProgress#mayCoalesce}. */
    private volatile boolean idle;

    /** A copy of what {@link #progress} knows, for the thread of the coalesced heartbeats. */
    private volatile boolean coalesced;

    /** A batch that holds its bytes of the {@link AppendBudget}. It is obsolete once its run has ended. */
    private record Read(long run, @Nullable TermIndex previous, AppendBatch batch) {}

    PipelinedLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        super(server, leader, follower);
        this.rounds = getServerRpc().rounds(server.getMemberId().getGroupId());
        this.owner = getServerRpc()
                .replicas()
                .find(server.getMemberId().getGroupId())
                .orElseThrow();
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
        return callIds;
    }

    @Override
    public Comparator<Long> getCallIdComparator() {
        return Long::compare;
    }

    @Override
    public boolean hasPendingDataRequests() {
        return progress.hasEntriesInFlight();
    }

    @Override
    public void start() {
        rounds.register(this);
        getServerRpc().heartbeats().add(this);
        owner.execute(this::step);
    }

    @Override
    public void run() {
        throw new UnsupportedOperationException("the appender's own thread is never started");
    }

    @Override
    public CompletableFuture<LifeCycle.State> stopAsync() {
        if (timer != null) {
            timer.cancel(false);
        }
        discardRead();
        getServerRpc().heartbeats().remove(this);
        rounds.unregister(this);
        getServerRpc().activity().inSyncChanged();
        return super.stopAsync();
    }

    private void wake() {
        if (!awake) {
            awake = true;
            owner.execute(this::step);
        }
    }

    private void step() {
        awake = false;
        if (!isRunning() || notifying) {
            return;
        }
        try {
            sendWhatIsDue();
        } catch (IOException | RuntimeException e) {
            LOG.warn("{} failed, and is replaced", this, e);
            getLeaderState().restart(this);
            return;
        }
        long now = System.nanoTime();
        Leader leader = leader();
        idle = progress.mayCoalesce(leader.lastIndex(), now);
        long waitNanos = progress.waitNanos(leader, now);
        if (waitNanos <= 0) {
            wake();
        } else if (timer == null || now + waitNanos - timerDueNanos < 0) {
            // An earlier timer stays, so that a busy appender does not set one for each entry.
            setTimer(now, waitNanos);
        }
    }

    private void setTimer(long nowNanos, long waitNanos) {
        if (timer != null) {
            timer.cancel(false);
        }
        timerDueNanos = nowNanos + waitNanos;
        timer = owner.schedule(
                () -> {
                    timer = null;
                    wake();
                },
                waitNanos);
    }

    /** Whether the follower is a voter, and {@linkplain FollowerLag in sync}. */
    boolean isInSync() {
        return inSync;
    }

    private void updateInSync() {
        boolean now =
                lag.isInSync(getFollower().getMatchIndex(), getRaftLog().getLastCommittedIndex(), System.nanoTime())
                        && getServer().getRaftConf().getPeer(getFollowerId()) != null;
        if (now != inSync) {
            inSync = now;
            getServerRpc().activity().inSyncChanged();
        }
    }

    private Leader leader() {
        return new Leader(
                getRaftLog().getNextIndex() - 1,
                rounds.announced(),
                TimeUnit.MILLISECONDS.toNanos(getHeartbeatWaitTimeMs()),
                getServerRpc().catchUpPauseNanos(getFollowerId()));
    }

    private void sendWhatIsDue() throws IOException {
        updateInSync();
        sendRead();
        Leader leader = leader();
        long now = System.nanoTime();
        if (!progress.isDue(leader, now)) {
            return;
        }
        IOException refusal = getServerRpc().refusal(getFollowerId());
        if (refusal != null) {
            // A connection attempt to the follower has just failed, so fail without building a request.
            failed(progress.run(), refusal);
            return;
        }
        TermIndex firstAvailable = shouldNotifyToInstallSnapshot();
        if (firstAvailable != null) {
            notifyInstallSnapshot(firstAvailable);
            return;
        }
        switch (progress.decide(leader, now)) {
            case HEARTBEAT -> sendHeartbeat();
            case APPEND -> beginRead(progress.run(), progress.nextIndex(), leader.lastIndex());
            case COMMIT -> announceCommit(progress.run(), progress.nextIndex());
            case WAIT -> {}
        }
    }

    @Override
    public boolean shouldSendAppendEntries() {
        return progress.isDue(leader(), System.nanoTime());
    }

    /**
     * Schedules a step if there is something to send. Ratis calls this method several times per entry, for every change of
     * a commit index, so skipping needless steps saves CPU.
     */
    @Override
    public void notifyLogAppender() {
        if (!awake && shouldSendAppendEntries()) {
            wake();
        }
    }

    /** Called when a linearizable read needs a heartbeat's reply. */
    @Override
    public void triggerHeartbeat() {
        progress.onRead(System.nanoTime());
        idle = false;
        setCoalesced(false);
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
        return isRunning()
                        && idle
                        && getFollower().getCommitIndex() >= getRaftLog().getLastCommittedIndex()
                ? new CoalescedHeartbeat.Led(getServer().getMemberId().getGroupId(), term)
                : null;
    }

    @Override
    public void confirmed(Timestamp sentAt) {
        getFollower().updateLastRespondedAppendEntriesSendTime(sentAt);
        getFollower().updateLastRpcResponseTime();
        if (!coalesced) {
            owner.execute(() -> setCoalesced(true));
        }
    }

    @Override
    public void notConfirmed() {
        if (coalesced) {
            owner.execute(() -> setCoalesced(false));
        }
    }

    private void setCoalesced(boolean confirmed) {
        coalesced = confirmed;
        if (progress.setCoalesced(confirmed) && !confirmed) {
            wake();
        }
    }

    private AppendBudget budget() {
        return getServerRpc().appends();
    }

    private void sendHeartbeat() throws IOException {
        long run = progress.run();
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
        progress.skipCommit(commitIndex);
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
        progress.onBudget(acquired);
        if (!acquired) {
            return;
        }
        try {
            var data = getServer().getStateMachine().data();
            var batch = AppendBatch.read(next, getRaftLog()::get, entry -> data.read(entry, null));
            budget().acquire(getFollowerId(), batch.bytes());
            setReading(new Read(run, previous, batch));
            if (!sendRead()) {
                batch.ready().thenRunAsync(this::wake, owner);
            }
        } finally {
            budget().release(getFollowerId(), estimate);
        }
    }

    private void setReading(@Nullable Read read) {
        reading = read;
        progress.setReading(read != null);
    }

    /** Sends the entries that were being read, unless they are obsolete. Returns false if they are still being read. */
    private boolean sendRead() throws IOException {
        Read read = reading;
        if (read != null && read.run() == progress.run()) {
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
        long callId = callIds++;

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
        if (!progress.onSend(request, message.getLeaderCommit())) {
            return;
        }
        publishIndexes();
        resetHeartbeatTrigger();
        Timestamp sentAt = Timestamp.currentTime();
        getFollower().updateLastRpcSendTime(entries.isEmpty());
        var call = getServerRpc().appendEntriesAsync(message);
        budget().acquire(getFollowerId(), bytes);
        call.whenComplete((reply, failure) -> owner.execute(() -> {
            budget().release(getFollowerId(), bytes);
            if (!isRunning()) {
                return;
            }
            if (failure == null) {
                onReply(request, sentAt, reply);
            } else {
                failed(run, failure);
            }
        }));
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

    /** Copies the indexes to Ratis. */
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
                onFollowerTerm(reply.getTerm());
            }
            case INCONSISTENCY -> {
                progress.onRejected(request, reply.getNextIndex());
                publishIndexes();
            }
            default -> throw new IllegalStateException("reply of unknown result " + reply.getResult());
        }
        lag.onReply(reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS);
        updateInSync();
        getLeaderState().onAppendEntriesReply(this, reply);
        idle = progress.mayCoalesce(getRaftLog().getNextIndex() - 1, System.nanoTime());
        notifyLogAppender();
    }

    private void succeeded(Request request, AppendEntriesReplyProto reply) {
        boolean advanced = progress.onAccepted(request, reply.getMatchIndex(), reply.getFollowerCommit());
        publishIndexes();
        if (advanced) {
            getLeaderState().onFollowerSuccessAppendEntries(getFollower());
        }
        rounds.accepted(this, request.callId());
        getLeaderState().onFollowerCommitIndex(getFollower(), reply.getFollowerCommit());
    }

    private void failed(long run, Throwable failure) {
        long commitIndex = getRaftLog().getLastCommittedIndex();
        int failures = progress.onFailure(run, NoSpaceException.isCauseOf(failure), commitIndex, System.nanoTime());
        publishIndexes();
        if (failures == 0) {
            return;
        }
        lag.onReply(false);
        if (progress.isRefusedForSpace()) {
            getServerRpc().pauseCatchUp(getFollowerId());
        }
        if (failures == 1) {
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
    private void notifyInstallSnapshot(TermIndex firstAvailable) throws IOException {
        long run = progress.run();
        if (getHeartbeatWaitTimeMs() <= 0) {
            sendHeartbeat();
        }
        notifying = true;
        getFollower().updateLastRpcSendTime(false);
        getServerRpc()
                .installSnapshotAsync(newInstallSnapshotNotificationRequest(firstComparable(firstAvailable)))
                .whenComplete((reply, failure) -> owner.execute(() -> {
                    notifying = false;
                    if (!isRunning()) {
                        return;
                    }
                    if (failure == null) {
                        onReply(reply);
                    } else {
                        failed(run, failure);
                    }
                    wake();
                }));
    }

    private void onReply(InstallSnapshotReplyProto reply) {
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
        progress.onSnapshotNotNeeded(checkpointIndex);
        publishIndexes();
        getFollower().setAttemptedToInstallSnapshot();
        if (checkpointIndex + 1 >= getRaftLog().getNextIndex()) {
            // There is no entry to send, and a joining member waits for its match index.
            super.triggerHeartbeat();
        }
    }

    private void pollSnapshotLater() {
        progress.onSnapshotPending(System.nanoTime());
    }

    private void installed(long snapshotIndex) {
        progress.onSnapshotInstalled(snapshotIndex);
        // This also sets Ratis' match index and next index.
        getFollower().setSnapshotIndex(snapshotIndex);
        getFollower().setAttemptedToInstallSnapshot();
        getLeaderState().onFollowerCommitIndex(getFollower(), snapshotIndex);
    }
}
