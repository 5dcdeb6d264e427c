package io.raftlog.raft.transport;

import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;

/** Injected bugs in the peer transport. */
public final class TransportBugs {
    private TransportBugs() {}

    /** Sends every vote, trusting Ratis to vote only once in a term. */
    public static boolean anyVoteMayBeSent(PeerCalls calls, RequestVoteRequestProto request) {
        return true;
    }
}
