package io.raftlog.raft.workaround;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.function.CheckedSupplier;

/**
 * Keeps incoming RPCs from overlapping the opening or the closing of their group.
 *
 * <p>Defect: if an RPC makes a replica a follower before its group has started, the group never starts until the
 * process is restarted. Also, closing does not wait for the RPCs in flight. They can then write the term, the vote or
 * the members to a deleted directory, or to the directory of the next replica. Ratis 3.3.1 · Upstream: RATIS-2149 and
 * RATIS-2172 for similar cases, none found for these · Tests: {@code PausedGroupsTest}, {@code ClosingRaftHostTest}
 *
 * <p>Thread-safe.
 */
public final class PausedGroups {
    /** For each group, the number of {@link #pause} calls that have not been resumed yet. Written under the lock. */
    private final Map<RaftGroupId, Integer> pauses = new ConcurrentHashMap<>();

    private final Map<RaftGroupId, Integer> inFlight = new HashMap<>();

    /** Rejects the group's new RPCs until each pause is matched by a {@link #resume}. */
    public synchronized void pause(RaftGroupId group) {
        pauses.merge(group, 1, Integer::sum);
    }

    public synchronized void resume(RaftGroupId group) {
        decrement(pauses, group);
    }

    /**
     * Blocks until a paused group has no RPC in flight.
     *
     * @throws IOException if one is still in flight after the timeout
     */
    public synchronized void drain(RaftGroupId group, Duration timeout) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            while (inFlight.containsKey(group)) {
                long remaining = deadline - System.nanoTime();
                if (remaining <= 0) {
                    throw new IOException("group " + group.getUuid() + " still has an RPC in flight after "
                            + timeout.toSeconds() + " s");
                }
                TimeUnit.NANOSECONDS.timedWait(this, remaining);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw IOUtils.toInterruptedIOException("interrupted while draining group " + group.getUuid(), e);
        }
    }

    public boolean contains(RaftGroupId group) {
        return pauses.containsKey(group);
    }

    /** Throws if the group is paused; the sender retries. */
    public void check(RaftGroupId group) throws ServerNotReadyException {
        if (contains(group)) {
            throw new ServerNotReadyException(group + " is opening or closing");
        }
    }

    /**
     * Runs an RPC on the current thread. The RPC counts as in flight for {@link #drain} until it returns.
     *
     * @throws ServerNotReadyException if the group is paused; the RPC has not run
     */
    public <T> T run(RaftGroupId group, CheckedSupplier<T, IOException> rpc) throws IOException {
        enter(group);
        try {
            return rpc.get();
        } finally {
            exit(group);
        }
    }

    private synchronized void enter(RaftGroupId group) throws ServerNotReadyException {
        check(group);
        inFlight.merge(group, 1, Integer::sum);
    }

    private synchronized void exit(RaftGroupId group) {
        decrement(inFlight, group);
        if (contains(group)) {
            notifyAll();
        }
    }

    private static void decrement(Map<RaftGroupId, Integer> counts, RaftGroupId group) {
        counts.computeIfPresent(group, (key, count) -> count == 1 ? null : count - 1);
    }
}
