package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.budget.NodeBudgets;
import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.workaround.NewReplicaVotes;
import io.raftlog.raft.workaround.PausedGroups;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class DurableVotesTest {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(17, 42));
    private static final RequestVoteRequestProto REQUEST = RequestVoteRequestProto.newBuilder()
            .setServerRequest(RaftRpcRequestProto.newBuilder()
                    .setRequestorId(ByteString.copyFromUtf8("n1"))
                    .setReplyId(ByteString.copyFromUtf8("n2"))
                    .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(GROUP.toByteString())))
            .setCandidateTerm(7)
            .build();
    private static final String CONFIRMATION = "confirm n1 in 7 of " + GROUP.getUuid();

    private static final RequestVoteReplyProto GRANTED = RequestVoteReplyProto.newBuilder()
            .setServerReply(RaftRpcReplyProto.newBuilder().setSuccess(true))
            .setTerm(7)
            .build();

    private final List<String> events = new ArrayList<>();
    private boolean confirmed = true;
    private RaftPeerId id = FakeServer.ID;
    private final DurableVotes votes = (group, term, votedFor) -> {
        events.add("confirm " + votedFor + " in " + term + " of " + group.getUuid());
        return confirmed;
    };
    private final RaftServer server = (RaftServer) Proxy.newProxyInstance(
            RaftServer.class.getClassLoader(), new Class<?>[] {RaftServer.class}, (proxy, method, args) -> {
                if (method.getName().equals("getId")) {
                    return id;
                } else if (method.getName().equals("getDivision")) {
                    return FakeServer.division(7, false, false);
                }
                events.add(method.getName());
                return GRANTED;
            });

    @Test
    void aVoteIsSentOnceItIsDurable() throws Exception {
        calls(votes)
                .handle(FakeServer.CALLER, FrameKind.VOTE, REQUEST.toByteString())
                .thenRun(() -> events.add("replied"));

        assertThat(events).containsExactly("requestVote", CONFIRMATION, "replied");
    }

    @Test
    void aSecondVoteInATermIsNotSent() throws Exception {
        confirmed = false;

        RequestVoteReplyProto reply = replyTo(REQUEST);

        assertThat(reply)
                .isEqualTo(GRANTED.toBuilder()
                        .setServerReply(RaftRpcReplyProto.newBuilder().setSuccess(false))
                        .build());
    }

    /** A pre-vote is not binding, so a replica that has voted in the term can still grant one. */
    @Test
    void aPreVoteDoesNotCountAsAVote() throws Exception {
        confirmed = false;

        assertThat(replyTo(REQUEST.toBuilder().setPreVote(true).build())).isEqualTo(GRANTED);
        assertThat(events).containsExactly("requestVote");
    }

    @Test
    void aVoteThatCannotBeMadeDurableIsNotSent() throws Exception {
        PeerCalls calls = calls((group, term, votedFor) -> {
            throw new IOException("the disk is gone");
        });

        assertThat(calls.handle(FakeServer.CALLER, FrameKind.VOTE, REQUEST.toByteString()))
                .isCompletedExceptionally();
    }

    @Test
    void aCandidateHasVotedForItself() throws Exception {
        id = RaftPeerId.valueOf("n1");
        try (var transport = transport()) {
            confirmed = false;
            assertThatThrownBy(() -> transport.requestVote(REQUEST))
                    .hasMessageContaining("is not a candidate in term 7");
            assertThat(events).containsExactly(CONFIRMATION);

            confirmed = true;
            // The request passes the vote check, and fails only because the peer's address is unknown.
            assertThatThrownBy(() -> transport.requestVote(REQUEST)).hasMessageNotContaining("is not a candidate");
            confirmed = false;
            assertThatThrownBy(() -> transport.requestVote(
                            REQUEST.toBuilder().setPreVote(true).build()))
                    .hasMessageNotContaining("is not a candidate");
        }
    }

    private PeerTransport transport() {
        var settings = new PeerRpcType.Settings(
                new InetSocketAddress("127.0.0.1", 0),
                NodeBudgets.ofHeap(),
                PeerRoutes.DIRECT,
                Duration.ofSeconds(1),
                Duration.ofSeconds(1),
                (nodeId, payload) -> new CompletableFuture<>(),
                votes,
                new GroupActivity(System::nanoTime),
                new PausedGroups(),
                new NewReplicaVotes(),
                group -> false,
                FakeServer.CLUSTER);
        return new PeerTransport(new PeerRpcType(), settings, server);
    }

    private PeerCalls calls(DurableVotes deciding) {
        return FakeServer.calls(server, deciding, new PausedGroups(), Runnable::run);
    }

    private RequestVoteReplyProto replyTo(RequestVoteRequestProto request) throws Exception {
        return (RequestVoteReplyProto) ((Frame.Payload.Message) calls(votes)
                        .handle(FakeServer.CALLER, FrameKind.VOTE, request.toByteString())
                        .join())
                .message();
    }
}
