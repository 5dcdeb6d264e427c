package io.raftlog.raft.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.ratis.RatisGroup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProposalPermitsTest {
    private static final UUID GROUP = new UUID(23, 43);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final ByteBuffer NO_OP = ByteBuffer.wrap(new byte[] {0});
    private static final ByteBuffer CLOSE_LIMITS = ByteBuffer.wrap(new byte[] {1});

    @TempDir
    private Path folder;

    private final CompletableFuture<RatisGroup> group = new CompletableFuture<>();

    @Test
    void aProposalThatIsAppliedWhileItsLeaderStepsDownIsCompleted() throws Exception {
        List<RaftMember> alone = LoopbackMembers.of(1);
        var config = HostConfigs.of(1, folder, alone.get(0).address(), Duration.ofSeconds(1), (reason, cause) -> {
            throw new AssertionError(reason, cause);
        });
        try (var host = RaftHost.start(config, id -> new ClosingMachine())) {
            host.addGroup(GROUP, alone);
            assertThat(host.submit(GROUP, alone, NO_OP.duplicate(), DEADLINE)).succeedsWithin(DEADLINE);

            assertThat(host.submit(GROUP, alone, CLOSE_LIMITS.duplicate(), DEADLINE))
                    .succeedsWithin(DEADLINE);
        }
    }

    /**
     * A state machine that closes the leader's proposal semaphores during an apply, as a concurrent step-down would.
     */
    private final class ClosingMachine implements ReplicatedStateMachine {
        @Override
        public void opened(RaftGroupHandle handle) {
            group.complete((RatisGroup) handle);
        }

        @Override
        public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
            if (command.equals(CLOSE_LIMITS)) {
                try {
                    ProposalPermits.limitsOf(group.join().division())
                            .orElseThrow()
                            .close();
                } catch (IOException e) {
                    throw new AssertionError(e);
                }
            }
            return command.duplicate();
        }
    }
}
