package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.budget.NodeBudgets;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.owner.OwnedReplicas;
import io.raftlog.raft.workaround.NewReplicaVotes;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerTransportTest {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(17, 42));
    private static final Frame.Payload EMPTY = new Frame.Payload.Bytes(ByteString.EMPTY);
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    /** With one loop, whatever blocks it stops everything else. */
    private final EventLoops loops = new EventLoops(1);

    private final PeerTransport local = transportOf("n1", loops);

    @AfterEach
    void stop() throws IOException {
        local.close();
        loops.release();
    }

    /** Nodes may have swapped addresses. The vote of a node that is reached under two names would count twice. */
    @Test
    void anotherNodeAtTheAddressIsNotCalled() throws Exception {
        try (PeerTransport other = transportOf("n3", loops)) {
            other.start();
            local.addRaftPeers(List.of(peerAt("n2", other.getInetSocketAddress())));

            assertThatThrownBy(() -> local.requestVote(voteOfN2()))
                    .isInstanceOf(IOException.class)
                    .hasMessageEndingWith("the address belongs to node n3");
        }
    }

    /** If the call succeeded, Ratis would adopt the reply's term, which is too large to be a leader epoch. */
    @Test
    void aReplyWithATermBeyondTheLeaderEpochsFailsTheCall() throws Exception {
        try (ServerSocket listener = Wire.listen()) {
            local.addRaftPeers(List.of(peerAt("n2", Wire.addressOf(listener))));
            var vote = new FutureTask<>(() -> local.requestVote(voteOfN2()));
            Thread.startVirtualThread(vote);
            var reply = RequestVoteReplyProto.newBuilder().setTerm(Integer.MAX_VALUE + 1L);
            reply.getServerReplyBuilder().setReplyId(ByteString.copyFromUtf8("n2"));

            try (Socket connection = Wire.accept(listener)) {
                Wire.answerHandshake(connection, 2);
                answer(connection, Frame.Payload.of(reply.build()));
            }

            assertThat(vote)
                    .failsWithin(DEADLINE)
                    .withThrowableThat()
                    .withCauseInstanceOf(InvalidMessageException.class)
                    .withMessageContaining("the term is 2147483648");
        }
    }

    /** All groups share one connection. */
    @Test
    void anInterruptedCallDoesNotAbortTheConnectionAttempt() throws Exception {
        try (ServerSocket listener = Wire.listen()) {
            RaftPeer remote = peerAt("n2", Wire.addressOf(listener));
            var probe = new FutureTask<>(() -> local.probe(remote, GROUP.getUuid()));
            Thread caller = Thread.startVirtualThread(probe);

            try (Socket connection = Wire.accept(listener)) {
                caller.interrupt();
                caller.join();
                CompletableFuture<ByteString> next = local.propose(remote, ByteString.EMPTY);
                Wire.answerHandshake(connection, 2);
                answer(connection, EMPTY);
                answer(connection, EMPTY);

                assertThat(next).succeedsWithin(DEADLINE);
            }
        }
    }

    /** If the peer rejects this node, reconnecting without a backoff would be a busy loop. */
    @Test
    void aNodeThatNeverRepliedIsReconnectedOnlyForTheNextCall() throws Exception {
        try (ServerSocket listener = Wire.listen()) {
            CompletableFuture<ByteString> rejected =
                    local.propose(peerAt("n2", Wire.addressOf(listener)), ByteString.EMPTY);

            listener.accept().close();

            assertThat(rejected).failsWithin(DEADLINE);
            listener.setSoTimeout(300);
            assertThatThrownBy(listener::accept).isInstanceOf(SocketTimeoutException.class);
        }
    }

    /** A follower rejects an append that has overtaken the one before it. The caller runs on the connection's own loop, as a replica may. */
    @Test
    void callsKeepTheirOrderAcrossAConnect() throws Exception {
        try (ServerSocket listener = Wire.listen()) {
            RaftPeer remote = peerAt("n2", Wire.addressOf(listener));
            var made = new AtomicInteger();
            Runnable calls = () -> {
                for (int i = 0; i < 10; i++) {
                    // The loop is nearly always in this task, so the connection is likely to be ready in its middle.
                    LockSupport.parkNanos(1_000_000);
                    local.propose(remote, ByteString.copyFromUtf8(String.valueOf(made.getAndIncrement())));
                }
            };
            Future<?> caller = loops.data().scheduleWithFixedDelay(calls, 0, 1, TimeUnit.NANOSECONDS);

            try (Socket connection = Wire.accept(listener)) {
                Wire.answerHandshake(connection, 2);
                assertThat(Wire.read(connection).bytes().toStringUtf8()).isEqualTo("0");
                for (int call = 1, end = made.get() + 20; call < end; call++) {
                    assertThat(Wire.read(connection).bytes().toStringUtf8()).isEqualTo(String.valueOf(call));
                }
            } finally {
                caller.cancel(false);
            }
        }
    }

    @Test
    void aNodeThatDoesNotReadGetsABoundedBacklogAndDelaysNoOtherNode() throws Exception {
        try (ServerSocket deafPort = Wire.listen();
                ServerSocket otherPort = Wire.listen()) {
            RaftPeer deaf = peerAt("n2", Wire.addressOf(deafPort));
            local.propose(deaf, ByteString.EMPTY);
            try (Socket unread = Wire.accept(deafPort)) {
                Wire.answerHandshake(unread, 2);
                assertThat(Wire.read(unread).kind()).isEqualTo(FrameKind.PROPOSE);
                ByteString megabyte = ByteString.copyFrom(new byte[1 << 20]);

                Future<List<CompletableFuture<ByteString>>> sent = loops.data()
                        .submit(() -> Stream.generate(() -> local.propose(deaf, megabyte))
                                .limit(64)
                                .toList());
                List<CompletableFuture<ByteString>> calls = sent.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                CompletableFuture<ByteString> other =
                        local.propose(peerAt("n3", Wire.addressOf(otherPort)), ByteString.EMPTY);
                try (Socket connection = Wire.accept(otherPort)) {
                    Wire.answerHandshake(connection, 3);
                    answer(connection, EMPTY);
                }

                assertThat(other).succeedsWithin(DEADLINE);
                assertThat(calls.getFirst()).isNotDone();
                assertThat(calls.getLast())
                        .failsWithin(DEADLINE)
                        .withThrowableThat()
                        .withMessageContaining("not sent");
            }
        }
    }

    /** Replies to the next call. */
    private static void answer(Socket connection, Frame.Payload reply) throws IOException {
        Wire.write(connection, new Frame(FrameKind.REPLY, Wire.read(connection).call(), reply));
    }

    private static RaftPeer peerAt(String id, InetSocketAddress address) {
        return RaftPeer.newBuilder().setId(id).setAddress(address).build();
    }

    private static RequestVoteRequestProto voteOfN2() {
        return RequestVoteRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(ByteString.copyFromUtf8("n1"))
                        .setReplyId(ByteString.copyFromUtf8("n2"))
                        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(GROUP.toByteString())))
                .build();
    }

    /** Creates a transport without replicas, and before its server has an id, as Ratis does. */
    static PeerTransport transportOf(String id, EventLoops loops) {
        var known = new AtomicReference<@Nullable RaftPeerId>();
        var server = (RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(),
                new Class<?>[] {RaftServer.class},
                (proxy, method, args) -> switch (method.getName()) {
                    case "getId" -> known.get();
                    default -> throw new UnsupportedOperationException(method.getName());
                });
        var settings = new PeerRpcType.Settings(
                new InetSocketAddress("127.0.0.1", 0),
                NodeBudgets.ofHeap(),
                PeerRoutes.DIRECT,
                DEADLINE,
                DEADLINE,
                (nodeId, payload) -> new CompletableFuture<>(),
                loops,
                new GroupActivity(System::nanoTime),
                new OwnedReplicas(),
                new NewReplicaVotes(),
                group -> false,
                new HostConfigs.AnyNode(Wire.CLUSTER_ID));
        var transport = new PeerTransport(new PeerRpcType(), settings, server);
        known.set(RaftPeerId.valueOf(id));
        return transport;
    }
}
