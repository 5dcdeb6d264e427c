package io.raftlog.raft.transport;

import io.raftlog.budget.NodeBudgets;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.raft.DirectoryEpoch;
import io.raftlog.raft.simulation.Network;
import io.raftlog.raft.simulation.StandIn;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/** Connects a simulated host's {@link PeerTransport} and {@link PeerCalls} to the simulated {@link Network}, in place of sockets. */
public final class PortStandIns {
    private PortStandIns() {}

    @StandIn(PeerListener.class)
    public static @Nullable PeerListener open(
            InetSocketAddress address,
            PeerTls tls,
            PeerListener.Handshakes calls,
            NodeBudgets budgets,
            @Nullable EventLoops none) {
        Network.listen((nodeId, kind, request) -> {
            var caller = new Handshake("", Optional.empty(), nodeId, 0, DirectoryEpoch.NONE);
            try {
                return ((PeerCalls) calls)
                        .handle(caller, FrameKind.valueOf(kind), request)
                        .thenApply(PortStandIns::bytesOf);
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
        });
        return null;
    }

    @StandIn(Peers.class)
    public static void add(Peers peers, RaftPeer peer) {}

    @StandIn(Peers.class)
    public static CompletableFuture<ByteString> call(
            Peers peers, RaftPeerId to, FrameKind kind, Frame.Payload request) {
        return Network.call(PeerIds.nodeId(to), kind.name(), bytesOf(request));
    }

    @StandIn(Peers.class)
    public static void closeUnresponsive(Peers peers, Duration timeout) {
        Network.closeUnresponsive(timeout);
    }

    private static ByteString bytesOf(Frame.Payload payload) {
        byte[] bytes = new byte[payload.size()];
        try {
            payload.writeTo(CodedOutputStream.newInstance(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return UnsafeByteOperations.unsafeWrap(bytes);
    }
}
