package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.budget.NodeBudgets;
import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.DirectoryEpoch;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.workaround.NewReplicaVotes;
import io.raftlog.raft.workaround.PausedGroups;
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
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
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
     * Ratis reports some failed writes only in its log. The thread's name is then the only clue to which server in the
     * process has failed.
     */
    @Test
    void callsOfOtherNodesRunOnThreadsNamedAfterThisServer() throws Exception {
        var thread = new CompletableFuture<String>();
        try (PeerTransport remote = transportOf("n2", thread);
                PeerTransport local = transportOf("n1", new CompletableFuture<>())) {
            remote.start();
            local.addRaftPeers(List.of(n2At(remote.getInetSocketAddress())));

            local.requestVote(voteOfN2());

            assertThat(thread.get(60, TimeUnit.SECONDS)).startsWith("n2@");
        }
    }

    /** Nodes may have swapped addresses. The vote of a node that is reached under two names would count twice. */
    @Test
    void anotherNodeAtTheAddressIsNotCalled() throws Exception {
        var thread = new CompletableFuture<String>();
        try (PeerTransport other = transportOf("n3", thread);
                PeerTransport local = transportOf("n1", new CompletableFuture<>())) {
            other.start();
            local.addRaftPeers(List.of(n2At(other.getInetSocketAddress())));

            assertThatThrownBy(() -> local.requestVote(voteOfN2()))
                    .isInstanceOf(IOException.class)
                    .hasMessageEndingWith("the address belongs to node n3");

            assertThat(thread).isNotDone();
        }
    }

    /** If the call succeeded, Ratis would adopt the reply's term, which is too large to be a leader epoch. */
    @Test
    void aReplyWithATermBeyondTheLeaderEpochsFailsTheCall() throws Exception {
        try (PeerTransport remote = transportOf("n2", new CompletableFuture<>());
                PeerTransport local = transportOf("n1", new CompletableFuture<>())) {
            remote.start();
            local.addRaftPeers(List.of(n2At(remote.getInetSocketAddress())));
            RequestVoteRequestProto request = voteOfN2().toBuilder()
                    .setCandidateLastEntry(TermIndexProto.newBuilder().setTerm(Integer.MAX_VALUE))
                    .build();

            assertThatThrownBy(() -> local.requestVote(request))
                    .isInstanceOf(InvalidMessageException.class)
                    .hasMessageContaining("the term is 2147483648");
        }
    }

    /**
     * The elections of hundreds of groups share one connection, and Ratis interrupts an election's thread when the
     * election ends.
     */
    @Test
    void anInterruptedCallDoesNotAbortTheConnectionAttempt() throws Exception {
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PeerTransport local = transportOf("n1", new CompletableFuture<>())) {
            listener.setSoTimeout(60_000);
            RaftPeer remote = n2At((InetSocketAddress) listener.getLocalSocketAddress());
            Thread election = new Thread(() -> local.propose(remote, ByteString.EMPTY));
            election.start();

            try (Socket connection = listener.accept()) {
                election.interrupt();
                election.join();
                CompletableFuture<ByteString> next = propose(local, listener);
                respond(connection);

                assertThat(next).succeedsWithin(Duration.ofSeconds(60));
            }
        }
    }

    /** If the peer rejects this node, reconnecting without a backoff would be a busy loop. */
    @Test
    void aNodeThatNeverRepliedIsReconnectedOnlyForTheNextCall() throws Exception {
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PeerTransport local = transportOf("n1", new CompletableFuture<>())) {
            listener.setSoTimeout(60_000);
            CompletableFuture<ByteString> rejected = propose(local, listener);

            listener.accept().close();

            assertThat(rejected).failsWithin(Duration.ofSeconds(60));
            listener.setSoTimeout(300);
            assertThatThrownBy(listener::accept).isInstanceOf(SocketTimeoutException.class);
        }
    }

    private static CompletableFuture<ByteString> propose(PeerTransport local, ServerSocket listener) {
        RaftPeer remote = n2At((InetSocketAddress) listener.getLocalSocketAddress());
        return CompletableFuture.supplyAsync(() -> local.propose(remote, ByteString.copyFromUtf8("command")))
                .thenCompose(reply -> reply);
    }

    /** Replies to the IDENTIFY call, and to the first call after it. */
    private static void respond(Socket connection) throws IOException {
        var in = new DataInputStream(connection.getInputStream());
        var writer = new FrameWriter(connection.getOutputStream(), failure -> {});
        Preamble.check(in);
        for (Frame.Payload reply : List.of(
                new Handshake("test", Optional.empty(), 2, 0, DirectoryEpoch.NONE).toPayload(),
                new Frame.Payload.Bytes(ByteString.EMPTY))) {
            writer.write(new Frame(
                    FrameKind.REPLY, Frame.readFrom(in, Frame.Memory.UNLIMITED).call(), reply));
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

    /** Creates a transport before its server has an id, as Ratis does. */
    static PeerTransport transportOf(String id, CompletableFuture<String> votedOn) {
        var known = new AtomicReference<@Nullable RaftPeerId>();
        PeerTransport transport = transport(server(known::get, votedOn));
        known.set(RaftPeerId.valueOf(id));
        return transport;
    }

    private static PeerTransport transport(RaftServer server) {
        var settings = new PeerRpcType.Settings(
                new InetSocketAddress("127.0.0.1", 0),
                NodeBudgets.ofHeap(),
                PeerRoutes.DIRECT,
                Duration.ofSeconds(10),
                Duration.ofSeconds(10),
                (nodeId, payload) -> new CompletableFuture<>(),
                (group, term, votedFor) -> true,
                new GroupActivity(System::nanoTime),
                new PausedGroups(),
                new NewReplicaVotes(),
                group -> false,
                FakeServer.CLUSTER);
        return new PeerTransport(new PeerRpcType(), settings, server);
    }

    /** @param votedOn completed with the name of the thread that handles the request for a vote */
    private static RaftServer server(Supplier<@Nullable RaftPeerId> id, CompletableFuture<String> votedOn) {
        return (RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(),
                new Class<?>[] {RaftServer.class},
                (proxy, method, args) -> switch (method.getName()) {
                    case "getId" -> id.get();
                    case "requestVote" -> {
                        votedOn.complete(Thread.currentThread().getName());
                        // Reply with the term of the candidate's last entry plus one, so that a test can choose the
                        // reply's term.
                        var request = (RequestVoteRequestProto) args[0];
                        yield RequestVoteReplyProto.newBuilder()
                                .setServerReply(RaftRpcReplyProto.newBuilder()
                                        .setReplyId(request.getServerRequest().getReplyId()))
                                .setTerm(request.getCandidateLastEntry().getTerm() + 1)
                                .build();
                    }
                    case "getDivision" -> FakeServer.division(0, false, false);
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }
}
