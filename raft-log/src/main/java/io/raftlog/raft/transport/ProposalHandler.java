package io.raftlog.raft.transport;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Handles proposals that other nodes forward to this node. */
@FunctionalInterface
public interface ProposalHandler {
    /** Proposes a forwarded command, and may block. If the future fails, the command may still be committed. */
    CompletableFuture<ByteString> propose(ByteString proposal);
}
