package io.raftlog.raft;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.workaround.RatisCandidate;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Suspends a snapshot request on its sender or on its receiver, and lets a later term begin meanwhile. */
class OvertakenSnapshotRequestTest {
    private static final UUID GROUP = new UUID(19, 46);
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Duration NEVER = Duration.ofMinutes(10);
    private static final long TERM = 1_000;

    @TempDir
    private Path folder;

    private final List<RaftMember> nodes = LoopbackMembers.of(4);

    @Test
    void aDeposedLeaderSendsNoRequestInItsSuccessorsTerm() throws Exception {
        List<RaftMember> alone = nodes.subList(0, 1);
        try (RaftHost leader = start(1);
                RaftHost joining = start(2)) {
            leader.addGroup(GROUP, alone);
            assertThat(leader.submit(GROUP, alone, ByteBuffer.allocate(1), DEADLINE))
                    .succeedsWithin(DEADLINE);

            // A new member first gets a snapshot request, which is repeated until the member has opened the group.
            leader.setMembers(GROUP, nodes.subList(0, 2));
            await().until(() ->
                    !leader.membership(GROUP).orElseThrow().joining().isEmpty());
            Steps steps = Steps.of(leader, GROUP);
            try (var _ = steps.hold()) {
                // The appender's next attempt is queued behind this step.
                steps.call(replica -> ((RaftServerAsynchronousProtocol) replica).appendEntriesAsync(heartbeat(3, 1)));
                joining.joinGroup(GROUP, alone, nodes.get(1).address());
                await().until(() -> leader.peers().probe(GROUP, nodes.get(1)) != RemoteGroupState.UNREACHABLE);
            }
            assertThat(steps.call(_ -> true)).succeedsWithin(DEADLINE);
            // This request follows on the same connection whatever the leader has sent.
            var stale = heartbeat(1, 2).toBuilder().setLeaderTerm(1).build();
            leader.raftServer().getServerRpc().appendEntries(stale);

            assertThat(division(leader).getInfo().getCurrentTerm()).isEqualTo(TERM);
            assertThat(division(joining).getInfo().getCurrentTerm()).isLessThan(TERM);
        }
    }

    @Test
    void aReplicaTakesNoMembersFromALeaderWhoseTermItHasLeft() throws Exception {
        try (RaftHost leader = start(1);
                RaftHost host = start(2)) {
            RaftServerRpc rpc = leader.raftServer().getServerRpc();
            rpc.addRaftPeers(PeerIds.peer(nodes.get(1)));
            var installation = new FutureTask<>(() -> rpc.installSnapshot(notificationWithFourMembers()));
            RaftConfiguration atElection;

            // An election lasts until this peer answers. The request must not wait for its end.
            try (var silentPeer = new ServerSocket()) {
                NodeAddress address = nodes.get(2).address();
                silentPeer.bind(new InetSocketAddress(address.host(), address.port()));
                host.addGroup(GROUP, nodes.subList(0, 3));
                RaftServer.Division replica = division(host);
                await().until(() -> replica.getInfo().isCandidate());
                Thread.ofPlatform().start(installation);
                await().until(() -> installation.isDone() || replica.getInfo().getCurrentTerm() == TERM);
                atElection = Steps.of(host, GROUP)
                        .call(follower -> {
                            assertThat(RatisCandidate.startElection(follower)).isTrue();
                            return follower.getRaftConf();
                        })
                        .join();
            }

            assertThat(installation).succeedsWithin(DEADLINE);
            assertThat(division(host).getRaftConf()).isEqualTo(atElection);
        }
    }

    private InstallSnapshotRequestProto notificationWithFourMembers() {
        var members = RaftConfigurationProto.newBuilder();
        nodes.forEach(node -> members.addPeers(PeerIds.peer(node).getRaftPeerProto()));
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(envelope(1, 2))
                .setLeaderTerm(TERM)
                .setNotification(InstallSnapshotRequestProto.NotificationProto.newBuilder()
                        .setFirstAvailableTermIndex(TermIndex.valueOf(1, 10).toProto()))
                .setLastRaftConfigurationLogEntryProto(
                        LogEntryProto.newBuilder().setIndex(20).setConfigurationEntry(members))
                .build();
    }

    private static AppendEntriesRequestProto heartbeat(int from, int to) {
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(envelope(from, to))
                .setLeaderTerm(TERM)
                .setLeaderCommit(-1)
                .build();
    }

    private static RaftRpcRequestProto.Builder envelope(int from, int to) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(PeerIds.of(from).toByteString())
                .setReplyId(PeerIds.of(to).toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.valueOf(GROUP)));
    }

    private static RaftServer.Division division(RaftHost host) throws IOException {
        return host.raftServer().getDivision(RaftGroupId.valueOf(GROUP));
    }

    private RaftHost start(int nodeId) throws IOException {
        return RaftHost.start(
                HostConfigs.on(new LocalDisk(), folder.resolve("node-" + nodeId), nodes.get(nodeId - 1), NEVER),
                _ -> new PlainLogMachine());
    }
}
