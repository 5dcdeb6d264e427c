package io.raftlog.raft.state;

import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.machine.RatisStateMachine;
import io.raftlog.raft.ratis.Bytes;
import io.raftlog.raft.ratis.PeerIds;
import io.raftlog.raft.transport.PeerTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Requests the state of a group's state machine from another node, see {@link ReplicatedStateMachine#stateBytes}, and
 * handles such requests.
 *
 * <p>Thread-safe.
 */
public final class StateTransfer {
    /** The size of a chunk, small enough not to delay other messages on the same connection. */
    private static final int CHUNK_BYTES = 2 << 20;

    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

    private final Supplier<RaftServer> server;
    private final ServedStates served = new ServedStates(
            this::stateOf,
            CHUNK_BYTES,
            CompletableFuture.delayedExecutor(IDLE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));

    /** @param server supplies this node's Raft server; it must be available before the first request */
    public StateTransfer(Supplier<RaftServer> server) {
        this.server = server;
    }

    /**
     * @param nodeId the node to fetch from, which must be in this node's configuration of the group
     * @param timeout the timeout for each chunk
     */
    public CompletableFuture<Optional<ByteBuffer>> fetch(UUID groupId, int nodeId, Duration timeout) {
        RaftPeer member;
        try {
            member = server.get()
                    .getDivision(RaftGroupId.valueOf(groupId))
                    .getRaftConf()
                    .getPeer(PeerIds.of(nodeId), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        if (member == null) {
            return CompletableFuture.failedFuture(new IOException(
                    "node " + nodeId + " is no member of group " + groupId + ", as far as is known here"));
        }
        var transport = (PeerTransport) server.get().getServerRpc();
        return StateDownload.start(
                        groupId,
                        request -> transport
                                .fetchState(member, request)
                                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS))
                // Leave the thread that reads the connection, because assembling a large state takes a while.
                .thenApplyAsync(state -> Optional.of(Bytes.buffer(state)).filter(ByteBuffer::hasRemaining));
    }

    /**
     * Throws {@link IllegalArgumentException} on an invalid request, {@link UncheckedIOException} if the state cannot
     * be read.
     */
    public ByteString handle(ByteString request) {
        try {
            return served.chunk(StateRequest.decode(request)).encode();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ByteString stateOf(UUID groupId) throws IOException {
        var machine = (RatisStateMachine)
                server.get().getDivision(RaftGroupId.valueOf(groupId)).getStateMachine();
        return machine.stateBytes().map(Bytes::share).orElse(ByteString.EMPTY);
    }
}
