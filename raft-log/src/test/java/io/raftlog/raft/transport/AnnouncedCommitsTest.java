package io.raftlog.raft.transport;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an announced commit reaches the followers without a further entry or periodic heartbeat. */
class AnnouncedCommitsTest {
    private static final UUID GROUP = new UUID(29, 4_711);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    /** An election timeout so long that there are no elections and no heartbeats during a test. */
    private static final Duration NEVER = Duration.ofMinutes(10);

    private static final int COMMANDS = 100;

    @TempDir
    private Path folder;

    private final List<RaftHost> hosts = new ArrayList<>();
    private final List<Announcing> replicas = new CopyOnWriteArrayList<>();

    @AfterEach
    void closeAll() throws IOException {
        for (RaftHost host : hosts) {
            host.close();
        }
    }

    /** A follower ignores the commit index of an entry that it is still writing, so the leader must send it later. */
    @Test
    void allReplicasApplyAnAnnouncedCommandThoughNothingFollows() throws Exception {
        List<RaftMember> members = LoopbackMembers.of(3);
        for (RaftMember member : members) {
            hosts.add(start(member));
        }
        for (RaftHost host : hosts) {
            host.addGroup(GROUP, members);
        }

        for (int number = 1; number <= COMMANDS; number++) {
            ByteBuffer command =
                    ByteBuffer.allocate(Integer.BYTES).putInt(number).flip();
            assertThat(hosts.get(0).submit(GROUP, members, command, DEADLINE)).succeedsWithin(DEADLINE);

            int latest = number;
            await().pollInterval(Duration.ofMillis(1))
                    .atMost(DEADLINE)
                    .until(() -> replicas.stream().allMatch(replica -> replica.latest == latest));
        }
    }

    private RaftHost start(RaftMember member) throws IOException {
        return RaftHost.start(
                HostConfigs.of(
                        member.nodeId(),
                        folder.resolve("node-" + member.nodeId()),
                        member.address(),
                        NEVER,
                        (reason, cause) -> {
                            throw new AssertionError(reason, cause);
                        }),
                group -> {
                    Announcing replica = new Announcing();
                    replicas.add(replica);
                    return replica;
                });
    }

    private static final class Announcing implements ReplicatedStateMachine {
        private volatile int latest;
        private @Nullable RaftGroupHandle group;

        @Override
        public void opened(RaftGroupHandle opened) {
            group = opened;
        }

        @Override
        public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
            latest = command.duplicate().getInt();
            Objects.requireNonNull(group).announceCommit(position.index());
            return ByteBuffer.allocate(0);
        }
    }
}
