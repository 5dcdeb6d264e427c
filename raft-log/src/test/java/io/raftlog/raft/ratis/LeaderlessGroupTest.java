package io.raftlog.raft.ratis;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaPosition;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests three Raft servers with an election timeout of ten minutes, so that only {@code LeaderlessElections} can retry
 * an election before the test times out.
 */
@Slow("waits for failed elections to be retried")
class LeaderlessGroupTest {
    private static final UUID GROUP = new UUID(5, 9);
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final String VOTE = "RaftServerImpl.requestVote";
    private static final String APPEND = "RaftServerImpl.appendEntries";
    private static final int OTHERS = 2;
    private static final FailStop FAIL = (reason, cause) -> {
        throw new AssertionError(reason, cause);
    };

    @TempDir
    private Path folder;

    private final List<RaftHost> hosts = new ArrayList<>();
    private List<RaftMember> members;

    @BeforeEach
    void chooseMembers() throws IOException {
        members = LoopbackMembers.of(3);
    }

    @AfterEach
    void closeAll() throws IOException {
        CodeInjectionForTesting.remove(VOTE);
        CodeInjectionForTesting.remove(APPEND);
        for (RaftHost host : hosts) {
            host.close();
        }
    }

    @Test
    void aFailedFirstElectionIsRetried() throws Exception {
        Map<Object, Integer> voteRequests = new ConcurrentHashMap<>();
        CodeInjectionForTesting.put(VOTE, (voter, candidate, details) -> {
            if (voteRequests.merge(candidate, 1, Integer::sum) <= OTHERS) {
                throw new IllegalStateException("no votes in the first election");
            }
            return true;
        });

        startAll();

        assertThat(propose(hosts.get(0))).succeedsWithin(DEADLINE);
        assertThat(voteRequests.values()).anyMatch(times -> times > OTHERS);
    }

    @Test
    void aSimulatedLeaderThatDiesBeforeItsFirstMessageIsReplaced() throws Exception {
        CodeInjectionForTesting.put(APPEND, (follower, leader, details) -> {
            throw new IllegalStateException("dropped");
        });
        startAll();
        RaftHost isolatedLeader =
                await().until(this::leading, Optional::isPresent).orElseThrow();

        hosts.remove(isolatedLeader);
        isolatedLeader.close();
        CodeInjectionForTesting.remove(APPEND);

        assertThat(propose(hosts.get(0))).succeedsWithin(DEADLINE);
    }

    @Test
    void aFailedCandidateCanStartAnotherElection() throws Exception {
        startAll();
        assertThat(propose(hosts.get(0))).succeedsWithin(DEADLINE);
        await().until(this::allLogsAreEqual);
        RaftHost dead = leading().orElseThrow();
        hosts.remove(dead);
        dead.close();
        RaftHost successor = hosts.get(0);
        long term = status(successor).term();
        CodeInjectionForTesting.put(VOTE, (voter, candidate, details) -> {
            throw new IllegalStateException("no votes");
        });

        assertThat(successor.startElection(GROUP)).isTrue();
        await().until(() -> status(successor).term() > term);
        CodeInjectionForTesting.remove(VOTE);

        // The third member still regards the dead node as leader, so it would refuse a pre-vote.
        await().until(() -> successor.startElection(GROUP) || status(successor).leader());
        await().until(() -> status(successor).leaderReady());
        assertThat(propose(hosts.get(1))).succeedsWithin(DEADLINE);
    }

    @Test
    void aReplicaWithoutHeartbeatsRequestsPreVotesButDoesNotReplaceTheLeader() throws Exception {
        startAll();
        assertThat(propose(hosts.get(0))).succeedsWithin(DEADLINE);
        await().until(this::allLogsAreEqual);
        RaftHost leader = leading().orElseThrow();
        long term = status(leader).term();
        int isolated = leader == hosts.get(0) ? 1 : 0;
        Object isolatedId = PeerIds.of(members.get(isolated).nodeId());
        Map<Object, Integer> voteRequests = new ConcurrentHashMap<>();
        CodeInjectionForTesting.put(APPEND, (follower, from, details) -> {
            if (follower.equals(isolatedId)) {
                throw new IllegalStateException("dropped");
            }
            return true;
        });
        CodeInjectionForTesting.put(VOTE, (voter, candidate, details) -> {
            voteRequests.merge(candidate, 1, Integer::sum);
            return true;
        });

        hosts.get(isolated).close();
        hosts.set(isolated, start(members.get(isolated)));
        await().until(() -> voteRequests.getOrDefault(isolatedId, 0) >= 3 * OTHERS);
        CodeInjectionForTesting.remove(APPEND);

        // Propose an entry so that the restarted replica learns its leader: the next heartbeat is minutes away.
        assertThat(propose(leader)).succeedsWithin(DEADLINE);
        await().until(() -> status(hosts.get(isolated)).leaderId() != 0);
        assertThat(status(leader).leader()).isTrue();
        assertThat(hosts).allSatisfy(host -> assertThat(status(host).term()).isEqualTo(term));
        assertThat(voteRequests).containsOnlyKeys(isolatedId);
    }

    /** Ratis has no callback for the loss of a leader, so each way to lose one needs an event of its own. */
    @Test
    void aCandidateAndItsVoterReportThatTheyHaveNoLeader() throws Exception {
        startAll();
        assertThat(propose(hosts.get(0))).succeedsWithin(DEADLINE);
        await().until(this::allLogsAreEqual);
        RaftHost candidate = hosts.get(leading().orElseThrow() == hosts.get(0) ? 1 : 0);
        Set<RaftHost> reported = ConcurrentHashMap.newKeySet();
        // The winner's appends are dropped, so a follower learns of no leader.
        CodeInjectionForTesting.put(APPEND, (follower, from, details) -> {
            throw new IllegalStateException("dropped");
        });
        hosts.forEach(host -> host.activity().onLeadershipChange(group -> {
            if (host.status(GROUP).filter(status -> status.leaderId() == 0).isPresent()) {
                reported.add(host);
            }
        }));

        assertThat(candidate.startElection(GROUP)).isTrue();

        await().atMost(DEADLINE).until(() -> reported.contains(candidate) && reported.size() > 1);
    }

    private void startAll() throws IOException {
        for (RaftMember member : members) {
            hosts.add(start(member));
        }
        for (RaftHost host : hosts) {
            host.addGroup(GROUP, members);
        }
    }

    private RaftHost start(RaftMember member) throws IOException {
        return RaftHost.start(
                HostConfigs.of(
                        member.nodeId(),
                        folder.resolve("node-" + member.nodeId()),
                        member.address(),
                        Duration.ofMinutes(10),
                        FAIL),
                group -> (position, command) -> command.duplicate());
    }

    private CompletableFuture<ByteBuffer> propose(RaftHost host) {
        return host.submit(GROUP, members, ByteBuffer.wrap(new byte[] {1, 2, 3}), DEADLINE);
    }

    private Optional<RaftHost> leading() {
        return hosts.stream().filter(host -> status(host).leader()).findFirst();
    }

    private static RaftGroupStatus status(RaftHost host) {
        return host.status(GROUP).orElseThrow();
    }

    private boolean allLogsAreEqual() {
        Stream<Optional<EntryPosition>> ends =
                hosts.stream().map(host -> host.position(GROUP).map(ReplicaPosition::last));
        return ends.distinct().count() == 1;
    }
}
