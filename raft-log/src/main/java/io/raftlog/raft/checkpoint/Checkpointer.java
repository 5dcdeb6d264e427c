package io.raftlog.raft.checkpoint;

import io.raftlog.common.DaemonThreads;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.ratis.RatisGroup;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * Takes the checkpoints of all groups of a node on a single thread, so that checkpoint writes never overlap. The thread
 * also runs the groups' other periodic checks.
 *
 * <p>Thread-safe.
 */
public final class Checkpointer implements AutoCloseable {
    private static final long CHECK_INTERVAL_MS = 200;

    private final RaftLogPolicy policy;
    private final RaftLogMemory memory;
    private final Set<LongConsumer> checks = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-checkpoints"));

    public Checkpointer(RaftLogPolicy policy) {
        this.policy = policy;
        this.memory = new RaftLogMemory(policy.heapBytes());
    }

    public void start() {
        thread.scheduleWithFixedDelay(this::runChecks, CHECK_INTERVAL_MS, CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    public RaftLogPolicy policy() {
        return policy;
    }

    public RaftLogMemory memory() {
        return memory;
    }

    public GroupCheckpoints of(ReplicatedStateMachine machine, RatisGroup group, Path raftLogDirectory) {
        return new GroupCheckpoints(machine, group, new RaftLogFiles(raftLogDirectory), policy, memory);
    }

    /**
     * Returns the time at which a group's first checkpoint interval starts. The time differs between groups, so that
     * groups opened together do not checkpoint at the same time.
     */
    public long staggered(RatisGroup group) {
        long interval = policy.checkpointInterval().toNanos();
        return System.nanoTime() - (long) (interval * (Math.floorMod(group.id().hashCode(), 997) / 997.0));
    }

    /** @param check called several times a second with {@link System#nanoTime}; must not throw */
    public void add(LongConsumer check) {
        checks.add(check);
    }

    public void remove(LongConsumer check) {
        checks.remove(check);
    }

    public void runChecks() {
        checks.forEach(check -> check.accept(System.nanoTime()));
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
