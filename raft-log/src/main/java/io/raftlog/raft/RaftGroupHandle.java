package io.raftlog.raft;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The operations of a Raft group that its state machine can use.
 *
 * <p>Thread-safe.
 */
public interface RaftGroupHandle {
    /**
     * The maximum bytes of a command, excluding the {@code data} that is passed to {@link #propose} with it. Larger
     * commands are rejected.
     */
    int MAX_COMMAND_BYTES = 1536 << 10;

    /**
     * Proposes an entry; only a leader's proposals can succeed. Proposals from the same thread enter the Raft log in
     * call order.
     *
     * <p>Completes with the result of {@link ReplicatedStateMachine#apply} on this node. If it fails with
     * {@link ProposalRejectedException}, the entry was never appended; after any other failure the outcome is unknown.
     *
     * @param data the entry's data, which the state machine stores through {@link LogBackedStateMachine#write}, not in
     *     the Raft log; may be empty
     */
    CompletableFuture<ByteBuffer> propose(ByteBuffer command, List<ByteBuffer> data);

    /**
     * Performs a ReadIndex (Raft dissertation §6.4). The future completes once a quorum has confirmed this node's
     * leadership and this node has applied all entries committed before the call. It fails if this node is not the
     * leader.
     */
    CompletableFuture<Void> readBarrier();

    /**
     * Notifies the followers that the entries up to {@code index}, inclusive, are committed. Each follower is notified
     * as soon as it has these entries on disk. Without this call, followers learn of the commit with the next entry or
     * heartbeat (Raft §5.3). Does nothing if this node does not lead.
     *
     * @param index the index of an entry that this node has applied
     */
    void announceCommit(long index);

    RaftGroupStatus status();

    /** Runs a task on the replica's event loop, once that has read its sockets. The task must not block. */
    void execute(Runnable task);

    /**
     * Returns the cluster level known to this node, which may be stale but is never too high. Commands and files are
     * written in the {@linkplain io.raftlog.format.Format formats} of this level.
     */
    int clusterLevel();

    /** Asks this leader to step down, so that the next entries have a new term. The future completes when the attempt has ended. */
    default CompletableFuture<?> stepDown() {
        return CompletableFuture.completedFuture(null);
    }

    /** Makes the group look at {@link ReplicatedStateMachine#awaitsPurge} soon, even if it applies nothing. */
    default void requestPurge() {}

    /** The node ids of the followers that are {@linkplain RaftGroupStatus.Follower in sync}. Unlike {@link #status}, it is cheap. */
    default Set<Integer> inSyncFollowers() {
        return Set.of();
    }
}
