package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.PlainLogMachine;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the sender on which the appenders of all groups take turns. */
class SharedSenderTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final UUID SLOW = new UUID(29, 1);
    private static final UUID OTHER = new UUID(29, 2);

    private final Map<UUID, RaftGroupHandle> led = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> reading = new CompletableFuture<>();
    private final CompletableFuture<Void> diskReturns = new CompletableFuture<>();

    @Test
    void theFramesOfARoundLeaveWithOneWrite() {
        List<Runnable> threads = new ArrayList<>();
        List<Integer> writes = new ArrayList<>();
        var socket = new ByteArrayOutputStream() {
            @Override
            public void flush() {
                writes.add(size());
            }
        };
        var writer = new FrameWriter(socket, failure -> {});
        var sender = new RoundExecutor(threads::add);
        for (int call = 0; call < 16; call++) {
            Frame frame = Frame.ofText(FrameKind.APPEND, call, "entries");
            sender.execute(() -> writer.write(frame));
        }

        assertThat(threads).hasSize(1);
        threads.get(0).run();

        assertThat(writes).hasSize(1);
        assertThat(writer.unwrittenBytes()).isZero();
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
                });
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
