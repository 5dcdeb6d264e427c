package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.liveness.PreVoteResponse.PreVote;
import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.raft.EntryPosition;
import java.time.Duration;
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
        assertThat(retriesAfter(34, 500)).isZero();
        assertThat(retriesAfter(34, 1_000)).isEqualTo(34);
    }

    @Test
    void onlyTheVotersOfTheSuspectsGroupsAreAskedForPreVotes() {
        var last = new EntryPosition(4, 9);
        var election = new FailoverElection(2, DEAD, SETTINGS, () -> 0);
        election.observe(
                List.of(
                        new ElectableReplica(new UUID(7, 1), DEAD, Set.of(DEAD, 2, 3), last, false),
                        new ElectableReplica(new UUID(7, 2), DEAD, Set.of(DEAD, 2, 4), last, false),
                        new ElectableReplica(new UUID(7, 3), 5, Set.of(DEAD, 2, 5), last, false)),
                0);

        assertThat(election.otherVoters(election.preVotesToRequest(50))).containsExactlyInAnyOrder(3, 4);
    }

    /** Returns the number of groups whose election is retried {@code ms} milliseconds after a failed first attempt. */
    private static int retriesAfter(int groups, long ms) {
        List<ElectableReplica> replicas = IntStream.range(0, groups)
                .mapToObj(group -> new ElectableReplica(
                        new UUID(7, group), DEAD, Set.of(DEAD, 2, 3), new EntryPosition(4, 9), false))
                .toList();
        var election = new FailoverElection(2, DEAD, SETTINGS, () -> 0);
        election.observe(replicas, 0);
        var granted = new PreVoteResponse(false, Collections.nCopies(groups, PreVote.GRANTED));
        assertThat(election.receivePreVotes(election.preVotesToRequest(50), Map.of(3, granted), 50))
                .hasSize(groups);

        return election.preVotesToRequest(50 + ms).size();
    }
}
