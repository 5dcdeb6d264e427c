package io.raftlog.raft.machine;

import io.raftlog.budget.HeapShare;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.DamagedEntryException;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.LogBackedStateMachine;
import io.raftlog.raft.NoSpaceException;
import io.raftlog.raft.checkpoint.Checkpointer;
import io.raftlog.raft.gate.DurableMark;
import io.raftlog.raft.ratis.Bytes;
import io.raftlog.raft.ratis.Proposal;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Implements Ratis' {@code StateMachine.DataApi} for a {@link LogBackedStateMachine}, which writes the data of entries
 * itself. An entry counts as flushed once both the entry and its data are durable; see {@link io.raftlog.raft.journal.Journal}.
 */
public final class RatisLogBackedStateMachine extends RatisStateMachine {
    /**
     * The maximum size of the entry data cached for lagging followers. Beyond it, data is read from the state machine's
     * files.
     */
    private static final long MAX_UNREPLICATED_BYTES = HeapShare.UNREPLICATED.bytes();

    /** An entry that is still uncommitted this long after its refusal needs this replica. */
    private static final long COMMIT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A quarter of the bytes that a leader may have pending, which leaves room for the largest entry. */
    private static final int MAX_LEAKED_BYTES = 16 << 20;

    /** Pending proposals are also limited in number, so a small one counts as its share of those bytes. */
    private static final int MIN_LEAK_BYTES = 16 << 10;

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    /**
     * Shared by all state machines of a node.
     *
     * @param reads runs disk reads for lagging followers
     * @param unreplicated the bytes of entry data that all groups keep in memory
     */
    public record Shared(Executor reads, AtomicLong unreplicated) {}

    private final LogBackedStateMachine machine;
    private final Executor reads;
    private final UnreplicatedData recent;

    /** The leader's first uncommitted entry that found no space, and when it first did. Confined to the replica's strand, as are the next three fields. */
    private long refusedIndex = -1;

    private long refusedNanos;

    /** The size of the proposals that were not admitted in {@link #leakedTerm}.  */
    private long leakedBytes;

    private long leakedTerm;

