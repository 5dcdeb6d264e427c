package io.raftlog.raft.owner;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.ForwardingDisk;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.Steps;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In a group of two, an entry needs the leader's force and the follower's reply. Either may come last. */
class CommitTest {
    private static final UUID GROUP = new UUID(31, 5);
    private static final UUID OTHER_GROUP = new UUID(31, 6);
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    /** An election timeout so long that no heartbeat makes up for a missed commit. */
    private static final Duration NEVER = Duration.ofMinutes(10);

    @TempDir
    private Path folder;

    private final List<RaftMember> members = LoopbackMembers.of(2);
    private volatile CompletableFuture<Void> slowForce = CompletableFuture.completedFuture(null);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLastForceCommitsTheEntry(boolean leaderIsSlow) throws IOException {
        try (RaftHost leader = start(members.get(0), leaderIsSlow);
                RaftHost follower = start(members.get(1), !leaderIsSlow)) {
            RaftServer.Division replica = open(GROUP, leader, follower);
            long committed = replica.getRaftLog().getLastCommittedIndex();
            slowForce = new CompletableFuture<>();

            CompletableFuture<ByteBuffer> reply = submit(leader, GROUP);
            try {
                await().until(() -> committed
                        < (leaderIsSlow
                                ? replica.getInfo().getFollowerMatchIndices()[0]
                                : replica.getRaftLog().getFlushIndex()));
                assertThat(replica.getRaftLog().getLastCommittedIndex()).isEqualTo(committed);
            } finally {
                slowForce.complete(null);
            }

            assertThat(reply).succeedsWithin(DEADLINE);
        }
    }

    /** A deposed leader runs no other step while it forces a vote. */
    @Test
    void aLateReplyToADeposedLeaderDelaysNoOtherGroup() throws IOException {
        try (RaftHost leader = start(members.get(0), false);
                RaftHost follower = start(members.get(1), true)) {
            RaftServer.Division deposed = open(GROUP, leader, follower);
            open(OTHER_GROUP, leader, follower);
            RaftLog followerLog = follower.raftServer()
                    .getDivision(RaftGroupId.valueOf(GROUP))
                    .getRaftLog();
            long index = deposed.getRaftLog().getNextIndex();
            slowForce = new CompletableFuture<>();
            try {
                submit(leader, GROUP);
                await().until(() -> followerLog.getNextIndex() > index);
                assertThat(leader.stepDown(GROUP)).succeedsWithin(DEADLINE);

                try (var _ = Steps.of(leader, GROUP).hold()) {
                    slowForce.complete(null);
                    await().until(() -> followerLog.getFlushIndex() >= index);
                    // The first reply may still overtake the late one, which shares its connection.
                    assertThat(submit(leader, OTHER_GROUP)).succeedsWithin(DEADLINE);
                    assertThat(submit(leader, OTHER_GROUP)).succeedsWithin(DEADLINE);
                }
            } finally {
                slowForce.complete(null);
            }
        }
    }

    /** Returns the leader's replica, once it has committed an entry. */
    private RaftServer.Division open(UUID group, RaftHost leader, RaftHost follower) throws IOException {
        follower.addGroup(group, members);
        follower.yieldFirstElection(group);
        leader.addGroup(group, members);
        RaftServer.Division replica = leader.raftServer().getDivision(RaftGroupId.valueOf(group));
        assertThat(submit(leader, group)).succeedsWithin(DEADLINE);
        // On a stalled machine the follower may have won.
        await().ignoreExceptions().until(() -> {
            if (follower.status(group).orElseThrow().leader()) {
                follower.transferLeadership(group, members.get(0).nodeId(), DEADLINE)
                        .join();
            }
            return replica.getInfo().isLeaderReady();
        });
        assertThat(submit(leader, group)).succeedsWithin(DEADLINE);
        return replica;
    }

    private CompletableFuture<ByteBuffer> submit(RaftHost host, UUID group) {
        return host.submit(group, members, ByteBuffer.allocate(1), DEADLINE);
    }

    private RaftHost start(RaftMember member, boolean slow) throws IOException {
        var disk = new ForwardingDisk() {
            @Override
            protected void onForce() {
                if (slow && Thread.currentThread().getName().startsWith("journal")) {
                    slowForce.join();
                }
            }
        };
        return RaftHost.start(
                HostConfigs.on(disk, folder.resolve("node-" + member.nodeId()), member, NEVER),
                group -> (position, command) -> command.duplicate());
    }
}
