package io.raftlog.raft.transport;

import java.io.IOException;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * Allows a vote to be sent only if it is durable and the only one in its term (Raft §5.2). Ratis ensures neither: it
 * renames a new {@code raft-meta} into place even if writing it failed, and does not sync the directory. And a replica
 * that starts an election may also vote for another candidate in the same term.
 *
 * <p>Thread-safe.
 */
@FunctionalInterface
public interface DurableVotes {
    /**
     * Called before a vote, or a request for votes, is sent.
     *
     * @param votedFor the candidate; this node itself if it requests votes
     * @return whether this is the replica's only vote in that term; it is then durable
     * @throws IOException if that is unknown: the vote must not be sent
     */
    boolean confirms(RaftGroupId groupId, long term, RaftPeerId votedFor) throws IOException;
}
