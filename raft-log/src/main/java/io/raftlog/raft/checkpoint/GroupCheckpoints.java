package io.raftlog.raft.checkpoint;

import io.raftlog.raft.Checkpoint;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.LogBackedStateMachine;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.ratis.RatisGroup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the checkpoints of one group on this node, and purges its Raft log. The checkpoint is always made durable
 * before the Raft log is purged up to it. Only when the purge is durable too is the state machine notified, so that it
 * may delete the entries' data.
 *
 * <p>If a checkpoint cannot be written, the previous checkpoint and all later Raft entries are kept.
 *
 * <p>Thread-safe; {@link #check} is called by one thread.
 */
public final class GroupCheckpoints {
    private static final Logger LOG = LoggerFactory.getLogger(GroupCheckpoints.class);
    /** Maximum number of purge attempts per checkpoint interval while the state machine waits for a purge. */
    private static final int MAX_PURGE_ATTEMPTS = 10;

    private final ReplicatedStateMachine machine;
    private final RatisGroup group;
    private final RaftLogFiles files;
    private final RaftLogPolicy policy;
    private final RaftLogMemory memory;
    private final RaftLogPurge purge;
    /** Size of the commands applied since the last checkpoint was started. */
    private final AtomicLong bytesSinceCheckpoint = new AtomicLong();

    private final AtomicLong entriesSinceCheckpoint = new AtomicLong();
    /** The index of the first entry in the Raft log. */
    private volatile long firstIndex;

    private volatile TermIndex last = TermIndex.INITIAL_VALUE;
    private long lastAttemptNanos;
    /**
     * The delay between checkpoints while the state machine waits for a purge; it doubles after each attempt that
     * purges nothing.
     */
    private long retryNanos;

    private volatile boolean notified;
    /** Guarded by {@code this}. */
    private boolean closed;

    GroupCheckpoints(
            ReplicatedStateMachine machine,
            RatisGroup group,
            RaftLogFiles files,
            RaftLogPolicy policy,
            RaftLogMemory memory) {
        this.machine = machine;
        this.group = group;
        this.files = files;
        this.policy = policy;
        this.memory = memory;
        this.purge = new RaftLogPurge(machine, group, files, policy);
    }

    /**
     * Initializes from the state machine's restored state. Throws if there is a gap between that state and the Raft
     * log, because Ratis would wait forever for the missing entries.
     *
     * @param nowNanos start of the first interval
     */
    public TermIndex begin(long nowNanos) throws IOException {
        TermIndex restored = machine.restored()
                .map(position -> TermIndex.valueOf(position.term(), position.index()))
                .orElse(TermIndex.INITIAL_VALUE);
        OptionalLong first = files.firstIndex();
        if (first.isPresent() && first.getAsLong() > restored.getIndex() + 1) {
            throw new IOException("the Raft log of group " + group.id() + " begins with entry " + first.getAsLong()
                    + (restored.getIndex() < 0
                            ? ", but there is no checkpoint of the earlier entries"
                            : ", but the checkpoint ends with entry " + restored.getIndex()
                                    + ": the entries in between are missing"));
        }
        last = restored;
        firstIndex = first.orElse(restored.getIndex() + 1);
        lastAttemptNanos = nowNanos;
        return restored;
    }

    /** Resets the last checkpoint to the last entry of the seed that was just installed. */
    public synchronized TermIndex seedInstalled() {
        EntryPosition position = machine.restored().orElseThrow();
        bytesSinceCheckpoint.set(0);
        entriesSinceCheckpoint.set(0);
        last = TermIndex.valueOf(position.term(), position.index());
        firstIndex = position.index() + 1;
        notified = false;
        return last;
    }

    /** The last entry of the latest durable checkpoint, or of the restored state. */
    public TermIndex last() {
        return last;
    }

    /** Called by the apply thread after each command. */
    public void applied(int commandBytes) {
        bytesSinceCheckpoint.addAndGet(commandBytes);
        entriesSinceCheckpoint.incrementAndGet();
    }

    /** Takes a checkpoint and purges the Raft log, if due. */
    public void check(long nowNanos) {
        if (!group.isRunning()) {
            return;
        }
        // The memory limits apply only to partitions. There is only one metadata group, and its checkpoints are too
        // large to take more often.
        boolean bounded = machine instanceof LogBackedStateMachine;
        if (bounded) {
            memory.count(last.getIndex() + 1 - firstIndex + entriesSinceCheckpoint.get());
        }
        try {
            if (!notified) {
                purge.notifyStateMachine();
                notified = true;
            }
            if (bytesSinceCheckpoint.get() >= policy.segmentBytes()
                    || (bounded && entriesSinceCheckpoint.get() >= memory.maxEntriesPerFile())
                    || nowNanos - lastAttemptNanos >= delayNanos()) {
                lastAttemptNanos = nowNanos;
                take();
                long lagBytes = bounded ? Math.min(policy.lagBytes(), memory.maxLagBytes()) : policy.lagBytes();
                boolean purged = purge.purgeUpTo(last.getIndex(), lagBytes, nowNanos);
                if (purged) {
                    firstIndex = files.firstIndex().orElse(firstIndex);
                }
                retryNanos = purged || !machine.awaitsPurge() ? 0 : 2 * delayNanos();
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("failed to checkpoint group {}; the last checkpoint ends with entry {}", group.id(), last, e);
        }
    }

    /**
     * Returns the delay until the next checkpoint. The delay backs off while a pending purge is blocked, for example by
     * a member that is down.
     */
    private long delayNanos() {
        long interval = policy.checkpointInterval().toNanos();
        return machine.awaitsPurge()
                ? Math.min(interval, Math.max(retryNanos, interval / MAX_PURGE_ATTEMPTS))
                : interval;
    }

    private synchronized void take() throws IOException {
        if (closed) {
            return;
        }
        bytesSinceCheckpoint.set(0);
        entriesSinceCheckpoint.set(0);
        Optional<Checkpoint> checkpoint = machine.checkpoint();
        if (checkpoint.isPresent() && checkpoint.get().applied().index() > last.getIndex()) {
            checkpoint.get().write();
            last = TermIndex.valueOf(
                    checkpoint.get().applied().term(),
                    checkpoint.get().applied().index());
            LOG.debug("checkpoint of group {} at entry {}", group.id(), last);
        }
    }

    /** Takes a final checkpoint, so that the next startup has no commands to replay. */
    public synchronized void close() {
        try {
            take();
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("failed to checkpoint group {} while closing it", group.id(), e);
        }
        closed = true;
    }
}
