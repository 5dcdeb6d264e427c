package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.workaround.NewReplicaVotes;
import io.raftlog.raft.workaround.OpeningGroups;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PeerTransportTest {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(17, 42));

    /**
     * Ratis only logs some failed writes. The thread's name is then the only clue to which server in the process it
     * was.
     */
    @Test
    void callsOfOtherNodesRunOnThreadsNamedAfterThisServer() throws Exception {
        var thread = new CompletableFuture<String>();
        try (PeerTransport asked = transportOf("n2", thread);
                PeerTransport asking = transportOf("n1", new CompletableFuture<>())) {
            asked.start();
            asking.addRaftPeers(List.of(n2At(asked.getInetSocketAddress())));

            asking.requestVote(voteOfN2());

            assertThat(thread.get(10, TimeUnit.SECONDS)).startsWith("n2@");
        }
    }

    /** Addresses may have been swapped. The node's vote would count twice. */
    @Test
    void anotherNodeAtTheAddressIsNotAsked() throws Exception {
        var thread = new CompletableFuture<String>();
        try (PeerTransport other = transportOf("n3", thread);
                PeerTransport asking = transportOf("n1", new CompletableFuture<>())) {
            other.start();
            asking.addRaftPeers(List.of(n2At(other.getInetSocketAddress())));

            assertThatThrownBy(() -> asking.requestVote(voteOfN2()))
                    .isInstanceOf(IOException.class)
                    .hasMessageEndingWith("node n3 answers there");

            assertThat(thread).isNotDone();
        }
    }

    /** The addresses are looked up again and again, and name services fail for a while. */
    @Test
    void aNodeWhoseNameCannotBeResolvedStaysConnected() throws Exception {
        try (PeerTransport asked = transportOf("n2", new CompletableFuture<>());
                PeerTransport asking = transportOf("n1", new CompletableFuture<>())) {
            asked.start();
            asking.addRaftPeers(List.of(n2At(asked.getInetSocketAddress())));
            asking.requestVote(voteOfN2());

            // No name service is asked for such a long name.
            asking.addRaftPeers(List.of(RaftPeer.newBuilder()
                    .setId("n2")
                    .setAddress("n".repeat(64) + ":9501")
                    .build()));

            assertThat(asking.requestVote(voteOfN2())).isNotNull();
        }
    }

    @Test
    void aNodeThatClosesItsConnectionAndRefusesANewOneIsUnreachable() throws Exception {
        var gone = new CompletableFuture<RaftPeerId>();
        try (PeerTransport asked = transportOf("n2", new CompletableFuture<>());
                PeerTransport asking = transportOf("n1", new CompletableFuture<>())) {
            asked.start();
            asking.onUnreachable(gone::complete);
            asking.addRaftPeers(List.of(n2At(asked.getInetSocketAddress())));
            asking.requestVote(voteOfN2());

            asked.close();

            assertThat(gone.get(10, TimeUnit.SECONDS)).hasToString("n2");
        }
    }

    @Test
    void aNodeThatOnlyClosesItsConnectionIsReconnectedAtOnce() throws Exception {
        var gone = new CompletableFuture<RaftPeerId>();
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PeerTransport asking = transportOf("n1", new CompletableFuture<>())) {
            listener.setSoTimeout(10_000);
            asking.onUnreachable(gone::complete);
            CompletableFuture<ByteString> answer = askForState(asking, listener);

            try (Socket first = listener.accept()) {
                answer(first);
                assertThat(answer).succeedsWithin(Duration.ofSeconds(10));
            }

            try (Socket second = listener.accept()) {
                assertThat(second.isConnected()).isTrue();
                assertThat(gone).isNotDone();
            }
        }
    }

    /** The elections of hundreds of groups need the same connection, and each is interrupted when it ends. */
    @Test
    void aCallThatIsInterruptedKeepsNoOthersFromConnecting() throws Exception {
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PeerTransport asking = transportOf("n1", new CompletableFuture<>())) {
            listener.setSoTimeout(10_000);
            RaftPeer asked = n2At((InetSocketAddress) listener.getLocalSocketAddress());
            Thread election = new Thread(() -> asking.fetchState(asked, ByteString.EMPTY));
            election.start();

            try (Socket connection = listener.accept()) {
                election.interrupt();
                election.join();
                CompletableFuture<ByteString> next = askForState(asking, listener);
                answer(connection);

                assertThat(next).succeedsWithin(Duration.ofSeconds(10));
            }
        }
    }

    /** If the other side rejects this node, it would reconnect for ever, in a tight loop. */
    @Test
    void aNodeThatNeverRepliedIsReconnectedOnlyForTheNextCall() throws Exception {
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PeerTransport asking = transportOf("n1", new CompletableFuture<>())) {
            listener.setSoTimeout(10_000);
            CompletableFuture<ByteString> turnedAway = askForState(asking, listener);

            listener.accept().close();

            assertThat(turnedAway).failsWithin(Duration.ofSeconds(10));
            listener.setSoTimeout(300);
            assertThatThrownBy(listener::accept).isInstanceOf(SocketTimeoutException.class);
        }
    }

    private static CompletableFuture<ByteString> askForState(PeerTransport asking, ServerSocket listener) {
        RaftPeer asked = n2At((InetSocketAddress) listener.getLocalSocketAddress());
        return CompletableFuture.supplyAsync(() -> asking.fetchState(asked, ByteString.copyFromUtf8("state?")))
                .thenCompose(answer -> answer);
    }

    /** Replies to the question which node this is, and to the first call after it. */
    private static void answer(Socket connection) throws IOException {
        var in = new DataInputStream(connection.getInputStream());
        var writer = new FrameWriter(connection.getOutputStream(), failure -> {});
        Preamble.check(in);
        for (ByteString reply : List.of(ByteString.copyFromUtf8("n2"), ByteString.EMPTY)) {
            writer.write(new Frame(FrameKind.REPLY, Frame.readFrom(in).call(), new Frame.Payload.Bytes(reply)));
        }
    }

    private static RaftPeer n2At(InetSocketAddress address) {
        return RaftPeer.newBuilder().setId("n2").setAddress(address).build();
    }

    private static RequestVoteRequestProto voteOfN2() {
        return RequestVoteRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(ByteString.copyFromUtf8("n1"))
                        .setReplyId(ByteString.copyFromUtf8("n2"))
                        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(GROUP.toByteString())))
                .build();
    }

    /** The server has no name yet when its transport is created, as in Ratis. */
    private static PeerTransport transportOf(String id, CompletableFuture<String> votedOn) {
        var known = new AtomicReference<@Nullable RaftPeerId>();
        PeerTransport transport = transport(server(known::get, votedOn));
        known.set(RaftPeerId.valueOf(id));
        return transport;
    }

    private static PeerTransport transport(RaftServer server) {
        var settings = new PeerRpcType.Settings(
                new InetSocketAddress("127.0.0.1", 0),
                PeerRoutes.DIRECT,
                Duration.ofSeconds(10),
                Duration.ofSeconds(10),
                payload -> new CompletableFuture<>(),
                (group, term, votedFor) -> true,
                question -> ByteString.EMPTY,
                new OpeningGroups(),
                new NewReplicaVotes());
        return new PeerTransport(new PeerRpcType(), settings, server);
    }

    /** @param votedOn the name of the thread that handled the request for a vote */
    private static RaftServer server(Supplier<@Nullable RaftPeerId> id, CompletableFuture<String> votedOn) {
        return (RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(),
                new Class<?>[] {RaftServer.class},
                (proxy, method, args) -> switch (method.getName()) {
                    case "getId" -> id.get();
                    case "requestVote" -> {
                        votedOn.complete(Thread.currentThread().getName());
                        yield RequestVoteReplyProto.getDefaultInstance();
                    }
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }
}
