package io.raftlog.raft.transport;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Handles proposals that other nodes forward to this node. */
@FunctionalInterface
public interface ProposalHandler {
    /**
     * Proposes a forwarded command. Must not block. If the future fails, the command may still be committed.
     *
     * @param nodeId the sender, which may be unknown to the cluster, because a new node registers by a proposal
     */
    CompletableFuture<ByteString> propose(int nodeId, ByteString proposal);
}
