package io.raftlog.raft.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.ElectionLimit;
import io.raftlog.tier.Slow;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** Tests the election schedule with simulated nodes that start elections independently. */
@Slow("simulates the elections of many groups")
class LeaderlessElectionsProperties {
    @Property(tries = 300)
    void aGroupWithAMajorityElectsALeaderInBoundedTime(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 80) int maxDelayMs, @ForAll boolean five) {
        SimulatedVotes votes = new SimulatedVotes(five ? 5 : 3, maxDelayMs, new Random(seed));
        votes.kill(1);

        votes.runFor(10_000);

        assertThat(votes.leader()).isPresent();
    }

    @Property(tries = 300)
    void aLeaderThatDiesBeforeItsFirstMessageIsReplaced(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 80) int maxDelayMs) {
        SimulatedVotes votes = new SimulatedVotes(3, maxDelayMs, new Random(seed));
        votes.killTheFirstLeader();

        votes.runFor(10_000);

        assertThat(votes.leader()).isPresent();
    }

    @Property(tries = 50)
    void onceTheLeaderIsKnownNoNodeStartsAnElection(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 80) int maxDelayMs) {
        SimulatedVotes votes = new SimulatedVotes(3, maxDelayMs, new Random(seed));
        votes.runFor(10_000);
        long term = votes.term();
        int tries = votes.tries();

        votes.runFor(60_000);

        assertThat(votes.term()).isEqualTo(term);
        assertThat(votes.tries()).isEqualTo(tries);
    }

    /** A restarted node does not know the leader, and requests pre-votes until it does. */
    @Property(tries = 50)
    void aNodeThatDoesNotKnowTheLeaderDoesNotReplaceIt(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 80) int maxDelayMs) {
        SimulatedVotes votes = new SimulatedVotes(3, maxDelayMs, new Random(seed));
        votes.runFor(10_000);
        long term = votes.term();
        int tries = votes.tries();

        votes.isolateFromLeader(1);
        votes.runFor(60_000);

        assertThat(votes.term()).isEqualTo(term);
        // If node 1 happens to be the leader, it starts no election.
        assertThat(votes.tries() - tries).isLessThan(25);
        assertThat(votes.leader().orElseThrow() == 1 || votes.tries() > tries).isTrue();
    }

    /** The elections of many groups compete for the same cores, so each needs more time. */
    @Property(tries = 100)
    void electionsWaitLongerWhenManyGroupsHaveNoLeader(@ForAll long seed) {
        long beyondTheFirstBackoff = 501;

        List<UUID> alone = idle(seed).decide(leaderless(1, beyondTheFirstBackoff), 0);
        List<UUID> amongMany = idle(seed).decide(leaderless(34, beyondTheFirstBackoff), 0);
        List<UUID> later = idle(seed).decide(leaderless(34, 2 * beyondTheFirstBackoff), 0);

        assertThat(alone).hasSize(1);
        assertThat(amongMany).isEmpty();
        assertThat(later).hasSize(ElectionLimit.MIN);
    }

    /**
     * After a restart of the whole cluster all groups are leaderless. Without the concurrency limit, all elections
     * would time out.
     */
    @Property(tries = 3)
    void aThousandGroupsElectWithLimitedConcurrency(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 1_500) int electionMs) {
        var elections = idle(seed);
        elections.prefer(new UUID(1, 999));
        Map<UUID, Long> candidates = new HashMap<>();
        Set<UUID> led = new HashSet<>();

        for (long nowMs = 2_000; led.size() < 1_000 && nowMs < 200_000; nowMs += 100) {
            long now = nowMs;
            candidates.forEach((group, since) -> {
                if (now - since >= electionMs) {
                    led.add(group);
                }
            });
            candidates.keySet().removeAll(led);
            List<UUID> decision = elections.decide(
                    leaderless(1_000, now).stream()
                            .map(group -> led.contains(group.group())
                                    ? new GroupLeadership(group.group(), GroupLeadership.State.LED, 0)
                                    : candidates.containsKey(group.group())
                                            ? new GroupLeadership(
                                                    group.group(),
                                                    GroupLeadership.State.ELECTING,
                                                    now - candidates.get(group.group()))
                                            : group)
                            .toList(),
                    now);
            if (candidates.isEmpty() && led.isEmpty() && !decision.isEmpty()) {
                assertThat(decision).startsWith(new UUID(1, 999));
            }
            decision.forEach(group -> candidates.put(group, now));

            assertThat(candidates).hasSizeLessThanOrEqualTo(LeaderlessElections.MAX_CONCURRENT_ELECTIONS);
        }

        assertThat(led).hasSize(1_000);
    }

    /** An election may be stuck because the majority of its group is down. */
    @Property(tries = 20)
    void stuckElectionsDoNotBlockOthers(@ForAll long seed) {
        var elections = idle(seed);
        List<GroupLeadership> groups = Stream.concat(
                        leaderless(100, 5_000).stream()
                                .map(group -> new GroupLeadership(
                                        new UUID(2, group.group().getLeastSignificantBits()),
                                        GroupLeadership.State.ELECTING,
                                        group.inRoleMs())),
                        leaderless(100, 5_000).stream())
                .toList();

        assertThat(elections.decide(groups, 0)).hasSize(ElectionLimit.MIN);
    }

    /** Elections fail and are retried indefinitely while a majority is down. */
    @Property(tries = 20)
    void noGroupStarvesEvenIfAllElectionsFail(@ForAll long seed) {
        var elections = idle(seed);
        List<GroupLeadership> groups = leaderless(20 * ElectionLimit.MIN, 100_000);
        for (int round = 0; round < 3; round++) {
            Set<UUID> started = new HashSet<>();
            for (int turn = 0; turn < 20; turn++) {
                started.addAll(elections.decide(groups, 0));
            }

            assertThat(started).hasSize(groups.size());
        }
    }

    @Property(tries = 20)
    void thePreferredGroupDoesNotWaitForOthers(@ForAll long seed) {
        var elections = idle(seed);
        elections.decide(leaderless(100, 0), 0);
        UUID preferred = new UUID(1, 99);
        elections.prefer(preferred);
        List<GroupLeadership> groups = leaderless(100, 1_001).stream()
                .map(group -> group.group().equals(preferred)
                        ? group
                        : new GroupLeadership(group.group(), GroupLeadership.State.ELECTING, 100))
                .toList();

        assertThat(elections.decide(groups, 0)).containsExactly(preferred);
    }

    /**
     * The other replicas of a new group may become candidates after 200 to 500 ms. The intended leader must start its
     * election before that.
     */
    @Property(tries = 100)
    void theIntendedLeaderOfANewGroupStartsItsElectionFirst(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 100) int groups) {
        var elections = idle(seed);
        UUID first = new UUID(1, 0);
        elections.leadFirst(first, 3);

        assertThat(elections.decide(leaderless(groups, 99), 0)).isEmpty();
        assertThat(elections.decide(leaderless(groups, 199), 0)).containsExactly(first);
        assertThat(elections.decide(leaderless(groups, 199), 0)).isEmpty();
    }

    @Property(tries = 100)
    void theSoleMemberOfANewGroupStartsItsElectionImmediately(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 100) int groups) {
        var elections = idle(seed);
        UUID first = new UUID(1, 0);
        elections.leadFirst(first, 1);

        assertThat(elections.decide(leaderless(groups, 0), 0)).containsExactly(first);
    }

    @Property(tries = 100)
    void theOtherMembersOfANewGroupDelayTheirElections(@ForAll long seed) {
        var elections = idle(seed);
        UUID group = new UUID(1, 0);
        elections.yieldFirst(group);

        assertThat(elections.decide(leaderless(1, LeaderlessElections.YIELD_MS), 0))
                .isEmpty();
        assertThat(elections.decide(leaderless(1, LeaderlessElections.YIELD_MS + 1_000), 0))
                .containsExactly(group);
    }

    @Property(tries = 20)
    void newGroupsShareTheLimit(@ForAll long seed) {
        var elections = idle(seed);
        leaderless(100, 0).forEach(group -> elections.leadFirst(group.group(), 3));

        assertThat(elections.decide(leaderless(100, 100), 0)).hasSize(ElectionLimit.MIN);
    }

    @Property(tries = 20)
    void busyGroupsComeFirstAndThenThoseThatPreferThisNode(@ForAll long seed) {
        var elections = new LeaderlessElections(new Random(seed), new UUID(1, 7)::equals);
        elections.release(Set.of(new UUID(1, 8)));

        assertThat(elections.decide(leaderless(100, 5_000), 0)).startsWith(new UUID(1, 7), new UUID(1, 8));
    }

    @Property(tries = 20)
    void busyGroupsWhoseElectionsFailDoNotStarveIdleOnes(@ForAll long seed) {
        UUID idle = new UUID(1, 0);
        var elections = new LeaderlessElections(new Random(seed), group -> !group.equals(idle));
        Set<UUID> started = new HashSet<>();

        for (int turn = 0; turn < 20; turn++) {
            started.addAll(elections.decide(leaderless(100, 100_000), 0));
        }

        assertThat(started).contains(idle);
    }

    @Property(tries = 20)
    void aBacklogLastsWhileMoreGroupsLackALeaderThanCanElectAtOnce(@ForAll long seed) {
        var elections = idle(seed);

        elections.decide(leaderless(LeaderlessElections.MAX_CONCURRENT_ELECTIONS + 1, 5_000), 0);
        assertThat(elections.hasBacklog()).isTrue();

        elections.decide(leaderless(LeaderlessElections.MAX_CONCURRENT_ELECTIONS, 5_000), 0);
        assertThat(elections.hasBacklog()).isFalse();
    }

    @Property(tries = 20)
    void aStartingNodeHoldsBackOnlyALargeBacklog(@ForAll long seed) {
        var elections = idle(seed);
        UUID metadata = new UUID(1, 0);
        elections.prefer(metadata);
        elections.hold();

        List<UUID> held = elections.decide(leaderless(100, 5_000), 0);
        List<UUID> few = elections.decide(leaderless(10, 5_000), 0);
        elections.release(Set.of());

        assertThat(held).containsExactly(metadata);
        assertThat(few).hasSize(10);
        assertThat(elections.decide(leaderless(100, 5_000), 0)).hasSize(ElectionLimit.MIN);
    }

    @Property(tries = 20)
    void theLimitFollowsTheDurationOfElections(@ForAll long seed) {
        assertThat(lastBatch(seed, 100, 100, 100)).isEqualTo(ElectionLimit.MAX);
        assertThat(lastBatch(seed, 100, 100, 1_500)).isEqualTo(ElectionLimit.MIN);
    }

    /** Runs a batch of elections for each duration, and returns the size of the batch after them. */
    private static int lastBatch(long seed, long... electionMs) {
        var elections = idle(seed);
        Set<UUID> led = new HashSet<>();
        List<UUID> batch = elections.decide(leaderless(1_000, 5_000), 0);
        long nowMs = 0;
        for (long ms : electionMs) {
            led.addAll(batch);
            nowMs += ms;
            List<GroupLeadership> groups = leaderless(1_000, 5_000).stream()
                    .map(group -> led.contains(group.group())
                            ? new GroupLeadership(group.group(), GroupLeadership.State.LED, 0)
                            : group)
                    .toList();
            batch = elections.decide(groups, nowMs);
        }
        return batch.size();
    }

    /** Returns a schedule for which no group is busy. */
    private static LeaderlessElections idle(long seed) {
        return new LeaderlessElections(new Random(seed), group -> false);
    }

    private static List<GroupLeadership> leaderless(int groups, long inRoleMs) {
        return IntStream.range(0, groups)
                .mapToObj(group -> new GroupLeadership(new UUID(1, group), GroupLeadership.State.LEADERLESS, inRoleMs))
                .toList();
    }

    @Property(tries = 10)
    void withoutAMajorityElectionsBecomeRare(@ForAll long seed, @ForAll @IntRange(min = 1, max = 80) int maxDelayMs) {
        SimulatedVotes votes = new SimulatedVotes(3, maxDelayMs, new Random(seed));
        votes.kill(1);
        votes.kill(2);

        votes.runFor(600_000);

        // Attempts are 3 to 8 s apart, after a few shorter backoffs.
        assertThat(votes.tries()).isBetween(600_000 / 8_000, 600_000 / 3_200 + 5);
    }
}
