package io.raftlog.raft.machine;

import io.raftlog.raft.transport.PeerTransport;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;

/** Injected bugs in the integration with Ratis. */
public final class RaftBugs {
    private RaftBugs() {}

    /** Skips the leadership check and relies on Ratis, which confirms its leadership only once per commit index. */
    public static CompletableFuture<Void> unconfirmed(PeerTransport transport, RaftServer.Division division) {
        return CompletableFuture.completedFuture(null);
    }

    /** Skips an entry that cannot be applied, as Ratis itself does. */
    public static void skipped(RatisStateMachine machine, String doing, RatisStateMachine.Callback callback) {
        try {
            callback.run();
        } catch (IOException | RuntimeException e) {
            System.err.println(doing + " was skipped: " + e);
        }
    }
}
