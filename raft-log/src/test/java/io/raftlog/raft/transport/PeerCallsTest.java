package io.raftlog.raft.transport;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.raft.workaround.PausedGroups;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadRequestTypeProto;
import org.apache.ratis.proto.RaftProtos.StateMachineEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerCallsTest {
    private static final long TERM = 7;
    private static final Duration DEADLINE = Duration.ofSeconds(10);
    private static final LogEntryProto CONFIGURATION = LogEntryProto.newBuilder()
            .setConfigurationEntry(RaftConfigurationProto.getDefaultInstance())
            .build();

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Long> installed = new CopyOnWriteArrayList<>();
    private final List<AppendEntriesRequestProto> appended = new CopyOnWriteArrayList<>();
    private final Set<RaftGroupId> candidates = ConcurrentHashMap.newKeySet();
    private final Set<RaftGroupId> closing = ConcurrentHashMap.newKeySet();
    private final Set<RaftGroupId> stopping = ConcurrentHashMap.newKeySet();
    private final AtomicLong commitIndex = new AtomicLong(-1);
    private final CompletableFuture<AppendEntriesReplyProto> appendReply = new CompletableFuture<>();
    private final CountDownLatch begun = new CountDownLatch(1);
    private final CountDownLatch electionStops = new CountDownLatch(1);
    private final RaftServer server = FakeServer.of(TERM, candidates::contains, closing::contains, this::append);
    private final PeerCalls calls =
            FakeServer.calls(server, (voting, term, votedFor) -> true, new PausedGroups(), threads);

    @AfterEach
    void stop() {
        electionStops.countDown();
        threads.shutdown();
    }

    /** Ratis caches entry headers, so a header that aliased the message buffer would retain the whole buffer. */
    @Test
    void theHeaderOfAnEntryDoesNotKeepItsWholeMessageInMemory() throws Exception {
        ByteString header = ByteString.copyFromUtf8("header");
        byte[] message = append(RaftGroupId.randomId(), 1).toBuilder()
                .addEntries(LogEntryProto.newBuilder()
                        .setTerm(TERM)
                        .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                .setClientId(ByteString.copyFrom(new byte[16]))
                                .setLogData(header)
                                .setStateMachineEntry(StateMachineEntryProto.newBuilder()
                                        .setStateMachineData(ByteString.copyFrom(new byte[1000])))))
                .build()
                .toByteArray();

        calls.handle(FakeServer.CALLER, FrameKind.APPEND, UnsafeByteOperations.unsafeWrap(message));
        Arrays.fill(message, (byte) 0);

        assertThat(appended.get(0).getEntries(0).getStateMachineLogEntry().getLogData())
                .isEqualTo(header);
    }

    @Test
    void anAppendThatWaitsForAnElectionBlocksOnlyItsOwnGroup() throws Exception {
        RaftGroupId electing = RaftGroupId.randomId();
        RaftGroupId quiet = RaftGroupId.randomId();
        candidates.add(electing);
        stopping.add(electing);

        CompletableFuture<?> waits = handle(append(electing, 1));
        candidates.remove(electing);
        CompletableFuture<?> behind = handle(append(electing, 2));
        CompletableFuture<?> other = handle(append(quiet, 3));

        assertThat(other).isDone();
        assertThat(appended)
                .extracting(call -> call.getServerRequest().getCallId())
                .containsExactly(3L);
        electionStops.countDown();
        assertThat(waits).succeedsWithin(DEADLINE);
        assertThat(behind).succeedsWithin(DEADLINE);
        assertThat(handle(append(electing, 4))).isDone();
        assertThat(appended)
                .extracting(call -> call.getServerRequest().getCallId())
                .containsExactly(3L, 1L, 2L, 4L);
    }

    /** The last append of an old leader and the first append of the new leader may arrive at the same time. */
    @Test
    void concurrentAppendsOfAGroupAreSerialized() throws Exception {
        RaftGroupId group = RaftGroupId.randomId();
        stopping.add(group);
        Future<CompletableFuture<?>> first = threads.submit(() -> handle(append(group, 1)));
        assertThat(begun.await(DEADLINE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        stopping.remove(group);

        CompletableFuture<?> second = handle(append(group, 2));

        assertThat(second).isNotDone();
        assertThat(appended).isEmpty();
        electionStops.countDown();
        assertThat(second).succeedsWithin(DEADLINE);
        assertThat(first.get(DEADLINE.toSeconds(), TimeUnit.SECONDS)).succeedsWithin(DEADLINE);
        assertThat(appended)
                .extracting(call -> call.getServerRequest().getCallId())
                .containsExactly(1L, 2L);
    }

    @Test
    void anAppendOfANewTermIsNotHandledOnTheReadingThread() throws Exception {
        Set<Thread> handled = ConcurrentHashMap.newKeySet();
        RaftGroupId group = RaftGroupId.randomId();
        var recording = FakeServer.calls(
                server,
                (voting, term, votedFor) -> true,
                new PausedGroups(),
                task -> threads.execute(() -> {
                    handled.add(Thread.currentThread());
                    task.run();
                }));

        recording.handle(FakeServer.CALLER, FrameKind.APPEND, append(group, 1).toByteString());
        assertThat(handled).isEmpty();

        var newer = append(group, 2).toBuilder().setLeaderTerm(TERM + 1).build();
        assertThat(recording.handle(FakeServer.CALLER, FrameKind.APPEND, newer.toByteString()))
                .succeedsWithin(DEADLINE);
        assertThat(handled).isNotEmpty();
    }

    /** Installations can overlap because a leader retries a request that has timed out. */
    @Test
    void snapshotsOfAGroupAreInstalledOneAfterTheOtherAndNoOtherGroupWaits() throws Exception {
        Queue<Runnable> tasks = new ArrayDeque<>();
        PeerCalls installing = installing(tasks::add);
        RaftGroupId group = RaftGroupId.randomId();

        installing.handle(FakeServer.CALLER, FrameKind.INSTALL_SNAPSHOT, install(group, 1));
        installing.handle(FakeServer.CALLER, FrameKind.INSTALL_SNAPSHOT, install(group, 2));
        installing.handle(FakeServer.CALLER, FrameKind.INSTALL_SNAPSHOT, install(RaftGroupId.randomId(), 3));

        assertThat(tasks).hasSize(2);
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        assertThat(installed).containsExactly(1L, 3L, 2L);
    }

    /** Installing would write the group's members to a directory that is being deleted. */
    @Test
    void aClosingGroupInstallsNoSnapshot() throws Exception {
        RaftGroupId group = RaftGroupId.randomId();
        Queue<Runnable> tasks = new ArrayDeque<>();
        CompletableFuture<?> refused =
                installing(tasks::add).handle(FakeServer.CALLER, FrameKind.INSTALL_SNAPSHOT, install(group, 1));

        closing.add(group);
        tasks.remove().run();

        assertThat(refused)
                .failsWithin(DEADLINE)
                .withThrowableThat()
                .withCauseInstanceOf(ServerNotReadyException.class);
        assertThat(installed).isEmpty();
    }

    @Test
    void aSnapshotsConfigurationIsRefusedWhileAnEarlierOneIsBeingApplied() throws Exception {
        RaftGroupId group = RaftGroupId.randomId();
        var request = InstallSnapshotRequestProto.parseFrom(install(group, 1)).toBuilder();
        request.getLastRaftConfigurationLogEntryProtoBuilder()
                .setIndex(5)
                .getConfigurationEntryBuilder()
                .addPeers(RaftPeerProto.newBuilder()
                        .setId(FakeServer.LEADER.toByteString())
                        .setAddress("127.0.0.1:1"));
        request.getNotificationBuilder()
                .getFirstAvailableTermIndexBuilder()
                .setTerm(TERM)
                .setIndex(9);
        ByteString payload = request.build().toByteString();
        PeerCalls installing = installing(Runnable::run);

        // An uncommitted configuration must not block the snapshot, because it may never be applied.
        assertThat(installing.handle(FakeServer.CALLER, FrameKind.INSTALL_SNAPSHOT, payload))
                .succeedsWithin(DEADLINE);

        // An append commits it only after its write, which may end at any time.
        installing.handle(FakeServer.CALLER, FrameKind.APPEND, append(group, 2).toByteString());
        assertThat(installing.handle(FakeServer.CALLER, FrameKind.INSTALL_SNAPSHOT, payload))
                .failsWithin(DEADLINE)
                .withThrowableThat()
                .withCauseInstanceOf(ServerNotReadyException.class);
        appendReply.complete(AppendEntriesReplyProto.getDefaultInstance());
        assertThat(installing.handle(FakeServer.CALLER, FrameKind.INSTALL_SNAPSHOT, payload))
                .succeedsWithin(DEADLINE);
        commitIndex.set(0);

        assertThat(installing.handle(FakeServer.CALLER, FrameKind.INSTALL_SNAPSHOT, payload))
                .failsWithin(DEADLINE)
                .withThrowableThat()
                .withCauseInstanceOf(ServerNotReadyException.class);
        assertThat(installed).hasSize(2);
    }

    private PeerCalls installing(Executor executor) {
        return FakeServer.calls(
                FakeServer.of(
                        LogProtoUtils.toRaftConfiguration(CONFIGURATION),
                        closing::contains,
                        commitIndex::get,
                        append -> appendReply,
                        request -> {
                            installed.add(request.getServerRequest().getCallId());
                            return InstallSnapshotReplyProto.getDefaultInstance();
                        }),
                (voting, term, votedFor) -> true,
                new PausedGroups(),
                executor);
    }

    private static ByteString install(RaftGroupId group, long callId) {
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(FakeServer.envelope(group).setCallId(callId))
                .setLeaderTerm(TERM)
                .setNotification(InstallSnapshotRequestProto.NotificationProto.getDefaultInstance())
                .setLastRaftConfigurationLogEntryProto(CONFIGURATION)
                .build()
                .toByteString();
    }

    @Test
    void aClosingGroupAcceptsNoMoreAppends() {
        RaftGroupId group = RaftGroupId.randomId();
        closing.add(group);

        assertThatThrownBy(() -> handle(append(group, 1))).isInstanceOf(ServerNotReadyException.class);

        assertThat(appended).isEmpty();
    }

    @Test
    void unknownFieldsAreDropped() throws Exception {
        AppendEntriesRequestProto known = append(RaftGroupId.randomId(), 1).toBuilder()
                .setLeaderCommit(-1)
                .build();
        ByteString unknown =
                UnknownFieldSet.Field.newBuilder().addVarint(1).build().toByteString(999);

        calls.handle(FakeServer.CALLER, FrameKind.APPEND, known.toByteString().concat(unknown));

        assertThat(appended).containsExactly(known);
    }

    @Test
    void longListsAreRefusedBeforeTheyAreParsed() {
        RaftGroupId group = RaftGroupId.randomId();
        var append = append(group, 1).toBuilder().addAllEntries(nCopies(20_000, LogEntryProto.getDefaultInstance()));
        var install = InstallSnapshotRequestProto.newBuilder();
        install.getLastRaftConfigurationLogEntryProtoBuilder()
                .getConfigurationEntryBuilder()
                .addAllPeers(nCopies(1_000, RaftPeerProto.getDefaultInstance()));
        var heartbeat = new CoalescedHeartbeat(
                FakeServer.LEADER, nCopies(CoalescedHeartbeat.MAX_GROUPS + 1, new CoalescedHeartbeat.Led(group, TERM)));

        assertRefused(FrameKind.APPEND, append.build().toByteString(), "too many fields");
        assertRefused(FrameKind.INSTALL_SNAPSHOT, install.build().toByteString(), "too many fields");
        assertRefused(FrameKind.HEARTBEAT, heartbeat.toBytes(), "the number of groups");
    }

    /** Ratis caches every peer id that it parses forever, so arbitrary ids in requests would leak memory. */
    @Test
    void aReadIndexRequestNamesNoThirdNode() {
        RaftGroupId group = RaftGroupId.randomId();
        var request = ReadIndexRequestProto.newBuilder().setServerRequest(FakeServer.envelope(group));
        request.getClientRequestBuilder()
                .setRead(ReadRequestTypeProto.getDefaultInstance())
                .setRpcRequest(FakeServer.envelope(group)
                        .setRequestorId(group.toByteString())
                        .setReplyId(ByteString.copyFromUtf8("n9")));

        assertRefused(FrameKind.READ_INDEX, request.build().toByteString(), "names another node");
    }

    private void assertRefused(FrameKind kind, ByteString payload, String reason) {
        assertThatThrownBy(() -> calls.handle(FakeServer.CALLER, kind, payload))
                .isInstanceOf(InvalidMessageException.class)
                .hasMessageContaining(reason);
    }

    private CompletableFuture<?> handle(AppendEntriesRequestProto append) throws Exception {
        return calls.handle(FakeServer.CALLER, FrameKind.APPEND, append.toByteString());
    }

    private static AppendEntriesRequestProto append(RaftGroupId group, long call) {
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(FakeServer.envelope(group).setCallId(call))
                .setLeaderTerm(TERM)
                .build();
    }

    /** Simulates Ratis, which blocks an append to a candidate until its election has stopped. */
    private CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto append)
            throws InterruptedException {
        if (stopping.contains(ProtoUtils.toRaftGroupId(append.getServerRequest().getRaftGroupId()))) {
            begun.countDown();
            electionStops.await(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        }
        appended.add(append);
        return CompletableFuture.completedFuture(AppendEntriesReplyProto.getDefaultInstance());
    }
}
