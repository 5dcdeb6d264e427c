package io.raftlog.raft;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClosingRaftHostTest {
    private static final UUID GROUP = new UUID(17, 43);
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    @TempDir
    private Path folder;

    @Test
    void pendingWritesCompleteBeforeTheStateMachineIsClosed() throws Exception {
        RaftMember alone = LoopbackMembers.alone();
        var machine = new SlowToFlush();
        RaftHost host = start(alone, machine);
        host.addGroup(GROUP, List.of(alone));
        assertThat(propose(host, alone)).succeedsWithin(DEADLINE);

        machine.slow = true;
        assertThat(machine.group.join().propose(ByteBuffer.allocate(1), List.of(ByteBuffer.allocate(1))))
                .isNotDone();
        machine.flushing.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        machine.closing = true;
        host.close();

        assertThat(machine.seen).containsExactly("last checkpoint", "flushed", "closed");
    }

    /**
     * After requesting a seed, a snapshot installation writes the group's members to its directory, so the directory
     * must still exist.
     */
    @Test
    void aGroupIsDeletedOnlyAfterItsSnapshotInstallationInFlight() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(2);
        var seeding = new CompletableFuture<Void>();
        var release = new CompletableFuture<Void>();
        var machine = new PlainLogMachine() {
            @Override
            public Optional<EntryPosition> seed(List<Integer> nodeIds, long atLeastIndex) {
                seeding.complete(null);
                release.join();
                return Optional.empty();
            }
        };
        ExecutorService threads = Executors.newCachedThreadPool();
        try (RaftHost leader = start(members.get(0), new PlainLogMachine());
                RaftHost joining = start(members.get(1), machine)) {
            joining.joinGroup(GROUP, members.subList(0, 1), members.get(1).address());
            RaftServerRpc rpc = leader.raftServer().getServerRpc();
            rpc.addRaftPeers(PeerIds.peer(members.get(1)));
            Future<?> installation = threads.submit(() -> rpc.installSnapshot(notification(members)));
            seeding.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);

            Future<?> removal = threads.submit(() -> {
                joining.removeGroup(GROUP);
                return null;
            });
            try {
                await().until(Steps::aCloseWaits);
                assertThat(joining.groups()).contains(GROUP);
            } finally {
                release.complete(null);
            }

            assertThat(installation).succeedsWithin(DEADLINE);
            assertThat(removal).succeedsWithin(DEADLINE);
            assertThat(folder.resolve("2").resolve(GROUP.toString())).doesNotExist();
        } finally {
            threads.shutdown();
        }
    }

    @Test
    @Slow("a close that times out")
    void aGroupIsNotReopenedWhileAStepOfItsPreviousReplicaMayStillWrite() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(2);
        try (RaftHost host = start(members.get(0), new PlainLogMachine())) {
            host.addGroup(GROUP, members);

            try (var _ = Steps.of(host, GROUP).hold()) {
                assertThatThrownBy(() -> host.removeGroup(GROUP)).hasMessageContaining("did not close");
                assertThatThrownBy(() -> host.addGroup(GROUP, members)).hasMessageContaining("still closing");
            }

            await().ignoreException(IOException.class).untilAsserted(() -> host.addGroup(GROUP, members));
            assertThat(host.groups()).contains(GROUP);
        }
    }

    private RaftHost start(RaftMember member, PlainLogMachine machine) throws IOException {
        Path directory = Files.createDirectory(folder.resolve(String.valueOf(member.nodeId())));
        return RaftHost.start(
                HostConfigs.of(
                        member.nodeId(), directory, member.address(), Duration.ofMillis(500), (reason, cause) -> {
                            throw new AssertionError(reason, cause);
                        }),
                groupId -> machine);
    }

    private static InstallSnapshotRequestProto notification(List<RaftMember> members) {
        var configuration = RaftConfigurationProto.newBuilder();
        members.forEach(member -> configuration.addPeers(PeerIds.peer(member).getRaftPeerProto()));
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(envelope())
                .setLeaderTerm(1)
                .setNotification(InstallSnapshotRequestProto.NotificationProto.newBuilder()
                        .setFirstAvailableTermIndex(TermIndex.valueOf(1, 10).toProto()))
                .setLastRaftConfigurationLogEntryProto(
                        LogEntryProto.newBuilder().setTerm(1).setIndex(5).setConfigurationEntry(configuration))
                .build();
    }

    private static RaftRpcRequestProto.Builder envelope() {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(PeerIds.of(1).toByteString())
                .setReplyId(PeerIds.of(2).toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.valueOf(GROUP)));
    }

    private static CompletableFuture<ByteBuffer> propose(RaftHost host, RaftMember alone) {
        return host.submit(GROUP, List.of(alone), ByteBuffer.wrap(new byte[] {1, 2, 3}), DEADLINE);
    }

    /**
     * A state machine that, once {@link #slow} is set, blocks each flush until the group has stopped applying entries.
     * The flush then overlaps the closing of the Raft log.
     */
    private static final class SlowToFlush extends PlainLogMachine {
        private final List<String> seen = new CopyOnWriteArrayList<>();
        private final CompletableFuture<Void> flushing = new CompletableFuture<>();
        private final CompletableFuture<Thread> applying = new CompletableFuture<>();
        private final CompletableFuture<RaftGroupHandle> group = new CompletableFuture<>();
        private volatile boolean slow;
        private volatile boolean closing;

        @Override
        public int maxDataBytes() {
            return 1;
        }

        @Override
        public void opened(RaftGroupHandle opened) {
            group.complete(opened);
        }

        @Override
        public long flush(long index) {
            if (slow) {
                flushing.complete(null);
                await().until(() -> applying.isDone() && !applying.join().isAlive());
                seen.add("flushed");
            }
            return index;
        }

        @Override
        public Optional<Checkpoint> checkpoint() {
            if (closing && applying.complete(Thread.currentThread())) {
                seen.add("last checkpoint");
            }
            return Optional.empty();
        }

        @Override
        public void closed() {
            seen.add("closed");
        }
    }
}
