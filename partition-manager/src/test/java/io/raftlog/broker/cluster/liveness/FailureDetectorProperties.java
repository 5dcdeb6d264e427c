package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.liveness.SimulatedCluster.Election;
import io.raftlog.raft.ElectionTimeoutMargin;
import io.raftlog.raft.EntryPosition;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** Tests the failure detectors of a cluster on a simulated, unreliable network. */
class FailureDetectorProperties {
    private static final int GROUPS = 12;

    @Property(tries = 200)
    void aNodeWhoseHeartbeatsArriveInTimeStaysLeaderHoweverOftenConnectionsBreak(
            @ForAll long seed, @ForAll @IntRange(max = 4) int delay) {
        Random random = new Random(seed);
        SimulatedCluster cluster = cluster(random, delay, 1);
        for (int i = 0; i < 40; i++) {
            cluster.runFor(SimulatedCluster.TICK_MS * (long) random.nextInt(1, 12));
            int one = random.nextInt(1, 4);
            cluster.breakConnection(one, one % 3 + 1);
        }
        cluster.runFor(2_000);

        assertThat(cluster.elections).isEmpty();
    }

    @Property(tries = 200)
    void theGroupsOfAKilledLeaderFailOverWithinABound(@ForAll long seed, @ForAll @IntRange(max = 2) int delay) {
        Random random = new Random(seed);
        SimulatedCluster cluster = cluster(random, delay, 1);
        cluster.runFor(1_000);

        cluster.kill(1);
        // This is enough time to suspect the node, to wait until the logs are stable, and to exchange pre-votes, even
        // if some of these steps are repeated.
        cluster.runFor(1_000);

        assertThat(cluster.leaders.values()).doesNotContain(1);
    }

    /** The node may be back before it is suspected, or during the failover. */
    @Property(tries = 200)
    void aRestartedNodeLosesItsEarlierLeadershipsAndKeepsLaterOnes(
            @ForAll long seed, @ForAll @IntRange(max = 2) int delay, @ForAll @IntRange(max = 1_000) int downMs) {
        SimulatedCluster cluster = cluster(new Random(seed), delay, 1);
        cluster.runFor(1_000);

        cluster.kill(1);
        cluster.runFor(downMs);
        cluster.restart(1);
        cluster.runFor(1_500);
        assertThat(cluster.leaders.values()).doesNotContain(0, 1);

        cluster.elections.clear();
        List.copyOf(cluster.leaders.keySet()).forEach(group -> cluster.transferLeadership(group, 1));
        cluster.runFor(10_000);
        assertThat(cluster.elections).isEmpty();
    }

    @Property(tries = 200)
    void eachGroupHasOneCandidateAndItHasTheLongestLog(@ForAll long seed, @ForAll @IntRange(max = 2) int delay) {
        Random random = new Random(seed);
        SimulatedCluster cluster = cluster(random, delay, 1);
        cluster.runFor(1_000);

        cluster.kill(1);
        cluster.runFor(1_000);

        Map<UUID, List<Election>> byGroup = cluster.elections.stream().collect(Collectors.groupingBy(Election::group));
        assertThat(byGroup).hasSize(GROUPS);
        byGroup.forEach((group, elections) -> {
            assertThat(elections).hasSize(1);
            EntryPosition longest = IntStream.of(2, 3)
                    .mapToObj(node -> cluster.last(node, group))
                    .max(Comparator.comparingLong(EntryPosition::index))
                    .orElseThrow();
            assertThat(cluster.last(elections.get(0).node(), group)).isEqualTo(longest);
        });
    }

    /** A group that waits for a slot must not be taken by the other candidate as well. */
    @Property(tries = 20)
    void eachGroupOfABacklogHasOneElection(@ForAll long seed, @ForAll @IntRange(max = 2) int delay) {
        Random random = new Random(seed);
        SimulatedCluster cluster = new SimulatedCluster(3, random, delay);
        for (int i = 0; i < 40; i++) {
            groups(cluster, random, 1, 3);
        }
        cluster.runFor(1_000);

        cluster.kill(1);
        cluster.runFor(4_000);

        assertThat(cluster.leaders.values()).doesNotContain(1);
        assertThat(cluster.elections).hasSize(40 * GROUPS);
    }

    @Property(tries = 200)
    void anElectionWithoutAWinnerIsFollowedByAnother(
            @ForAll long seed, @ForAll @IntRange(max = 2) int delay, @ForAll @IntRange(min = 1, max = 3) int failures) {
        SimulatedCluster cluster = cluster(new Random(seed), delay, 1);
        cluster.runFor(1_000);

        cluster.failElections(failures);
        cluster.kill(1);
        // Allow one second per election attempt, plus a backoff that doubles after each failure.
        long pause = SimulatedCluster.SETTINGS.electionTimeoutMs() + ElectionTimeoutMargin.extraMs(GROUPS);
        cluster.runFor((failures + 1) * 1_000L + ((1L << failures) - 1) * pause);

        assertThat(cluster.leaders.values()).doesNotContain(0, 1);
    }

    @Property(tries = 50)
    void electionsWithoutAWinnerBecomeRare(@ForAll long seed, @ForAll @IntRange(max = 2) int delay) {
        SimulatedCluster cluster = cluster(new Random(seed), delay, 1);
        cluster.runFor(1_000);

        cluster.failElections(Integer.MAX_VALUE);
        cluster.kill(1);
        cluster.runFor(60_000);

        assertThat(cluster.elections.stream().collect(Collectors.groupingBy(Election::group, Collectors.counting())))
                .hasSize(GROUPS)
                .allSatisfy((group, elections) -> assertThat(elections).isLessThan(40));
    }

