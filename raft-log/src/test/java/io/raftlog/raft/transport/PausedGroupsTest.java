package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.raft.workaround.PausedGroups;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PausedGroupsTest {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(17, 42));
    private static final RaftGroupId OTHER = RaftGroupId.valueOf(new UUID(17, 43));

    private final List<RaftGroupId> forwarded = new ArrayList<>();
    private final RaftServer server = FakeServer.of(1, group -> false, group -> false, append -> {
        forwarded.add(ProtoUtils.toRaftGroupId(append.getServerRequest().getRaftGroupId()));
        return CompletableFuture.completedFuture(AppendEntriesReplyProto.getDefaultInstance());
    });
    private final PausedGroups paused = new PausedGroups();
    private final PeerCalls calls = FakeServer.calls(server, (group, term, votedFor) -> true, paused, Runnable::run);

    @Test
    void callsForAPausedGroupAreRejectedBeforeTheyTakeAThread() {
        paused.pause(GROUP);

        assertThatThrownBy(() -> calls.handle(FakeServer.CALLER, FrameKind.APPEND, append(GROUP)))
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> calls.handle(
                        FakeServer.CALLER,
                        FrameKind.VOTE,
                        RequestVoteRequestProto.newBuilder()
                                .setServerRequest(to(GROUP))
                                .build()
                                .toByteString()))
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> calls.handle(
                        FakeServer.CALLER,
                        FrameKind.START_ELECTION,
                        StartLeaderElectionRequestProto.newBuilder()
                                .setServerRequest(to(GROUP))
                                .build()
                                .toByteString()))
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> calls.handle(
                        FakeServer.CALLER,
                        FrameKind.INSTALL_SNAPSHOT,
                        InstallSnapshotRequestProto.newBuilder()
                                .setServerRequest(to(GROUP))
                                .build()
                                .toByteString()))
                .isInstanceOf(IOException.class);
        assertThat(forwarded).isEmpty();
    }

    @Test
    void callsForOpenGroupsAreAccepted() throws Exception {
        paused.pause(GROUP);
        calls.handle(FakeServer.CALLER, FrameKind.APPEND, append(OTHER));
        paused.resume(GROUP);
        calls.handle(FakeServer.CALLER, FrameKind.APPEND, append(GROUP));

        assertThat(forwarded).containsExactly(OTHER, GROUP);
    }

    @ParameterizedTest
    @EnumSource(names = {"APPEND", "VOTE", "START_ELECTION", "INSTALL_SNAPSHOT"})
    void aQueuedCallDoesNotRunIfItsGroupIsPausedMeanwhile(FrameKind kind) throws Exception {
        Queue<Runnable> tasks = new ArrayDeque<>();
        MessageLite request = switch (kind) {
            case APPEND ->
                AppendEntriesRequestProto.newBuilder()
                        .setServerRequest(to(GROUP))
                        .setLeaderTerm(2)
                        .build();
            case VOTE ->
                RequestVoteRequestProto.newBuilder()
                        .setServerRequest(to(GROUP))
                        .setCandidateTerm(2)
                        .build();
            case START_ELECTION ->
                StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(to(GROUP))
                        .build();
            default ->
                InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(to(GROUP))
                        .build();
        };
        CompletableFuture<?> reply = FakeServer.calls(server, (group, term, votedFor) -> true, paused, tasks::add)
                .handle(FakeServer.CALLER, kind, request.toByteString());

        paused.pause(GROUP);
        tasks.remove().run();

        assertThatThrownBy(reply::join).hasCauseInstanceOf(ServerNotReadyException.class);
    }

    @Test
    void aGroupIsDrainedOnlyWhenItsOwnCallsHaveReturned() throws Exception {
        paused.run(GROUP, () -> {
            paused.drain(OTHER, Duration.ZERO);
            return assertThatThrownBy(() -> paused.drain(GROUP, Duration.ZERO)).hasMessageContaining("in flight");
        });
        assertThatThrownBy(() -> paused.run(GROUP, () -> {
                    throw new IOException("failed");
                }))
                .hasMessage("failed");

        paused.drain(GROUP, Duration.ZERO);
    }

    @Test
    void aGroupResumesWhenItsLastPauseEnds() {
        paused.pause(GROUP);
        paused.pause(GROUP);

        paused.resume(GROUP);
        assertThat(paused.contains(GROUP)).isTrue();
        paused.resume(GROUP);
        assertThat(paused.contains(GROUP)).isFalse();
    }

    private static ByteString append(RaftGroupId group) {
        return AppendEntriesRequestProto.newBuilder()
                .setLeaderTerm(1)
                .setServerRequest(to(group))
                .build()
                .toByteString();
    }

    private static RaftRpcRequestProto to(RaftGroupId group) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(ByteString.copyFromUtf8("n1"))
                .setReplyId(ByteString.copyFromUtf8("n2"))
                .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString()))
                .build();
    }
}
