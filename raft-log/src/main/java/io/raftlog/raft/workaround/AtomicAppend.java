package io.raftlog.raft.workaround;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.function.CheckedSupplier;

/**
 * Makes a follower check an append's term and add its entries to the log in one step, under the lock that votes and
 * changes of role take. The fsync follows without the lock.
 *
 * <p>Defect: Ratis releases the lock between the two. A vote in between compares the log without the entries, which the
 * follower then acknowledges, so the new leader can overwrite a committed entry. If the follower itself is elected in
 * between, the entries replace those of its own term. A snapshot request replaces the members after the lock too.
 * Ratis 3.3.1 · Upstream: RATIS-2644 mends the vote only in part · Tests: {@code VoteRaceTest}, {@code OvertakenSnapshotRequestTest}
 */
public final class AtomicAppend {
    private AtomicAppend() {}

    /** Replaces {@link RaftServer#appendEntriesAsync}. Blocks while a leader or a candidate steps down. */
    public static CompletableFuture<AppendEntriesReplyProto> append(
            RaftServer server, RaftServer.Division replica, AppendEntriesRequestProto append) throws IOException {
        return append.getEntriesCount() == 0
                ? server.appendEntriesAsync(append)
                : underLock(
                        server,
                        replica,
                        append.getServerRequest(),
                        append.getLeaderTerm(),
                        () -> server.appendEntriesAsync(append));
    }

    /**
     * Runs a leader's request under the replica's lock. Blocks while a leader or a candidate steps down.
     *
     * @param term the request's term, which must be valid
     */
    public static <T> T underLock(
            RaftServer server,
            RaftServer.Division replica,
            RaftRpcRequestProto envelope,
            long term,
            CheckedSupplier<T, IOException> request)
            throws IOException {
        if (mustStepDown(replica.getInfo(), term)) {
            // Ratis waits for the old role's thread, which needs the lock. So a heartbeat changes the role first.
            server.appendEntriesAsync(AppendEntriesRequestProto.newBuilder()
                    .setServerRequest(envelope)
                    .setLeaderTerm(term)
                    .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                    .build());
        }
        synchronized (replica) {
            if (mustStepDown(replica.getInfo(), term)) {
                throw new ServerNotReadyException(replica.getMemberId() + " is not a follower yet");
            }
            return request.get();
        }
    }

    private static boolean mustStepDown(DivisionInfo replica, long term) {
        return (replica.isLeader() || replica.isCandidate()) && term >= replica.getCurrentTerm();
    }
}
