package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.liveness.PreVoteResponse.PreVote;
import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.raft.ElectionLimit;
import io.raftlog.raft.EntryPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FailoverElectionTest {
    private static final LivenessSettings SETTINGS =
            new LivenessSettings(Duration.ofMillis(100), Duration.ofMillis(600));
    private static final int DEAD = 1;

    /**
     * Elections in many groups slow each other down. A second attempt that is too early would replace a leader that was
     * just elected.
     */
    @Test
    void aCandidateInManyGroupsBacksOffLonger() {
        assertThat(retriesAfter(1, 500)).isEqualTo(1);
        assertThat(retriesAfter(30, 500)).isZero();
        assertThat(retriesAfter(30, 1_000)).isEqualTo(30);
    }

    @Test
    void onlyTheVotersOfTheSuspectsGroupsAreAskedForPreVotes() {
        var last = new EntryPosition(4, 9);
        var election = new FailoverElection(2, DEAD, SETTINGS, () -> 0);
        election.observe(
                List.of(
                        new ElectableReplica(new UUID(7, 1), DEAD, Set.of(DEAD, 2, 3), last, false, false),
                        new ElectableReplica(new UUID(7, 2), DEAD, Set.of(DEAD, 2, 4), last, false, false),
                        new ElectableReplica(new UUID(7, 3), 5, Set.of(DEAD, 2, 5), last, false, false)),
                0);

        assertThat(election.otherVoters(election.preVotesToRequest(50))).containsExactlyInAnyOrder(3, 4);
    }

    @Test
    void aBacklogIsElectedWithinTheLimitAndBusyGroupsComeFirst() {
        List<ElectableReplica> replicas = replicas(100);
        replicas.set(98, replica(98, DEAD, false, true));
        replicas.set(99, replica(99, DEAD, true, false));
        var election = new FailoverElection(2, DEAD, SETTINGS, () -> 0);
        election.observe(replicas, 0);

        assertThat(grantAll(election, 50))
                .hasSize(FailoverElection.INITIAL_LIMIT)
                .startsWith(group(99), group(98));
        assertThat(grantAll(election, 75)).isEmpty();
    }

    @Test
    void aQuickElectionMakesRoomForTwoAndASlowOneForNone() {
        assertThat(startsAfterOneElectionOf(100)).isEqualTo(2);
        assertThat(startsAfterOneElectionOf(1_200)).isZero();
    }

    @Test
    void groupsWithoutAMajorityTakeNoSlots() {
        var election = new FailoverElection(2, DEAD, SETTINGS, () -> 0);
        election.observe(replicas(2 * ElectionLimit.MAX), 0);
        List<PreVote> preVotes = new ArrayList<>(Collections.nCopies(2 * ElectionLimit.MAX - 1, PreVote.NOT_A_VOTER));
        preVotes.add(PreVote.GRANTED);

        assertThat(election.receivePreVotes(
                        election.preVotesToRequest(50), Map.of(3, new PreVoteResponse(false, preVotes)), 50))
                .containsExactly(group(2 * ElectionLimit.MAX - 1));
    }

    /** Raft's election timeout must remain the fallback for a failover that is stuck. */
    @Test
    void theTimersOfABacklogArePostponedOnlyWhileGroupsGetLeaders() {
        List<ElectableReplica> replicas = replicas(100);
        var election = new FailoverElection(2, DEAD, SETTINGS, () -> 0);
        election.observe(replicas, 0);
        grantAll(election, 50);
        assertThat(election.takeBacklog()).isEmpty();

        replicas.set(0, replica(0, 2, false, false));
        election.observe(replicas, 100);
        assertThat(election.takeBacklog()).hasSize(99);

        election.observe(replicas, 200);
        assertThat(election.takeBacklog()).isEmpty();
    }

    private static int startsAfterOneElectionOf(long ms) {
        List<ElectableReplica> replicas = replicas(100);
        var election = new FailoverElection(2, DEAD, SETTINGS, () -> 0);
        election.observe(replicas, 0);
        grantAll(election, 50);
        replicas.set(0, replica(0, 2, false, false));
        election.observe(replicas, 50 + ms);
        return grantAll(election, 50 + ms).size();
    }

    /** Grants all pre-votes that are requested, and returns the elections that start. */
    private static List<UUID> grantAll(FailoverElection election, long nowMs) {
        var candidacies = election.preVotesToRequest(nowMs);
        var granted = new PreVoteResponse(false, Collections.nCopies(candidacies.size(), PreVote.GRANTED));
        return election.receivePreVotes(candidacies, Map.of(3, granted), nowMs);
    }

    private static List<ElectableReplica> replicas(int groups) {
        return new ArrayList<>(IntStream.range(0, groups)
                .mapToObj(group -> replica(group, DEAD, false, false))
                .toList());
    }

    private static ElectableReplica replica(int group, int leader, boolean urgent, boolean busy) {
        return new ElectableReplica(group(group), leader, Set.of(DEAD, 2, 3), new EntryPosition(4, 9), urgent, busy);
    }

    private static UUID group(int number) {
        return new UUID(7, number);
    }

    /** Returns the number of groups whose election is retried {@code ms} milliseconds after a failed first attempt. */
    private static int retriesAfter(int groups, long ms) {
        var election = new FailoverElection(2, DEAD, SETTINGS, () -> 0);
        election.observe(replicas(groups), 0);

        assertThat(grantAll(election, 50)).hasSize(groups);

        return election.preVotesToRequest(50 + ms).size();
    }
}
