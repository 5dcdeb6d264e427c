package io.raftlog.raft.machine;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.InapplicableEntryException;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.checkpoint.Checkpointer;
import io.raftlog.raft.checkpoint.GroupCheckpoints;
import io.raftlog.raft.gate.DurableMark;
import io.raftlog.raft.ratis.Bytes;
import io.raftlog.raft.ratis.GroupProperties;
import io.raftlog.raft.ratis.PeerIds;
import io.raftlog.raft.ratis.Proposal;
import io.raftlog.raft.ratis.RatisGroup;
import io.raftlog.raft.workaround.ListenerTimers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a {@link ReplicatedStateMachine} to Ratis' callbacks, and halts the process on errors that Ratis would
 * ignore.
 */
public class RatisStateMachine extends BaseStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(RatisStateMachine.class);

    private final ReplicatedStateMachine machine;
    private final FailStop failStop;
    private final BooleanSupplier closingExpected;
    private final Checkpointer checkpointer;
    private final IntSupplier clusterLevel;
    private final LongConsumer check = this::check;
    private final DurableMark mark;
    private @Nullable RatisGroup group;
    private Runnable unregisterTimer = () -> {};
    private volatile @Nullable GroupCheckpoints checkpoints;
    /** Empty until the group is open. */
    private volatile Optional<GroupDirectory> directory = Optional.empty();
    /** The last term in which this replica was elected; -1 if it never was. */
    private volatile long electedTerm = -1;
    /** Set between the two callbacks for a leader's first entry; used by the apply thread. */
    private boolean leaderEntryApplied;

    /**
     * @param mark follows the applied entries; closed with the group
     * @param closingExpected whether this group, or the host, is being closed on purpose
     */
    public RatisStateMachine(
            ReplicatedStateMachine machine,
            DurableMark mark,
            FailStop failStop,
            BooleanSupplier closingExpected,
            Checkpointer checkpointer,
            IntSupplier clusterLevel) {
        this.machine = machine;
        this.mark = mark;
        this.failStop = failStop;
        this.closingExpected = closingExpected;
        this.checkpointer = checkpointer;
        this.clusterLevel = clusterLevel;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage) throws IOException {
        super.initialize(server, groupId, storage);
        directory = Optional.of(GroupDirectory.open(storage.getStorageDir()));
        getLifeCycle().transition(LifeCycle.State.STARTING);
        var opened = new RatisGroup(server, groupId, clusterLevel);
        group = opened;
        unregisterTimer = ListenerTimers.opened(RaftGroupMemberId.valueOf(server.getId(), groupId), opened::isListener);
        machine.opened(opened);
        GroupCheckpoints started = checkpointer.of(
                machine, opened, storage.getStorageDir().getCurrentDir().toPath());
        setLastAppliedTermIndex(started.begin(checkpointer.staggered(opened)));
        checkpoints = started;
        checkpointer.add(check);
        GroupProperties.opening(machine.maxCommandBytes());
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    private void check(long nowNanos) {
        GroupCheckpoints open = checkpoints;
        if (open != null) {
            try {
                orHalt("release of cached entry data", this::onPeriodicCheck);
                orHalt("checkpoint", () -> open.check(nowNanos));
            } catch (IllegalStateException closing) {
                // Either the process halts or the group is closing: orHalt has decided which.
            }
        }
    }

    /**
     * Tells Ratis the index after which to start applying, which is also the last index of a log without entries. The
     * snapshot lists no files, so Ratis cannot send it to a follower that needs purged entries.
     */
    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        GroupCheckpoints open = checkpoints;
        return open == null || open.last().getIndex() < 0 ? null : new FileListSnapshotInfo(List.of(), open.last());
    }

    /**
     * Returns once everything that Ratis has created and renamed in the group's directory is durable. Halts if that
     * fails.
     */
    final void settleDirectory() {
        directory.ifPresent(known -> orHalt("sync of the Raft log's directory", known::settle));
    }

    /** Returns once all votes so far and their backup are durable. Halts if that fails. */
    final void settleVotes() {
        directory.ifPresent(known -> orHalt("making a vote durable", known::settleVotes));
    }

    /**
     * Whether this replica's vote in this term is for that member; if so, the vote and its backup are durable. Halts if
     * that fails.
     */
    public final boolean confirmsVote(long term, RaftPeerId votedFor) {
        var confirmed = new AtomicBoolean();
        directory.ifPresent(known ->
                orHalt("making a vote durable", () -> confirmed.set(known.confirmsVote(term, votedFor.toString()))));
        return confirmed.get();
    }

    /** Called by the apply thread for a configuration entry. Each leader begins its term with such an entry. */
    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto members) {
        orHalt("installing the workarounds for Ratis", group()::installWorkarounds);
        directory.ifPresent(known -> orHalt("making the members durable", () -> known.membersWritten(members)));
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

    /** Runs one of our callbacks; any exception is a broken invariant and halts the process. */
    final void orHalt(String operation, Callback callback) {
        try {
            callback.run();
        } catch (Throwable e) {
            // A read or flush may fail because the group closes; that is no broken invariant.
            if (!closingExpected.getAsBoolean()) {
                failStop.halt(groupUuid(), operation + " failed", e);
            }
            throw new IllegalStateException(operation + " failed", e);
        }
    }

    @Override
    public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
        Proposal proposal = Proposal.of(request.getMessage());
        return TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .setLogData(proposal.command())
                .setStateMachineData(proposal.data().isEmpty() ? null : proposal.data())
                .build();
    }

    /** Rejects entries that are too long: once in the log, they would fail to be written on every replica. */
    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) throws StateMachineException {
        int size = Objects.requireNonNull(transaction.getStateMachineLogEntry())
                .getLogData()
                .size();
        if (size > machine.maxCommandBytes()) {
            throw new StateMachineException(
                    "a command of " + size + " bytes; " + machine.maxCommandBytes() + " is the limit", null, false);
        }
        // A delayed election thread of Ratis may raise the term while this replica leads. The replica was not elected
        // in that term, so it must step down.
        long term = group().info().getCurrentTerm();
        if (term != electedTerm) {
            throw new StateMachineException("elected in term " + electedTerm + ", but this is " + term, null, true);
        }
        return transaction;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        ByteString command = entry.getStateMachineLogEntry().getLogData();
        var reply = new CompletableFuture<Message>();
        orHalt("apply of entry " + entry.getIndex(), () -> {
            var result = apply(new EntryPosition(entry.getTerm(), entry.getIndex()), Bytes.buffer(command));
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            mark.advance(new EntryPosition(entry.getTerm(), entry.getIndex()));
            applied(entry.getIndex());
            GroupCheckpoints open = checkpoints;
            if (open != null) {
                open.applied(command.size());
            }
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

    /** Called by the apply thread after each entry with a command. */
    void applied(long index) {}

    /** Called several times a second on a thread that all groups share, even if nothing is applied. */
    void onPeriodicCheck() {}

    @Override
    public CompletableFuture<Message> query(Message request) {
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    public final Optional<ByteBuffer> stateBytes() {
        return machine.stateBytes();
    }

    /**
     * Called when the leader has purged entries that this replica needs. Ratis calls this repeatedly and forgets the
     * request once it has a response, so an incomplete seed is reported as unavailable. (With an incomplete future
     * Ratis would remember the first requested index, and hang if a new leader needed a lower one.)
     */
    @Override
    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(RoleInfoProto role, TermIndex firstInLog) {
        var result = new CompletableFuture<TermIndex>();
        orHalt("preparing a seed", () -> result.complete(requestSeed(firstInLog).orElse(null)));
        return result;
    }

    /**
     * Ratis calls this right after a complete seed was reported to it, on the same thread; nothing is appended in
     * between.
     */
    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        orHalt("installing a seed", () -> {
            machine.installSeed();
            seedInstalled();
        });
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    void seedInstalled() throws IOException {
        TermIndex end = Objects.requireNonNull(checkpoints).seedInstalled();
        mark.directoryReplaced(new EntryPosition(end.getTerm(), end.getIndex()));
    }

    /** Called by the apply thread before it continues after the seed. */
    @Override
    public void reinitialize() {
        setLastAppliedTermIndex(Objects.requireNonNull(checkpoints).last());
        leaderEntryApplied = false;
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
        if (leaderEntryApplied) {
            leaderEntryApplied = false;
            orHalt("start of leadership in term " + term, () -> machine.leaderReady(term));
        }
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pendingEntries) {
        orHalt("end of leadership", machine::leaderLost);
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId newLeader) {
        if (!self.getPeerId().equals(newLeader)) {
            orHalt("end of leadership", machine::leaderLost);
        } else {
            // A new leader's vote for itself must be durable before it appends an entry of its term.
            settleVotes();
            orHalt("election", this::requireElected);
        }
    }

    /** Called under Ratis' lock on the replica. */
    private void requireElected() {
        long term = group().info().getCurrentTerm();
        if (!group().isElected(term)) {
            throw new IllegalStateException("no majority has voted for this replica in term " + term);
        }
        electedTerm = term;
    }

    /** Called before Ratis forces the log: the file may be new, so its directory is synced. */
    @Override
    public CompletableFuture<Void> flush(long index) {
        settleDirectory();
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        if (closingExpected.getAsBoolean()) {
            LOG.info("an entry of group {} was not written, because its Raft log is closing", getGroupId(), cause);
            return;
        }
        failStop.halt(groupUuid(), "writing the Raft log failed", cause);
    }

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
                    new IllegalStateException(
                            "it does so after an error, see the log lines before, and after a pause of"
                                    + " the whole process for more than a minute"));
        }
        unregisterTimer.run();
        checkpointer.remove(check);
        GroupCheckpoints open = checkpoints;
        if (open != null) {
            group().closes();
            orHalt("last checkpoint", open::close);
        }
        machine.leaderLost();
        mark.close();
    }

    /**
     * Called once the group's Raft log is closed too. Ratis closes it after the state machine, and until then may still
     * write and flush entries received from a leader.
     */
    public final void logClosed() {
        machine.closed();
    }

    /**
     * @param firstInLog the first entry that the leader can send
     * @return the last entry in the seed; empty until it has arrived completely
     */
    private Optional<TermIndex> requestSeed(TermIndex firstInLog) {
        RaftPeerId leader = group().info().getLeaderId();
        if (leader == null || firstInLog.getIndex() <= RaftLog.LEAST_VALID_LOG_INDEX) {
            return Optional.empty();
        }
        // The leader may count the entries in this log as replicated here, so the seed must include them. The seed need
        // not include the first entry of the leader's log: committing that entry may require this replica to have it.
        long needed = Math.max(firstInLog.getIndex() - 1, group().lastIndex());
        return machine.seed(seedSources(leader), needed)
                .map(position -> TermIndex.valueOf(position.term(), position.index()));
    }

    /** The leader's node first, then the group's other members, without this node. */
    private List<Integer> seedSources(RaftPeerId leader) {
        int self = PeerIds.nodeId(getId());
        Stream<Integer> voters = group().voters().map(PeerIds::nodeId).sorted();
        return Stream.concat(Stream.of(PeerIds.nodeId(leader)), voters)
                .distinct()
                .filter(node -> node != self)
                .toList();
    }
}