    @Property(tries = 100)
    void aPausedNodeIsReplacedAfterItsSilenceAndNotBefore(@ForAll long seed, @ForAll @IntRange(max = 2) int delay) {
        SimulatedCluster cluster = cluster(new Random(seed), delay, 1);
        cluster.runFor(1_000);
        long pausedAt = cluster.nowMs();

        cluster.pause(1, 60_000);
        cluster.runFor(2_000);

        assertThat(cluster.leaders.values()).doesNotContain(1);
        assertThat(cluster.elections)
                .allSatisfy(election -> assertThat(election.atMs()).isGreaterThan(pausedAt + 500));
    }

    @Property(tries = 100)
    void aNodeThatAnotherStillReachesKeepsItsLeadership(@ForAll long seed, @ForAll @IntRange(max = 1) int delay) {
        SimulatedCluster cluster = cluster(new Random(seed), delay, 1);
        cluster.runFor(1_000);

        cluster.cut(1, 2);
        cluster.runFor(10_000);

        assertThat(cluster.elections).isEmpty();
        assertThat(cluster.peers(2))
                .filteredOn(peer -> peer.nodeId() == 1)
                .singleElement()
                .satisfies(peer -> {
                    assertThat(peer.state()).isEqualTo(PeerHealth.State.SUSPECTED);
                    assertThat(peer.reason()).endsWith("; node 3 still receives its heartbeats");
                });
    }

    @Property(tries = 100)
    void anIsolatedNodeStartsNoElection(@ForAll long seed, @ForAll @IntRange(max = 4) int delay) {
        SimulatedCluster cluster = cluster(new Random(seed), delay, 1);
        cluster.runFor(1_000);

        cluster.cut(2, 1);
        cluster.cut(2, 3);
        cluster.runFor(10_000);

        assertThat(cluster.candidates()).isEmpty();
    }

    @Property(tries = 100)
    void aNodesOwnPauseDoesNotMakeItSuspectOthers(@ForAll long seed, @ForAll @IntRange(min = 1, max = 60) int seconds) {
        SimulatedCluster cluster = cluster(new Random(seed), 1, 3);
        cluster.runFor(1_000);

        cluster.pause(2, seconds * 1_000L);
        cluster.runFor(seconds * 1_000L + 200);

        assertThat(cluster.peers(2)).allSatisfy(peer -> assertThat(peer.state()).isEqualTo(PeerHealth.State.HEARD));
        assertThat(cluster.elections).isEmpty();
    }

    @Property(tries = 50)
    void fiveNodesTolerateTwoFailures(@ForAll long seed, @ForAll @IntRange(max = 2) int delay) {
        Random random = new Random(seed);
        SimulatedCluster cluster = new SimulatedCluster(5, random, delay);
        groups(cluster, random, 1, 5);
        cluster.runFor(1_000);

        cluster.kill(4);
        cluster.runFor(300);
        cluster.kill(1);
        cluster.runFor(1_500);

        assertThat(cluster.leaders.values()).doesNotContain(1, 4);
    }

    @Property(tries = 100)
    void busyVotersDelayTheFailoverButDoNotPreventIt(
            @ForAll long seed,
            @ForAll @IntRange(min = 3, max = 5) int nodes,
            @ForAll @IntRange(min = 150, max = 1_000) int responseDelayMs) {
        Random random = new Random(seed);
        SimulatedCluster cluster = new SimulatedCluster(nodes, random, 1);
        groups(cluster, random, 1, nodes);
        // With more than three nodes, node 2 is not delayed, because its response alone does not make a quorum.
        IntStream.rangeClosed(nodes == 3 ? 2 : 3, nodes).forEach(node -> cluster.delayResponses(node, responseDelayMs));
        cluster.runFor(1_000);

        cluster.kill(1);
        cluster.runFor(1_000 + 8L * responseDelayMs);

        assertThat(cluster.leaders.values()).doesNotContain(0, 1);
    }

    @Property(tries = 50)
    void aSilentVoterDelaysTheFailoverLittle(@ForAll long seed) {
        Random random = new Random(seed);
        SimulatedCluster cluster = new SimulatedCluster(5, random, 1);
        groups(cluster, random, 1, 5);
        cluster.pause(4, 60_000);
        cluster.runFor(1_000);

        cluster.kill(1);
        cluster.runFor(1_500);

        assertThat(cluster.leaders.values()).doesNotContain(0, 1, 4);
    }

    @Property(tries = 50)
    void theGroupsOfADeadLeaderAreSpreadOverTheOthers(@ForAll long seed) {
        Random random = new Random(seed);
        SimulatedCluster cluster = new SimulatedCluster(3, random, 1);
        for (int i = 0; i < 100; i++) {
            EntryPosition end = new EntryPosition(3, 17);
            cluster.group(new UUID(random.nextLong(), i), 1, Map.of(1, end, 2, end, 3, end));
        }
        cluster.runFor(1_000);

        cluster.kill(1);
        cluster.runFor(1_000);

        assertThat(cluster.leaders.values().stream().filter(leader -> leader == 2))
                .hasSizeBetween(25, 75);
    }

    private static SimulatedCluster cluster(Random random, int delay, int leader) {
        SimulatedCluster cluster = new SimulatedCluster(3, random, delay);
        groups(cluster, random, leader, 3);
        return cluster;
    }

    /** Creates groups whose followers lag by random amounts. */
    private static void groups(SimulatedCluster cluster, Random random, int leader, int nodes) {
        for (int i = 0; i < GROUPS; i++) {
            cluster.group(
                    new UUID(random.nextLong(), i),
                    leader,
                    IntStream.rangeClosed(1, nodes)
                            .boxed()
                            .collect(Collectors.toMap(
                                    node -> node,
                                    node -> new EntryPosition(3, node == leader ? 100 : 98 + random.nextInt(3)))));
        }
    }
}
