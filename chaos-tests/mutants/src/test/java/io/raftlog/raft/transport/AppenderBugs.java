package io.raftlog.raft.transport;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RatisBugs;

/** Injected bugs in the log appender. */
final class AppenderBugs {
    private AppenderBugs() {}

    /** Reads the term of a snapshot request in a later step, as Ratis' appender thread may. */
    static CompletableFuture<InstallSnapshotReplyProto> sentInCurrentTerm(
            PeerTransport transport, InstallSnapshotRequestProto request, PipelinedLogAppender appender) {
        RaftServer.Division replica = appender.getServer();
        var term = new CompletableFuture<Long>();
        RatisBugs.ownerOf(replica)
                .schedule(() -> term.complete(replica.getInfo().getCurrentTerm()), RatisBugs.suspensionNanos());
        return term.thenCompose(current -> transport.installSnapshotAsync(
                request.toBuilder().setLeaderTerm(current).build()));
    }
}
