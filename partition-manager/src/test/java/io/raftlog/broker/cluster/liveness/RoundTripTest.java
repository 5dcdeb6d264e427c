package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.liveness.FailureDetector.PendingPreVote;
import io.raftlog.broker.cluster.liveness.PreVoteResponse.PreVote;
import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.raft.EntryPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that the timeouts of the failure detector follow the distance between the nodes. */
class RoundTripTest {
    private static final int LEADER = 1;
    private static final int OTHER = 3;
    private static final List<ElectableReplica> REPLICAS = List.of(
            new ElectableReplica(new UUID(7, 7), LEADER, Set.of(1, 2, 3), new EntryPosition(4, 9), false, false));
    private static final LivenessSettings SETTINGS = LivenessSettings.of(Duration.ofMinutes(1));

    private final FailureDetector detector = new FailureDetector(2, SETTINGS);

    RoundTripTest() {
        detector.monitor(Set.of(LEADER, OTHER), 0);
        detector.onHeartbeat(LEADER, 1, 0);
        detector.onHeartbeat(OTHER, 1, 0);
    }

    @Test
    void eachLiveNodeIsPingedOnceInAnInterval() {
        assertThat(detector.startPings(0)).containsExactly(LEADER, OTHER);
        assertThat(detector.startPings(999)).isEmpty();

        detector.refused(LEADER, "nothing listens", 999);

        assertThat(detector.startPings(1_000)).containsExactly(OTHER);
    }

    @Test
    void slowResponsesCountOnlyIfTheyPersistAndOnlyUpToALimit() {
        detector.onPingResponse(OTHER, 900);
        detector.onPingResponse(OTHER, 900);
        assertThat(detector.roundTripMs()).isZero();

        detector.onPingResponse(OTHER, 900);
        assertThat(detector.roundTripMs()).isEqualTo(RoundTrip.MAX_MS);

        detector.onPingResponse(OTHER, 20);
        assertThat(detector.roundTripMs()).isEqualTo(20);
    }

    @Test
    void aMajorityIsFarAwayOnlyIfMostPeersAre() {
        detector.monitor(Set.of(LEADER, OTHER, 4, 5), 0);
        distance(LEADER, 1);
        distance(OTHER, 20);
        distance(4, 900);
        distance(5, 900);
        assertThat(detector.quorumRoundTripMs()).isEqualTo(20);

        distance(OTHER, 900);
        assertThat(detector.quorumRoundTripMs()).isEqualTo(RoundTrip.MAX_MS);
    }

    @Test
    void aPeerThatWasNotMeasuredDoesNotCountAsNear() {
        detector.onPingResponse(OTHER, 900);
        assertThat(detector.quorumRoundTripMs()).isEqualTo(RoundTrip.UNKNOWN);

        distance(OTHER, 900);
        assertThat(detector.quorumRoundTripMs()).isEqualTo(RoundTrip.MAX_MS);

        distance(LEADER, 0);
        assertThat(detector.quorumRoundTripMs()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"0,SUSPECTED", "100,HEARD"})
    void aDistantNodeGetsTimeToReconnect(long roundTripMs, PeerHealth.State state) {
        distance(LEADER, roundTripMs);

        detector.broken(LEADER, "reset", 0);

        long lateMs = SETTINGS.reconnectTimeoutMs() + 250;
        assertThat(detector.peerHealth(lateMs).get(0).state()).isEqualTo(state);
    }

    @ParameterizedTest
    @CsvSource({"1,151,1", "200,350,0"})
    void aCandidateWaitsLongerForDistantVoters(long roundTripMs, long preVoteTimeoutMs, int retries) {
        distance(OTHER, roundTripMs);
        detector.refused(LEADER, "nothing listens", 0);
        detector.tick((leader, groups) -> REPLICAS, 0);

        PendingPreVote first = detector.tick((leader, groups) -> REPLICAS, 100).get(0);
        var granted = Map.of(OTHER, new PreVoteResponse(false, List.of(PreVote.GRANTED)));

        assertThat(first.timeout()).hasMillis(preVoteTimeoutMs);
        assertThat(detector.receivePreVotes(first.request(), granted, 100)).hasSize(1);
        assertThat(detector.tick((leader, groups) -> REPLICAS, 800)).hasSize(retries);
    }

    private void distance(int node, long roundTripMs) {
        for (int ping = 0; ping < 3; ping++) {
            detector.onPingResponse(node, roundTripMs);
        }
    }
}
