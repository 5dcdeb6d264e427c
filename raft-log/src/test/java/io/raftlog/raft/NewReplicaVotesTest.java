package io.raftlog.raft;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.host.RaftHost;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a group of three whose leader fails before the third member has any entry, so that the second member can be
 * elected only with the third member's vote.
 */
class NewReplicaVotesTest {
    private static final UUID GROUP = new UUID(19, 95);
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    /** The timeout never expires, so a loaded machine cannot change the leader. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofMinutes(10);

    private static final String VOTE = "RaftServerImpl.requestVote";

    @TempDir
    private Path folder;

    private final List<RaftHost> hosts = new ArrayList<>();
    private final List<RaftMember> members = LoopbackMembers.of(3);
    private RaftHost second;
    private RaftHost third;

    @BeforeEach
    void loseTheLeaderBeforeTheThirdMemberHasAnEntry() throws Exception {
        RaftHost first = start(members.get(0));
        second = start(members.get(1));
        third = start(members.get(2));
        first.addGroup(GROUP, members);
        second.addGroup(GROUP, members);
        await().until(() -> status(first).leaderReady() || status(second).leaderReady());
        assertThat(first.submit(GROUP, members, ByteBuffer.wrap(new byte[3]), DEADLINE))
                .succeedsWithin(DEADLINE);
        // Both members have accepted the entry, so neither is still a candidate.
        RaftHost leader = status(first).leader() ? first : second;
        second = leader == first ? second : first;
        await().until(() -> status(second).commitIndex() >= 0);
        hosts.remove(leader);
        leader.close();
    }

    @AfterEach
    void closeAll() throws IOException {
        CodeInjectionForTesting.remove(VOTE);
        for (RaftHost host : hosts) {
            host.close();
        }
    }

    @Test
    void aNewReplicaElectsALeaderBeforeItHasAnEntry() throws Exception {
        third.addGroup(GROUP, members, ReplicaHistory.NEW);
        assertThat(second.startElection(GROUP)).isTrue();

        assertThat(second.submit(GROUP, members, ByteBuffer.wrap(new byte[3]), DEADLINE))
                .succeedsWithin(DEADLINE);
        assertThat(status(second).leader()).isTrue();
    }

    @Slow("elections that fail, with pauses between them")
    @Test
    void theVoteOfAReplicaThatMayHaveLostItsEntriesDoesNotCount() throws Exception {
        var voteRequests = new AtomicInteger();
        Object candidateWithEntries = second.raftServer().getId();
        CodeInjectionForTesting.put(
                VOTE,
                (voter, candidate, details) ->
                        candidate.equals(candidateWithEntries) && voteRequests.incrementAndGet() > 0);
        third.addGroup(GROUP, members, ReplicaHistory.UNKNOWN);
        assertThat(second.startElection(GROUP)).isTrue();

        // If the third member's vote counted, two requests would be enough: a pre-vote and a vote.
        await().until(() -> voteRequests.get() > 2);
        assertThat(status(second).leader() || status(third).leader()).isFalse();
    }

    private static RaftGroupStatus status(RaftHost host) {
        return host.status(GROUP).orElseThrow();
    }

    private RaftHost start(RaftMember member) throws IOException {
        RaftHost host = RaftHost.start(
                HostConfigs.of(
                        member.nodeId(),
                        folder.resolve("node-" + member.nodeId()),
                        member.address(),
                        ELECTION_TIMEOUT,
                        (reason, cause) -> {
                            throw new AssertionError(reason, cause);
                        }),
                group -> (position, command) -> command.duplicate());
        hosts.add(host);
        return host;
    }
}
