package io.raftlog.raft.checkpoint;

import com.google.errorprone.annotations.concurrent.GuardedBy;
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
import org.apache.ratis.server.raftlog.RaftLog;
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
    private final RaftLogPolicy policy;
    private final RaftLogMemory memory;
    private final RaftLogPurge purge;
    /** Size of the commands applied since the last checkpoint was started. */
    private final AtomicLong bytesSinceCheckpoint = new AtomicLong();

    private final AtomicLong entriesSinceCheckpoint = new AtomicLong();
    /**
     * The last applied entry that is worth a checkpoint. An election in an idle group adds only an entry without a command,
     * which is cheaper to apply again.
     */
    private volatile long wantedIndex = RaftLog.INVALID_LOG_INDEX;

    /** The entries that {@link #memory} counts for this group; empty while it does not count the group. */
    @GuardedBy("this")
    private OptionalLong counted = OptionalLong.empty();

    private volatile TermIndex last = TermIndex.INITIAL_VALUE;
    private long lastAttemptNanos;
    /**
     * The delay between checkpoints while the state machine waits for a purge; it doubles after each attempt that
     * purges nothing.
     */
    private long retryNanos;

    private volatile boolean notified;

    @GuardedBy("this")
    private boolean closed;

    GroupCheckpoints(ReplicatedStateMachine machine, RatisGroup group, RaftLogPolicy policy, RaftLogMemory memory) {
        this.machine = machine;
        this.group = group;
        this.policy = policy;
        this.memory = memory;
        this.purge = new RaftLogPurge(machine, group, policy);
    }

    /**
     * Initializes from the state machine's restored state.
     *
     * @param nowNanos start of the first interval
     */
    public TermIndex begin(long nowNanos) {
        last = machine.restored()
                .map(position -> TermIndex.valueOf(position.term(), position.index()))
                .orElse(TermIndex.INITIAL_VALUE);
        lastAttemptNanos = nowNanos;
        return last;
    }

    /**
     * Installs the state machine's seed, whose last entry becomes the last checkpoint. The lock keeps an older checkpoint that is being
     * written from replacing the seed.
     */
    public synchronized TermIndex installSeed() {
        machine.installSeed();
        EntryPosition position = machine.restored().orElseThrow();
        bytesSinceCheckpoint.set(0);
        entriesSinceCheckpoint.set(0);
        last = TermIndex.valueOf(position.term(), position.index());
        notified = false;
        return last;
    }

    /** The last entry of the latest durable checkpoint, or of the restored state. */
    public TermIndex last() {
        return last;
    }

    /** Called by the apply thread after each command. */
    public void applied(long index, int commandBytes) {
        bytesSinceCheckpoint.addAndGet(commandBytes);
        entriesSinceCheckpoint.incrementAndGet();
        wantedIndex = index;
    }

    /** Called by the apply thread after each entry without a command. */
    public void passed(long index) {
        if (entriesSinceCheckpoint.incrementAndGet() >= RaftLogMemory.MIN_CHECKPOINT_ENTRIES) {
            wantedIndex = index;
        }
    }

    /** Takes a checkpoint and purges the Raft log, if due. Returns whether either is still to be done. */
    public boolean check(long nowNanos) {
        if (!group.isRunning()) {
            return true;
        }
        try {
            if (!notified) {
                purge.notifyStateMachine();
                notified = true;
            }
            if (bytesSinceCheckpoint.get() >= policy.checkpointBytes()
                    || (isBounded() && entriesSinceCheckpoint.get() >= memory.checkpointEntries())
                    || nowNanos - lastAttemptNanos >= delayNanos()) {
                lastAttemptNanos = nowNanos;
                if (hasWork()) {
                    take();
                }
                boolean purged = purge.purgeUpTo(last.getIndex(), lagBytes(), nowNanos);
                retryNanos = purged || !machine.awaitsPurge() ? 0 : 2 * delayNanos();
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("failed to checkpoint group {}; the last checkpoint ends with entry {}", group.id(), last, e);
        }
        if (isBounded()) {
            count(OptionalLong.of(group.logEntries()));
        }
        return hasWork();
    }

    private boolean hasWork() {
        return wantedIndex > last.getIndex() || machine.awaitsPurge();
    }

    /**
     * Whether the memory limits apply. They do only to partitions: there is only one metadata group, and its checkpoints are
     * too large to take more often.
     */
    private boolean isBounded() {
        return machine instanceof LogBackedStateMachine;
    }

    private long lagBytes() {
        long allowed = Math.max(policy.lagBytes(), policy.checkpointBytes());
        return isBounded() ? Math.min(allowed, memory.maxLagBytes()) : allowed;
    }

    private synchronized void count(OptionalLong entries) {
        if (!closed) {
            counted.ifPresent(before -> memory.count(-1, -before));
            entries.ifPresent(now -> memory.count(1, now));
            counted = entries;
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

    /** Takes a new checkpoint if the last one is damaged on the device. Returns the damage; empty if there was none. */
    public synchronized Optional<String> scrub() throws IOException {
        Optional<String> damage = closed || last.getIndex() < 0 ? Optional.empty() : machine.checkpointDamage();
        if (damage.isPresent()) {
            takeUnlessBefore(last.getIndex());
        }
        return damage;
    }

    private synchronized void take() throws IOException {
        takeUnlessBefore(machine.isCheckpointOutdated() ? last.getIndex() : last.getIndex() + 1);
    }

    @GuardedBy("this")
    private void takeUnlessBefore(long minIndex) throws IOException {
        if (closed) {
            return;
        }
        bytesSinceCheckpoint.set(0);
        entriesSinceCheckpoint.set(0);
        Optional<Checkpoint> checkpoint = machine.checkpoint();
        if (checkpoint.isPresent() && checkpoint.get().applied().index() >= minIndex) {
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
        } finally {
            count(OptionalLong.empty());
            closed = true;
        }
    }
}
