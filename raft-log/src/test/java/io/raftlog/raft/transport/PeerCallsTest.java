package io.raftlog.raft.transport;

import static io.raftlog.raft.Polling.await;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.eventloop.Strand;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.IncomingEntry;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.owner.OwnedReplica;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadRequestTypeProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends a leader's messages to real replicas. */
class PeerCallsTest {
    private static final long TERM = Follower.TERM;
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    /** For each append with commands, whether it was handled off the event loop. */
    private final List<Boolean> forked = new CopyOnWriteArrayList<>();

    /** The last entry of the seed that the replica has downloaded. */
    private volatile Optional<EntryPosition> seed = Optional.empty();

    @TempDir
    private Path folder;

    private Follower follower;
    private RaftGroupId group;

    @BeforeEach
    void start() throws IOException {
        follower = new Follower(folder, () -> new ReplicatedStateMachine() {
            @Override
            public void validateIncoming(List<IncomingEntry> entries, Iterator<ByteBuffer> preceding) {
                forked.add(Strand.isForked());
            }

            @Override
            public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
                return command;
            }

            @Override
            public Optional<EntryPosition> seed(List<Integer> nodeIds, long atLeastIndex) {
                return seed;
            }

            @Override
            public void installSeed() {}

            @Override
            public Optional<EntryPosition> restored() {
                return seed;
            }
        });
        group = follower.open();
    }

    @AfterEach
    void stop() throws IOException {
        follower.close();
    }

    @Test
    void theCallsOfAGroupThatWaitsKeepTheirOrderAndDelayNoOtherGroup() throws Exception {
        RaftGroupId other = follower.open();
        CompletableFuture<Boolean> held = follower.hold(group);
        List<CompletableFuture<AppendEntriesReplyProto>> waiting = new ArrayList<>();
        for (int index = 0; index < 10; index++) {
            waiting.add(follower.handle(append(group, index)));
        }
        CompletableFuture<?> install = follower.handle(
                FrameKind.INSTALL_SNAPSHOT, install(group).build().toByteString());

        assertAccepted(follower.handle(append(other, 0)));
        assertThat(waiting).noneMatch(Future::isDone);
        assertThat(install).isNotDone();
        held.complete(true);

        // An append is accepted only after the entry before it.
        waiting.forEach(PeerCallsTest::assertAccepted);
        assertThat(install).succeedsWithin(DEADLINE);
    }

    /** A new term is forced to the disk before the append goes on. */
    @Test
    void onlyAnAppendOfANewTermLeavesTheEventLoop() throws Exception {
        assertAccepted(follower.handle(append(group, 0)));
        assertAccepted(follower.handle(append(group, 1)));
        assertAccepted(follower.handle(append(group, 2).setLeaderTerm(TERM + 1)));

        assertThat(forked).containsExactly(true, false, true);
    }

    /** A call would write the term, or the group's members, to a directory that is being deleted. */
    @Test
    void aCallIsRefusedIfItsGroupClosesBeforeItsTurnOrIsNotOpen() throws Exception {
        Map<FrameKind, MessageLite> requests = Map.of(
                FrameKind.APPEND, append(group, 0).build(),
                FrameKind.INSTALL_SNAPSHOT, install(group).build(),
                FrameKind.VOTE,
                        RequestVoteRequestProto.newBuilder()
                                .setServerRequest(Follower.envelope(group))
                                .setCandidateTerm(TERM)
                                .build(),
                FrameKind.START_ELECTION,
                        StartLeaderElectionRequestProto.newBuilder()
                                .setServerRequest(Follower.envelope(group))
                                .build());
        OwnedReplica replica = follower.replicas().get(group);
        CompletableFuture<Boolean> held = follower.hold(group);
        replica.close();
        List<CompletableFuture<?>> queued = new ArrayList<>();
        for (var request : requests.entrySet()) {
            queued.add(follower.handle(request.getKey(), request.getValue().toByteString()));
        }

        held.complete(true);

        queued.forEach(PeerCallsTest::assertNotReady);
        requests.forEach((kind, request) -> assertThatThrownBy(() -> follower.handle(kind, request.toByteString()))
                .isInstanceOf(ServerNotReadyException.class));
        assertThat(replica.division().getInfo().getCurrentTerm()).isZero();
    }

    @Test
    void aSnapshotsConfigurationIsRefusedWhileAnEarlierOneIsBeingApplied() throws Exception {
        assertAccepted(follower.handle(Follower.heartbeat(group).addEntries(configuration(0))));
        CompletableFuture<Boolean> held = follower.hold(group);
        var commit = follower.handle(append(group, 1).setLeaderCommit(0));
        CompletableFuture<?> early = installConfiguration();

        held.complete(true);

        assertNotReady(early);
        assertAccepted(commit);
        DivisionInfo info = follower.replicas().get(group).division().getInfo();
        await().pollInterval(Duration.ofMillis(1)).atMost(DEADLINE).until(() -> info.getLastAppliedIndex() == 0);
        assertThat(installConfiguration()).succeedsWithin(DEADLINE);
    }

    /** That configuration may never be applied. */
    @Test
    void anUncommittedConfigurationDoesNotHoldUpASnapshot() throws Exception {
        assertAccepted(follower.handle(Follower.heartbeat(group).addEntries(configuration(0))));

        assertThat(installConfiguration()).succeedsWithin(DEADLINE);
    }

    /** A leader that was elected in a joint configuration completes the change, even one that removes it. */
    @Test
    void aSeedBringsItsMembersEvenIfTheyLackTheLeader() throws Exception {
        assertAccepted(follower.handle(Follower.heartbeat(group)));
        LogEntryProto.Builder members = configuration(120);
        members.getConfigurationEntryBuilder()
                .getPeersBuilder(0)
                .setId(PeerIds.of(3).toByteString());
        var request = install(group).setLastRaftConfigurationLogEntryProto(members);
        seed = Optional.of(new EntryPosition(TERM, 100));

        assertThat(follower.handle(FrameKind.INSTALL_SNAPSHOT, request.build().toByteString()))
                .succeedsWithin(DEADLINE);

        RaftServer.Division replica = follower.replicas().get(group).division();
        assertThat(replica.getRaftLog().getNextIndex()).isEqualTo(101);
        assertThat(PeerIds.nodeIds(replica.getRaftConf().getCurrentPeers())).containsExactlyInAnyOrder(2, 3);
        Path directory = replica.getRaftStorage().getStorageDir().getRoot().toPath();
        assertThat(SavedLog.read(new LocalDisk(), directory).flatMap(SavedLog::members))
                .contains(members.build());
    }

    private CompletableFuture<?> installConfiguration() throws IOException {
        var request = install(group).setLastRaftConfigurationLogEntryProto(configuration(5));
        return follower.handle(FrameKind.INSTALL_SNAPSHOT, request.build().toByteString());
    }

    private LogEntryProto.Builder configuration(long index) {
        var entry = LogEntryProto.newBuilder().setTerm(TERM).setIndex(index);
        for (RaftMember member : follower.members()) {
            entry.getConfigurationEntryBuilder()
                    .addPeersBuilder()
                    .setId(PeerIds.of(member.nodeId()).toByteString())
                    .setAddress(member.address().toString())
                    .setStartupRole(RaftPeerRole.FOLLOWER);
        }
        return entry;
    }

    private static InstallSnapshotRequestProto.Builder install(RaftGroupId group) {
        var request = InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(Follower.envelope(group))
                .setLeaderTerm(TERM);
        request.getNotificationBuilder()
                .getFirstAvailableTermIndexBuilder()
                .setTerm(TERM)
                .setIndex(99);
        return request;
    }

    @Test
    void longListsAreRefusedBeforeTheyAreParsed() {
        var append = Follower.heartbeat(group).addAllEntries(nCopies(20_000, LogEntryProto.getDefaultInstance()));
        var install = InstallSnapshotRequestProto.newBuilder();
        install.getLastRaftConfigurationLogEntryProtoBuilder()
                .getConfigurationEntryBuilder()
                .addAllPeers(nCopies(1_000, RaftPeerProto.getDefaultInstance()));
        var heartbeat = new CoalescedHeartbeat(
                Follower.LEADER, nCopies(CoalescedHeartbeat.MAX_GROUPS + 1, new CoalescedHeartbeat.Led(group, TERM)));

        assertRefused(FrameKind.APPEND, append.build().toByteString(), "too many fields");
        assertRefused(FrameKind.INSTALL_SNAPSHOT, install.build().toByteString(), "too many fields");
        assertRefused(FrameKind.HEARTBEAT, heartbeat.toBytes(), "the number of groups");
    }

    /** Ratis caches every peer id that it parses forever, so arbitrary ids in requests would leak memory. */
    @Test
    void aReadIndexRequestNamesNoThirdNode() {
        var request = ReadIndexRequestProto.newBuilder().setServerRequest(Follower.envelope(group));
        request.getClientRequestBuilder()
                .setRead(ReadRequestTypeProto.getDefaultInstance())
                .setRpcRequest(Follower.envelope(group)
                        .setRequestorId(group.toByteString())
                        .setReplyId(ByteString.copyFromUtf8("n9")));

        assertRefused(FrameKind.READ_INDEX, request.build().toByteString(), "names another node");
    }

    private void assertRefused(FrameKind kind, ByteString payload, String reason) {
        assertThatThrownBy(() -> follower.handle(kind, payload))
                .isInstanceOf(InvalidMessageException.class)
                .hasMessageContaining(reason);
    }

    private static void assertAccepted(CompletableFuture<AppendEntriesReplyProto> reply) {
        assertThat(reply.thenApply(AppendEntriesReplyProto::getResult))
                .succeedsWithin(DEADLINE)
                .isEqualTo(AppendEntriesReplyProto.AppendResult.SUCCESS);
    }

    private static void assertNotReady(CompletableFuture<?> reply) {
        assertThat(reply).failsWithin(DEADLINE).withThrowableThat().withCauseInstanceOf(ServerNotReadyException.class);
    }

    /** An append of one command. */
    private static AppendEntriesRequestProto.Builder append(RaftGroupId group, long index) {
        var append = Follower.heartbeat(group);
        if (index > 0) {
            append.getPreviousLogBuilder().setTerm(TERM).setIndex(index - 1);
        }
        append.addEntriesBuilder()
                .setTerm(TERM)
                .setIndex(index)
                .getStateMachineLogEntryBuilder()
                .setClientId(group.toByteString())
                .setCallId(index)
                .setLogData(ByteString.copyFromUtf8("command"));
        return append;
    }
}
