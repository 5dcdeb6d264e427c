package io.raftlog.raft;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.owner.OwnedReplica;
import io.raftlog.raft.transport.PeerTransport;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.function.CheckedFunction;

/** Lets a test run steps of a real replica. */
public record Steps(OwnedReplica replica) {
    /** A step that lasts until it is closed. */
    public interface Hold extends AutoCloseable {
        @Override
        void close();
    }

    public static Steps of(RaftHost host, UUID group) throws IOException {
        var transport = (PeerTransport) host.raftServer().getServerRpc();
        return new Steps(transport.replicas().get(RaftGroupId.valueOf(group)));
    }

    /** Whether a host is closing a replica, and waits for its earlier steps. */
    public static boolean aCloseWaits() {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread ->
                        thread.getName().startsWith("raft-host-close") && thread.getState() == Thread.State.WAITING);
    }

    /** Queues a forked step. */
    public <T> CompletableFuture<T> call(CheckedFunction<RaftServer.Division, T, IOException> step) {
        return replica.call(() -> true, () -> completedFuture(step.apply(replica.division())));
    }

    /** Keeps the replica from running later steps. Its loop goes on. */
    public Hold hold() {
        var begun = new CompletableFuture<Void>();
        var end = new CompletableFuture<Void>();
        var step = call(_ -> {
            begun.complete(null);
            return end.join();
        });
        CompletableFuture.anyOf(begun, step).join();
        return () -> end.complete(null);
    }
}
