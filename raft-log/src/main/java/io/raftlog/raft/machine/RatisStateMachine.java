package io.raftlog.raft.machine;

import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.InapplicableEntryException;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.checkpoint.Checkpointer;
import io.raftlog.raft.checkpoint.GroupCheckpoints;
import io.raftlog.raft.gate.DurableMark;
import io.raftlog.raft.journal.EntryData;
import io.raftlog.raft.journal.JournaledRaftLog;
import io.raftlog.raft.journal.ReplicaLog;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import io.raftlog.raft.owner.OwnedReplica;
import io.raftlog.raft.ratis.Bytes;
import io.raftlog.raft.ratis.Proposal;
import io.raftlog.raft.ratis.ProposalRouter;
import io.raftlog.raft.ratis.RatisGroup;
import io.raftlog.raft.transport.AppendValidator;
import io.raftlog.raft.transport.InvalidMessageException;
import io.raftlog.raft.transport.LogMatching;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.transport.SeedReceiver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.common.base.Ascii;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a {@link ReplicatedStateMachine} to Ratis' callbacks, and halts the process on errors that Ratis would
 * ignore.
 */
public class RatisStateMachine extends BaseStateMachine
        implements AppendValidator, EntryData, JournaledRaftLog.Replica, OwnedReplica.Machine, SeedReceiver {
    private static final Logger LOG = LoggerFactory.getLogger(RatisStateMachine.class);

    private static final int MAX_REASON_LENGTH = 500;

    /** Opens a group's Raft log, and hands it to Ratis. */
    @FunctionalInterface
    public interface LogOpener {
        ReplicaLog open(RatisStateMachine machine, RaftStorage storage) throws IOException;
    }

    private final ReplicatedStateMachine machine;
    private final Disk disk;
    private final FailStop failStop;
    private final BooleanSupplier closingExpected;
    private final Checkpointer checkpointer;
    private final IntSupplier clusterLevel;
    private final Checkpointer.Check check = this::check;

    /** Tasks of this replica may still fail after its close, when {@link #closingExpected} already refers to the group's next replica. */
    private volatile boolean closed;

    private final DurableMark mark;
    private final LogOpener logs;
    private volatile @Nullable ReplicaLog log;
    private @Nullable RatisGroup group;
    private GroupActivity activity = new GroupActivity(System::nanoTime);
    private volatile @Nullable GroupCheckpoints checkpoints;
    /** Null until the group is initialized, as is {@link #log}. */
    private volatile @Nullable VoteFile votes;

    /**
     * Set by {@link #notifyLeaderReady} and cleared by the following {@link #notifyTermIndexUpdated}. Confined to the
     * replica's strand.
     */
    private boolean leaderEntryApplied;

    /** See {@link #expectSeed}; null for the first members of a group, which are no entry. Confined to the replica's strand. */
    private @Nullable LogEntryProto seedMembers;

    /**
     * @param mark the durable mark, which is advanced as entries are applied and closed with the group
     * @param closingExpected whether this group, or the host, is being closed on purpose
     */
    public RatisStateMachine(
            ReplicatedStateMachine machine,
            Disk disk,
            DurableMark mark,
            LogOpener logs,
            FailStop failStop,
            BooleanSupplier closingExpected,
            Checkpointer checkpointer,
            IntSupplier clusterLevel) {
        this.machine = machine;
        this.disk = disk;
        this.mark = mark;
        this.logs = logs;
        this.failStop = failStop;
        this.closingExpected = closingExpected;
        this.checkpointer = checkpointer;
        this.clusterLevel = clusterLevel;
    }

    /** Sets the receiver of this group's events. Call this before the group is opened. */
    public final void reportTo(GroupActivity nodeActivity) {
        activity = nodeActivity;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage) throws IOException {
        super.initialize(server, groupId, storage);
        try {
            open(server, groupId, storage);
        } catch (IOException | RuntimeException e) {
            // Ratis forgets a replica that fails to start, without closing it. Its lock would keep the group from being
            // opened again.
            try (storage;
                    mark) {
                abandon();
            } catch (IOException | RuntimeException closing) {
                e.addSuppressed(closing);
            }
            throw e;
        }
    }

    /** Releases what {@link #open} has acquired. Nothing was appended or applied, so nothing is saved. */
    private void abandon() {
        closed = true;
        Optional.ofNullable(group).ifPresent(RatisGroup::closed);
        checkpointer.remove(check);
        checkpoints = null;
        discardLog();
        log = null;
        machine.closed();
    }

    private void open(RaftServer server, RaftGroupId groupId, RaftStorage storage) throws IOException {
        votes = VoteFile.open(disk, storage.getStorageDir().getRoot().toPath());
        getLifeCycle().transition(LifeCycle.State.STARTING);
        var opened = new RatisGroup(server, groupId, clusterLevel, this::wakeCheck);
        group = opened;
        machine.opened(opened);
        GroupCheckpoints started = checkpointer.of(machine, opened);
        setLastAppliedTermIndex(started.begin(checkpointer.staggered(opened)));
        checkpoints = started;
        checkpointer.add(check);
        ReplicaLog entries = logs.open(this, storage);
        // A power cut may have left the mark behind the recovered log, whose entries this replica is about to report.
        mark.flushed(entries.id(), entries.flushedSequence());
        entries.onFlush(sequence -> mark.flushed(entries.id(), sequence));
        log = entries;
        // Commands after the checkpoint mean that clients were writing shortly before a crash, and probably wait for
        // this group's election.
        if (entries.entries(started.last().getIndex() + 1, entries.endIndex()).stream()
                .anyMatch(LogEntryProto::hasStateMachineLogEntry)) {
            activity.used(groupId.getUuid());
        }
        machine.recovered(LongStream.iterate(
                        mark.committed().index(),
                        index -> index > started.last().getIndex(),
                        index -> index - 1)
                .mapToObj(entries::get)
                .filter(entry -> entry != null && entry.hasStateMachineLogEntry())
                .map(entry -> Bytes.buffer(entry.getStateMachineLogEntry().getLogData()))
                .iterator());
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    private boolean check(long nowNanos) {
        var again = new AtomicBoolean();
        try {
            orHaltUnlessClosing("release of cached entry data", () -> again.set(releaseCachedData()));
            orHaltUnlessClosing("checkpoint", () -> {
                if (Objects.requireNonNull(checkpoints).check(nowNanos)) {
                    again.set(true);
                }
            });
        } catch (IllegalStateException closing) {
            // This is reached only while the group is closing, when a failure is harmless. Otherwise the process
            // has already halted.
        }
        return again.get();
    }

    /** See {@link io.raftlog.raft.host.RaftHost#scrub}. */
    public final List<String> scrub() {
        List<String> found = new ArrayList<>();
        GroupCheckpoints open = checkpoints;
        ReplicaLog entries = log;
        VoteFile voteFile = votes;
        if (open == null || entries == null || voteFile == null) {
            return found;
        }
        orHaltUnlessClosing("scrub", () -> {
            try {
                open.scrub().ifPresent(found::add);
                entries.scrub().ifPresent(found::add);
            } catch (IOException | UncheckedIOException e) {
                // Both files are replaced atomically, so the next scrub may try again.
                found.add(e + ", which is not repaired");
            }
            voteFile.scrub().ifPresent(found::add);
            mark.refresh();
        });
        return found;
    }

    final void wakeCheck() {
        checkpointer.wake(check);
    }

    /**
     * Reports the last checkpoint as a snapshot. Ratis starts applying after its index, and uses it as the last index
     * of an empty log. The snapshot lists no files, so Ratis cannot send it to a follower.
     */
    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        GroupCheckpoints open = checkpoints;
        return open == null || open.last().getIndex() < 0 ? null : new FileListSnapshotInfo(List.of(), open.last());
    }

    @Override
    public final Vote vote() {
        VoteFile file = votes;
        return file == null ? Vote.NONE : file.vote();
    }

    @Override
    public final void saveVote(Vote vote) {
        orHaltUnlessClosing("making a vote durable", () -> {
            Objects.requireNonNull(votes).save(vote);
            mark.voted(Objects.requireNonNull(log).id(), vote);
        });
    }

    @Override
    public final boolean mayBlockToApply(LogEntryProto entry) {
        return entry.hasConfigurationEntry()
                || machine.mayBlockToApply(
                        Bytes.buffer(entry.getStateMachineLogEntry().getLogData()));
    }

    @Override
    public final void stepFailed(Throwable cause) {
        if (isClosing()) {
            LOG.debug("a step of group {} has failed during its close", groupUuid(), cause);
        } else {
            failStop.halt(groupUuid(), "a step of the replica failed", cause);
        }
    }

    /** Called when a configuration entry is applied. Each leader begins its term with such an entry. */
    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto members) {
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setConfigurationEntry(members)
                .build();
        orHalt("making the members durable", () -> Objects.requireNonNull(log).setMembers(entry));
    }

    public final RatisGroup group() {
        RatisGroup known = group;
        if (known == null) {
            throw new IllegalStateException("group is not open yet");
        }
        return known;
    }

    @FunctionalInterface
    interface Callback {
        void run() throws IOException;
    }

    /**
     * Runs a step of applying an entry, and halts the process if it throws. That holds while the group is closing too,
     * because the close takes a checkpoint of the state.
     */
    final void orHalt(String operation, Callback callback) {
        runOrHalt(operation, callback, () -> closed);
    }

    /** Like {@link #orHalt}, for work such as a read or a flush, which may legitimately fail while the group is closing. */
    final void orHaltUnlessClosing(String operation, Callback callback) {
        runOrHalt(operation, callback, this::isClosing);
    }

    private void runOrHalt(String operation, Callback callback, BooleanSupplier harmless) {
        try {
            callback.run();
        } catch (Throwable e) {
            if (!harmless.getAsBoolean()) {
                failStop.halt(groupUuid(), operation + " failed", e);
            }
            throw new IllegalStateException(operation + " failed", e);
        }
    }

    private boolean isClosing() {
        // In this order, because the expectation ends only after the close.
        return closingExpected.getAsBoolean() || closed;
    }

    @Override
    public void validate(AppendEntriesRequestProto request) throws IOException {
        RaftServer.Division replica = group().division();
        LogMatching.conflict(
                        request,
                        replica.getRaftLog(),
                        mark.committed(),
                        replica.getInfo().getCurrentTerm())
                .ifPresent(entry -> diverged("its Raft log conflicts with the leader's at " + entry));
        requireNotDiverged();
        if (request.getEntriesCount() > 0) {
            new IncomingAppend(request, replica, getLastAppliedTermIndex()).validate(machine);
        }
    }

    private void diverged(String reason) {
        activity.diverged(group().id(), reason);
    }

    private void requireNotDiverged() throws InvalidMessageException {
        String reason = activity.diverged().get(group().id());
        if (reason != null) {
            throw new InvalidMessageException("the replica of group " + group().id() + " has diverged: " + reason);
        }
    }

    /**
     * Ratis calls this only on a leader that has applied the entries of all earlier terms.
     */
    @Override
    public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
        Proposal proposal = Proposal.of(request.getMessage());
        TransactionContext transaction = TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .setLogData(proposal.command())
                .setStateMachineData(proposal.data().isEmpty() ? null : proposal.data())
                .build();
        try {
            // Not in preAppendTransaction, where each refusal costs the leader a permit (RATIS-2722).
            checkSize(proposal);
            machine.validate(Bytes.buffer(proposal.command()));
            ProposalRouter.forwarderOf(request.getMessage())
                    .ifPresent(nodeId -> machine.validateForwarded(Bytes.buffer(proposal.command()), nodeId));
        } catch (RuntimeException e) {
            // Drop the cause and truncate the message to save memory. Both may contain the command.
            transaction.setException(new ProposalRejectedException(
                    Ascii.truncate(String.valueOf(e.getMessage()), MAX_REASON_LENGTH, "...")));
        }
        return transaction;
    }

    /** Rejects an oversized proposal before it is parsed. Writing it would fail on every replica. */
    void checkSize(Proposal proposal) {
        checkSize("a command", proposal.command(), machine.maxCommandBytes());
    }

    static void checkSize(String what, ByteString bytes, int limit) {
        if (bytes.size() > limit) {
            throw new IllegalArgumentException(what + " of " + bytes.size() + " bytes; " + limit + " is the limit");
        }
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        ByteString command = entry.getStateMachineLogEntry().getLogData();
        var reply = new CompletableFuture<Message>();
        activity.used(group().id());
        orHalt("apply of entry " + entry.getIndex(), () -> {
            var result = apply(new EntryPosition(entry.getTerm(), entry.getIndex()), Bytes.buffer(command));
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            mark.advance(new EntryPosition(entry.getTerm(), entry.getIndex()));
            applied(entry.getIndex());
            GroupCheckpoints open = checkpoints;
            if (open != null) {
                open.applied(entry.getIndex(), command.size());
            }
            wakeCheck();
            reply.complete(Message.valueOf(Bytes.share(result)));
        });
        return reply;
    }

    private ByteBuffer apply(EntryPosition position, ByteBuffer command) {
        try {
            return machine.apply(position, command);
        } catch (RuntimeException e) {
            throw InapplicableEntryException.of(position, e);
        }
    }

    /** Called after each entry with a command was applied. */
    void applied(long index) {}

    /** Called soon after {@link #wakeCheck}, on a thread that all groups share. Returns whether cached data remains. */
    boolean releaseCachedData() {
        return false;
    }

    @Override
    public CompletableFuture<Message> query(Message request) {
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    /**
     * Called when the leader has purged entries that this replica needs. Ratis calls this repeatedly and keeps no state
     * between completed calls, so a seed that is still downloading is reported as unavailable. Returning a pending
     * future instead would make Ratis hang if a new leader requested a lower index.
     */
    @Override
    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(RoleInfoProto role, TermIndex firstInLog) {
        var result = new CompletableFuture<TermIndex>();
        orHaltUnlessClosing(
                "preparing a seed",
                () -> result.complete(requestSeed(firstInLog).orElse(null)));
        return result;
    }

    /**
     * Installs the seed, the copy of another replica's files. This is the place to do so, because Ratis calls this
     * method right after {@link #notifyInstallSnapshotFromLeader} has reported a complete seed, on the same thread and
     * with no append in between.
     */
    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        orHaltUnlessClosing("installing a seed", this::installSeed);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    @Override
    public final void expectSeed(LogEntryProto members) {
        seedMembers = members.getIndex() < RaftLog.LEAST_VALID_LOG_INDEX ? null : members;
    }

    void installSeed() throws IOException {
        // The members come first. A replica with the seed's position and older members would count the wrong quorum.
        if (seedMembers != null) {
            Objects.requireNonNull(log).setMembers(seedMembers);
        }
        TermIndex end = Objects.requireNonNull(checkpoints).installSeed();
        mark.directoryReplaced(new EntryPosition(end.getTerm(), end.getIndex()));
    }

    /** Called after a seed was installed, before the next entry is applied. */
    @Override
    public void reinitialize() {
        setLastAppliedTermIndex(Objects.requireNonNull(checkpoints).last());
        leaderEntryApplied = false;
        wakeCheck();
        getLifeCycle().transition(LifeCycle.State.STARTING);
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    @Override
    public void notifyLeaderReady() {
        leaderEntryApplied = true;
    }

    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        super.notifyTermIndexUpdated(term, index);
        mark.advance(new EntryPosition(term, index));
        orHalt("entry " + index + " without command", () -> machine.passed(new EntryPosition(term, index)));
        GroupCheckpoints open = checkpoints;
        if (open != null) {
            open.passed(index);
        }
        wakeCheck();
        if (leaderEntryApplied) {
            leaderEntryApplied = false;
            orHalt("start of leadership in term " + term, () -> beginLeadership(term));
        }
    }

    private void beginLeadership(long term) {
        machine.leaderReady(term);
        activity.leadershipChanged(group().id());
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pendingEntries) throws IOException {
        orHaltUnlessClosing("end of leadership", machine::leaderLost);
        activity.leadershipChanged(group().id());
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId newLeader) {
        if (!self.getPeerId().equals(newLeader)) {
            orHaltUnlessClosing("end of leadership", machine::leaderLost);
            activity.leaderElected(group().id(), PeerIds.nodeId(newLeader));
        } else {
            activity.electionWon(group().id(), group().info().getCurrentTerm());
            activity.leaderElected(group().id(), PeerIds.nodeId(newLeader));
        }
    }

    @Override
    public void writeData(long index) {}

    @Override
    public void forceData() {}

    private @Nullable UUID groupUuid() {
        RaftGroupId id = getGroupId();
        return id == null ? null : id.getUuid();
    }

    @Override
    public void close() throws IOException {
        super.close();
        if (!closingExpected.getAsBoolean() && !group().wasRemoved()) {
            failStop.halt(
                    groupUuid(),
                    "Ratis closed a group unexpectedly",
                    new IllegalStateException("it does so after an error, see the log lines before"));
        }
        checkpointer.remove(check);
        GroupCheckpoints open = checkpoints;
        if (open != null) {
            orHaltUnlessClosing("last checkpoint", open::close);
        }
        closed = true;
        group().closed();
        machine.leaderLost();
        Optional.ofNullable(groupUuid()).ifPresent(activity::closed);
    }

    /** Keeps {@link #logClosed} from saving the Raft log, so that a group can be deleted on a full or failing disk. */
    public final void discardLog() {
        ReplicaLog open = log;
        if (open != null) {
            open.discard();
        }
    }

    /**
     * Saves the Raft log, and closes the state machine's files. Called after Ratis has closed the replica, which may append
     * entries until then. Halts the process if the log cannot be saved, because only a restart would replay its records.
     */
    public final void logClosed() {
        ReplicaLog open = log;
        try {
            if (open != null) {
                open.close();
            }
            mark.close();
        } catch (IOException | RuntimeException e) {
            failStop.halt(groupUuid(), "writing the Raft log failed", e);
        } finally {
            machine.closed();
        }
    }

    @Override
    public final void appended() {
        activity.appended(group().id());
    }

    @Override
    public final void logFailed(Exception cause) {
        // The start gate completes the installation of a seed, as after a crash.
        if (isClosing()) {
            LOG.info("group {} is closing, and its Raft log was not written: {}", groupUuid(), cause.toString());
        } else {
            failStop.halt(groupUuid(), "writing the Raft log failed", cause);
        }
    }

    /**
     * @param firstInLog the first entry that the leader can send
     * @return the last entry in the seed; empty until the download is complete
     */
    private Optional<TermIndex> requestSeed(TermIndex firstInLog) {
        machine.divergence().ifPresent(this::diverged);
        RaftPeerId leader = group().info().getLeaderId();
        if (leader == null
                || activity.diverged().containsKey(group().id())
                || firstInLog.getIndex() <= RaftLog.LEAST_VALID_LOG_INDEX) {
            return Optional.empty();
        }
        // The seed must include all entries of the local log, because the leader may count them as replicated. The seed
        // need not include firstInLog itself, because that entry may be uncommitted until this replica acknowledges it.
        long needed = Math.max(firstInLog.getIndex() - 1, group().lastIndex());
        return machine.seed(seedSources(leader), needed)
                .map(position -> TermIndex.valueOf(position.term(), position.index()));
    }

    /** Returns the nodes to download a seed from: the leader first, then the other voters. */
    private List<Integer> seedSources(RaftPeerId leader) {
        int self = PeerIds.nodeId(getId());
        Stream<Integer> voters = group().voters().map(PeerIds::nodeId).sorted();
        return Stream.concat(Stream.of(PeerIds.nodeId(leader)), voters)
                .distinct()
                .filter(node -> node != self)
                .toList();
    }
}
