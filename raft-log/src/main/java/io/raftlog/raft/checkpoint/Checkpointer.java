package io.raftlog.raft.checkpoint;

import io.raftlog.common.DaemonThreads;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.ratis.RatisGroup;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Takes the checkpoints of all groups of a node on a single thread, so that checkpoint writes never overlap. The thread
 * also runs the groups' other periodic checks. Only groups with work are checked, so an idle group costs nothing. Once in
 * each checkpoint interval all are, because a member that catches up can allow a purge without any local event.
 *
 * <p>Thread-safe.
 */
public final class Checkpointer implements AutoCloseable {
    private static final long CHECK_INTERVAL_MS = 200;

    /** The periodic work of one group. */
    @FunctionalInterface
    public interface Check {
        /**
         * Must not throw.
         *
         * @param nowNanos by {@link System#nanoTime}
         * @return whether work remains, so that the check must run again soon
         */
        boolean run(long nowNanos);
    }

    private final RaftLogPolicy policy;
    private final RaftLogMemory memory;
    private final Set<Check> checks = ConcurrentHashMap.newKeySet();
    private final Set<Check> awake = ConcurrentHashMap.newKeySet();
    /** When all groups were last checked. Used only by {@link #runChecks}. */
    private long fullPassNanos = System.nanoTime();

    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-checkpoints"));

    public Checkpointer(RaftLogPolicy policy) {
        this.policy = policy;
        this.memory = new RaftLogMemory(policy.heapBytes());
    }

    public void start() {
        thread.scheduleWithFixedDelay(this::runChecks, CHECK_INTERVAL_MS, CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    public RaftLogMemory memory() {
        return memory;
    }

    public GroupCheckpoints of(ReplicatedStateMachine machine, RatisGroup group) {
        return new GroupCheckpoints(machine, group, policy, memory);
    }

    /**
     * Returns the time at which a group's first checkpoint interval starts. The time differs between groups, so that
     * groups opened together do not checkpoint at the same time.
     */
    public long staggered(RatisGroup group) {
        long interval = policy.checkpointInterval().toNanos();
        return System.nanoTime() - (long) (interval * (Math.floorMod(group.id().hashCode(), 997) / 997.0));
    }

    public void add(Check check) {
        checks.add(check);
        wake(check);
    }

    /** Runs the check soon, and then several times a second until it has no more work. */
    public void wake(Check check) {
        awake.add(check);
    }

    public void remove(Check check) {
        checks.remove(check);
    }

    public void runChecks() {
        if (System.nanoTime() - fullPassNanos >= policy.checkpointInterval().toNanos()) {
            fullPassNanos = System.nanoTime();
            awake.addAll(checks);
        }
        for (Check check : List.copyOf(awake)) {
            // The check is removed before it runs, so that a concurrent wake-up is not lost.
            awake.remove(check);
            if (checks.contains(check) && check.run(System.nanoTime())) {
                awake.add(check);
            }
        }
        memory.update();
    }

    /**
     * Stops scheduling checks. Does not interrupt the checkpoint thread, because Ratis closes a group if a thread is
     * interrupted during a call to that group.
     */
    @Override
    public void close() {
        thread.shutdown();
    }
}
