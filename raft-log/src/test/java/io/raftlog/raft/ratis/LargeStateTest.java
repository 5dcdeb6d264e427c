package io.raftlog.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the transfer of a state that is larger than a frame, over the connection shared with all other messages. */
class LargeStateTest {
    private static final UUID LARGE = new UUID(17, 1);
    private static final UUID BLOCKED = new UUID(17, 2);
    private static final UUID SMALL = new UUID(17, 3);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final FailStop FAIL = (reason, cause) -> {
        throw new AssertionError(reason, cause);
    };

    private final List<RaftMember> members = LoopbackMembers.of(2);
    private final ByteBuffer large = ByteBuffer.wrap(random((21 << 20) + 1));
    private final ByteBuffer small = ByteBuffer.wrap(random(5));
    private final CountDownLatch release = new CountDownLatch(1);

    @TempDir
    private Path folder;

    private RaftHost client;
    private RaftHost server;

    /** A state machine that serves the state set by the test. */
    private final class Stateful implements ReplicatedStateMachine {
        private final UUID group;

        Stateful(UUID group) {
            this.group = group;
        }

        @Override
        public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
            return command.duplicate();
        }

        @Override
        public Optional<ByteBuffer> stateBytes() {
            if (group.equals(BLOCKED)) {
                try {
                    release.await(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }
            return Optional.of(group.equals(LARGE) ? large.duplicate() : small.duplicate());
        }
    }

    @BeforeEach
    void start() throws Exception {
        client = start(members.get(0));
        server = start(members.get(1));
        for (UUID group : List.of(LARGE, BLOCKED, SMALL)) {
            client.addGroup(group, members);
            server.addGroup(group, members);
        }
    }

    @AfterEach
    void stop() throws IOException {
        release.countDown();
        client.close();
        server.close();
    }

    @Test
    void aLargeStateArrivesWholeAndDoesNotDisturbOtherCalls() {
        CompletableFuture<Optional<ByteBuffer>> pending = client.fetchState(BLOCKED, 2, DEADLINE);

        assertThat(client.fetchState(LARGE, 2, DEADLINE))
                .succeedsWithin(DEADLINE)
                .isEqualTo(Optional.of(large));

        assertThat(pending).isNotDone();
        release.countDown();
        assertThat(pending).succeedsWithin(DEADLINE).isEqualTo(Optional.of(small));
    }

    private static byte[] random(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    private RaftHost start(RaftMember member) throws IOException {
        return RaftHost.start(
                new RaftHost.Config(
                        member.nodeId(),
                        folder.resolve("node-" + member.nodeId()),
                        member.address(),
                        Duration.ofMillis(500),
                        FAIL),
                Stateful::new);
    }
}
