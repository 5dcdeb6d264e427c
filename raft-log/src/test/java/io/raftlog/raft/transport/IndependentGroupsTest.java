package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.model.NodeAddress;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.PlainLogMachine;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Groups share loops and connections. One slow disk or node must not stop the groups that do not need it. */
class IndependentGroupsTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final UUID SLOW = new UUID(29, 1);
    private static final UUID OTHER = new UUID(29, 2);

    private final Map<UUID, RaftGroupHandle> led = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> reading = new CompletableFuture<>();
    private final CompletableFuture<Void> diskReturns = new CompletableFuture<>();

    @Test
    @Slow("replicates more than the sockets' buffers hold")
    void aFollowerThatDoesNotReadHoldsUpNoReplica(@TempDir Path folder) throws Exception {
        try (ServerSocket deaf = Wire.listen()) {
            List<RaftMember> members = new ArrayList<>(LoopbackMembers.of(2));
            members.add(new RaftMember(3, new NodeAddress("127.0.0.1", deaf.getLocalPort())));
            // The replicas get the loops in turn, so one shares the loop of the connection.
            List<UUID> groups = Stream.generate(UUID::randomUUID).limit(4).toList();
            var connection = new FutureTask<>(() -> {
                Socket socket = Wire.accept(deaf);
                Wire.answerHandshake(socket, 3);
                return socket;
            });
            Thread.startVirtualThread(connection);
            try (RaftHost leader = start(members.get(0), folder);
                    RaftHost follower = start(members.get(1), folder)) {
                diskReturns.complete(null);
                for (UUID group : groups) {
                    follower.addGroup(group, members);
                    leader.addGroup(group, members);
                }

                for (int i = 0; i < 64; i++) {
                    assertThat(leader.submit(
                                    groups.get(i % groups.size()), members, ByteBuffer.allocate(256 << 10), DEADLINE))
                            .succeedsWithin(DEADLINE);
                }

                try (Socket unread = connection.get(DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
                    assertThat(Wire.read(unread).kind()).isIn(FrameKind.VOTE, FrameKind.APPEND);
                }
            }
        }
    }

    @Test
    void aGroupThatWaitsForItsDiskHoldsUpNoOtherGroup(@TempDir Path folder) throws IOException {
        List<RaftMember> both = LoopbackMembers.of(2);
        List<RaftMember> alone = both.subList(0, 1);
        try (RaftHost leader = start(both.get(0), folder);
                RaftHost follower = start(both.get(1), folder)) {
            for (UUID group : List.of(SLOW, OTHER)) {
                leader.addGroup(group, alone);
                assertThat(leader.submit(group, alone, ByteBuffer.allocate(1), DEADLINE))
                        .succeedsWithin(DEADLINE);
                follower.joinGroup(group, alone, both.get(1).address());
            }
            assertThat(led.get(SLOW))
                    .satisfies(
                            group -> assertThat(group.propose(ByteBuffer.allocate(1), List.of(ByteBuffer.allocate(1))))
                                    .succeedsWithin(DEADLINE));
            await().atMost(DEADLINE).until(() -> leader.unreplicatedBytes() == 0);
            try {
                leader.setMembers(SLOW, both);
                assertThat(reading).succeedsWithin(DEADLINE);

                assertThat(leader.setMembers(OTHER, both)).succeedsWithin(DEADLINE);
            } finally {
                diskReturns.complete(null);
            }
        }
    }

    /** A read times out with the heartbeat interval, so that interval is longer than the test. */
    private RaftHost start(RaftMember member, Path folder) throws IOException {
        var config = HostConfigs.of(
                member.nodeId(),
                folder.resolve("node-" + member.nodeId()),
                member.address(),
                Duration.ofMinutes(10),
                (reason, cause) -> {
                    throw new AssertionError(reason, cause);
                },
                RaftLogPolicy.DEFAULT,
                new HostConfigs.AnyNode(Wire.CLUSTER_ID));
        return RaftHost.start(config, id -> new PlainLogMachine() {
            @Override
            public void opened(RaftGroupHandle group) {
                led.putIfAbsent(id, group);
            }

            @Override
            public int maxDataBytes() {
                return 1;
            }

            @Override
            public List<ByteBuffer> read(ByteBuffer command) {
                reading.complete(null);
                diskReturns.join();
                return List.of(ByteBuffer.allocate(1));
            }
        });
    }
}