    public RatisLogBackedStateMachine(
            LogBackedStateMachine machine,
            Disk disk,
            DurableMark mark,
            LogOpener logs,
            FailStop failStop,
            BooleanSupplier closingExpected,
            Checkpointer checkpointer,
            IntSupplier clusterLevel,
            Shared shared) {
        super(machine, disk, mark, logs, failStop, closingExpected, checkpointer, clusterLevel);
        this.machine = machine;
        this.reads = shared.reads();
        this.recent = new UnreplicatedData(shared.unreplicated(), MAX_UNREPLICATED_BYTES);
    }

    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) throws StateMachineException {

        // The entry is appended in this step, so the term cannot change before that.
        long term = group().info().getCurrentTerm();
        var command = Bytes.buffer(
                Objects.requireNonNull(transaction.getStateMachineLogEntry()).getLogData());
        if (!machine.admits(term, command)) {
            throw new StateMachineException("not admitted in term " + term, null, hasLeakedTooMuch(term, transaction));
        }
        return transaction;
    }

    /**
     * Counts a refused proposal, and returns whether the leader must step down. Ratis 3.3.1 never releases the permit of
     * such a proposal (RATIS-2722), so the term would in the end accept no proposal at all.
     */
    private boolean hasLeakedTooMuch(long term, TransactionContext refused) {
        int bytes =
                Math.max(MIN_LEAK_BYTES, refused.getClientRequest().getMessage().size());
        leakedBytes = (term == leakedTerm ? leakedBytes : 0) + bytes;
        leakedTerm = term;
        return leakedBytes > MAX_LEAKED_BYTES;
    }

    /** @throws NoSpaceException if the entries' data would use up the disk's reserve */
    @Override
    public void validate(AppendEntriesRequestProto request) throws IOException {
        super.validate(request);
        long bytes = request.getEntriesList().stream()
                .mapToLong(entry -> IncomingAppend.dataOf(entry).size())
                .sum();
        if (bytes == 0) {
            return;
        }
        long first = request.getLeaderCommit() + 1;
        boolean uncommitted = request.getEntries(request.getEntriesCount() - 1).getIndex() >= first;
        // An entry that cannot commit would also block a trim, and the reads of the next leader.
        boolean blocksCommit =
                first == refusedIndex && uncommitted && System.nanoTime() - refusedNanos >= COMMIT_TIMEOUT_NANOS;
        if (!machine.tryReserve(bytes, blocksCommit)) {
            if (uncommitted && first != refusedIndex) {
                refusedIndex = first;
                refusedNanos = System.nanoTime();
            }
            throw new NoSpaceException();
        }
    }

    @Override
    void checkSize(Proposal proposal) {
        super.checkSize(proposal);
        checkSize("data", proposal.data(), machine.maxDataBytes());
    }

    @Override
    public CompletableFuture<?> write(LogEntryProto entry, TransactionContext context) {
        StateMachineLogEntryProto ours = entry.getStateMachineLogEntry();
        ByteString data = ours.getStateMachineEntry().getStateMachineData();
        recent.put(entry.getIndex(), data);
        orHaltUnlessClosing(
                "write of entry " + entry.getIndex(),
                () -> machine.write(
                        new EntryPosition(entry.getTerm(), entry.getIndex()),
                        Bytes.buffer(ours.getLogData()),
                        Bytes.buffers(data)));
        return DONE;
    }

    @Override
    public void writeData(long index) {
        long truncations = recent.truncations();
        orHaltUnlessClosing("flush up to entry " + index, () -> recent.flushed(machine.flush(index), truncations));
        if (!group().info().isLeader()) {
            recent.release(index);
        }
    }

    @Override
    public void forceData() {
        orHaltUnlessClosing("flush of entry data", machine::force);
    }

    @Override
    void applied(long index) {
        if (!recent.isEmpty()) {
            recent.release(sentToAll(index));
            recent.detach(index);
        }
    }

    /** Releases cached data periodically, because an idle group applies no entries that would trigger the release. */
    @Override
    boolean releaseCachedData() {
        if (!recent.isEmpty() && group().isRunning()) {
            applied(getLastAppliedTermIndex().getIndex());
        }
        return !recent.isEmpty();
    }

    private long sentToAll(long applied) {
        long[] next = group().info().getFollowerNextIndices();
        long sent = applied;
        if (next != null) {
            for (long index : next) {
                sent = Math.min(sent, index - 1);
            }
        }
        return sent;
    }

    @Override
    public CompletableFuture<ByteString> read(LogEntryProto entry, TransactionContext context) {
        ByteString inMemory = recent.get(entry.getIndex());
        if (inMemory != null) {
            return CompletableFuture.completedFuture(inMemory);
        }
        var fromDisk = new CompletableFuture<ByteString>();
        reads.execute(() -> {
            try {
                orHaltUnlessClosing("read of entry " + entry.getIndex(), () -> readFromFiles(entry, fromDisk));
            } catch (IllegalStateException closing) {
                fromDisk.completeExceptionally(closing);
            }
        });
        return fromDisk;
    }

    private void readFromFiles(LogEntryProto entry, CompletableFuture<ByteString> fromDisk) throws IOException {
        try {
            fromDisk.complete(Bytes.share(
                    machine.read(Bytes.buffer(entry.getStateMachineLogEntry().getLogData()))));
        } catch (DamagedEntryException e) {
            fromDisk.completeExceptionally(e);
        }
    }

    /** Contrary to Ratis' Javadoc, {@code index} is the first entry to remove. */
    @Override
    public CompletableFuture<Void> truncate(long index) {
        // Truncate the state machine before the cache, so that any flush that starts after the cache's truncation also
        // sees the state machine's truncation.
        orHaltUnlessClosing("truncation from entry " + index, () -> machine.truncate(index));
        recent.truncate(index);
        return DONE;
    }

    @Override
    public void close() throws IOException {
        super.close();
        recent.truncate(0);
    }

    @Override
    void installSeed() throws IOException {
        super.installSeed();
        recent.truncate(0);
    }
}
