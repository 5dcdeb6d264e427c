package io.raftlog.raft.transport;

import java.io.IOException;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * Ensures that a vote is sent only if it is durable and is the replica's only vote in its term (Raft §5.2). Ratis
 * lets a replica that starts an election vote for another candidate in the same term.
 *
 * <p>Thread-safe.
 */
@FunctionalInterface
public interface DurableVotes {
    /**
     * Called before a vote, or a request for votes, is sent.
     *
     * @param votedFor the candidate; this node itself if it requests votes
     * @return true if the vote is durable and is the replica's only vote in {@code term}
     * @throws IOException if the vote cannot be checked or persisted, in which case it must not be sent
     */
    boolean confirms(RaftGroupId groupId, long term, RaftPeerId votedFor) throws IOException;
}
