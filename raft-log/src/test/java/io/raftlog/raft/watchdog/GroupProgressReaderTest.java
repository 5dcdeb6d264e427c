package io.raftlog.raft.watchdog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.Steps;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.machine.RatisStateMachine;
import io.raftlog.raft.transport.PeerTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.ratis.protocol.RaftGroupId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GroupProgressReaderTest {
    private static final UUID GROUP = new UUID(17, 43);
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final int READS = 3 * GroupProgressReader.READS_PER_FULL_PASS;

    @TempDir
    private Path folder;

    private final CompletableFuture<Void> applying = new CompletableFuture<>();
    private final CompletableFuture<Void> mayApply = new CompletableFuture<>();
    private final GroupActivity activity = new GroupActivity(() -> 0);
    private RaftMember alone;
    private RaftHost host;

    @BeforeEach
    void openGroup() throws IOException {
        alone = LoopbackMembers.alone();
        host = RaftHost.start(
                HostConfigs.of(alone.nodeId(), folder, alone.address(), Duration.ofMinutes(10), (reason, cause) -> {
                    throw new AssertionError(reason, cause);
                }),
                group -> (position, command) -> {
                    applying.complete(null);
                    mayApply.join();
                    return command.duplicate();
                });
        host.addGroup(GROUP, List.of(alone));
        await().atMost(DEADLINE).until(() -> host.status(GROUP).orElseThrow().appliedIndex() >= 0);
        await().atMost(DEADLINE).until(() -> Steps.of(host, GROUP).replica().position() < 0);
    }

    @AfterEach
    void close() throws IOException {
        mayApply.complete(null);
        host.close();
    }

    @Test
    void anIdleGroupIsReadOnlyInFullPasses() {
        assertThat(readsWithTheGroup()).isEqualTo(3);
    }

    @Test
    void aBusyGroupIsAlwaysRead() {
        activity.used(GROUP);

        assertThat(readsWithTheGroup()).isEqualTo(READS);
    }

    @Test
    void aStalledGroupIsAlwaysReadEvenIfItIsNotBusy() {
        host.submit(GROUP, List.of(alone), ByteBuffer.allocate(1), DEADLINE);
        assertThat(applying).succeedsWithin(DEADLINE);

        assertThat(readsWithTheGroup()).isEqualTo(READS);
        assertThat(host.activity().busy()).containsExactly(GROUP);
    }

    @Test
    void aGroupInAStepIsAlwaysReadEvenIfItIsNotBusy() throws IOException {
        try (var _ = Steps.of(host, GROUP).hold()) {
            assertThat(readsWithTheGroup()).isEqualTo(READS);
        }
    }

    @Test
    void anAppendMakesTheNextReadIncludeAGroupThatIsNotBusy() {
        var reader = reader();
        reader.read(() -> {});
        assertThat(reader.read(() -> {})).isEmpty();

        activity.appended(GROUP);

        assertThat(reader.read(() -> {})).hasSize(1);
        assertThat(reader.read(() -> {})).isEmpty();
    }

    @Test
    void theRaftLogReportsItsAppends() throws IOException {
        mayApply.complete(null);
        assertThat(host.submit(GROUP, List.of(alone), ByteBuffer.allocate(1), DEADLINE))
                .succeedsWithin(DEADLINE);
        var appends = new GroupActivity(() -> 0);
        ((RatisStateMachine) host.raftServer()
                        .getDivision(RaftGroupId.valueOf(GROUP))
                        .getStateMachine())
                .reportTo(appends);

        assertThat(host.submit(GROUP, List.of(alone), ByteBuffer.allocate(1), DEADLINE))
                .succeedsWithin(DEADLINE);

        assertThat(appends.drainChanged()).containsExactly(GROUP);
    }

    private GroupProgressReader reader() {
        var transport = (PeerTransport) host.raftServer().getServerRpc();
        return new GroupProgressReader(host.raftServer(), transport.replicas(), activity, group -> false);
    }

    private int readsWithTheGroup() {
        var reader = reader();
        return IntStream.range(0, READS)
                .map(read -> reader.read(() -> {}).size())
                .sum();
    }
}
