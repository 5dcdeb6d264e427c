package io.raftlog.raft.transport;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;

/** Injected bugs in the peer transport. */
public final class TransportBugs {
    private TransportBugs() {}

    /** Sends every vote, trusting Ratis to vote only once in a term. */
    public static boolean anyVoteMayBeSent(PeerCalls calls, RequestVoteRequestProto request) {
        return true;
    }

    /** Leaves the locking of an append to Ratis. */
    public static CompletableFuture<AppendEntriesReplyProto> appendedWithoutTheLock(
            RaftServer server, RaftServer.Division replica, AppendEntriesRequestProto append) throws IOException {
        return server.appendEntriesAsync(append);
    }
}
