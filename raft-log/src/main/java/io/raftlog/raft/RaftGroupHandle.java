package io.raftlog.raft;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The operations of a Raft group that its state machine can use.
 *
 * <p>Thread-safe.
 */
public interface RaftGroupHandle {
    /** Size of the largest command, without its data. Larger ones are rejected. */
    int MAX_COMMAND_BYTES = 1536 << 10;

    /**
     * Proposes an entry; only a leader's proposals can succeed. Proposals of one thread enter the Raft log in the order
     * of the calls.
     *
     * <p>Completes with the result of {@link ReplicatedStateMachine#apply} on this node. If it fails with {@link
     * ProposalRejectedException}, the entry was never appended; after any other failure the outcome is unknown.
     *
     * @param data stored by the state machine through {@link LogBackedStateMachine#write}, not in the Raft log; empty
     *     for none
     */
    CompletableFuture<ByteBuffer> propose(ByteBuffer command, List<ByteBuffer> data);

    /**
     * Completes once a majority has confirmed that this node leads, and this node has applied everything that was
     * committed when this was called (ReadIndex, Raft dissertation §6.4). Fails if this node does not lead.
     */
    CompletableFuture<Void> readBarrier();

    /**
     * Notifies the other replicas that the entries up to {@code index}, inclusive, are committed, as soon as they have
     * these entries on disk. Without this call they learn of the commit with the next entry or heartbeat (Raft §5.3).
     * Does nothing if this node does not lead.
     *
     * @param index the index of an entry that this node has applied
     */
    void announceCommit(long index);

    RaftGroupStatus status();

    /**
     * The cluster's level as this node knows it, which may lag but is never too high. Commands and files are written in
     * the {@linkplain io.raftlog.format.Format formats} of this level.
     */
    int clusterLevel();
}
