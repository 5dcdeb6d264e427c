package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImpairmentTest {
    private final Impairment impairment = new Impairment(1);

    @ParameterizedTest
    @CsvSource({"5000, 5, 5, true", "5000, 5, 4000, false", "5000, 4000, 4000, false", "400, 1, 1, false"})
    void aDiskIsSlowOnlyBesideAMajorityOfFasterOnes(long ownMs, long secondMs, long thirdMs, boolean impaired) {
        observe(Impairment.STABLE_UPDATES, ownMs, Map.of(2, peer(secondMs, 1, 3), 3, peer(thirdMs, 1, 2)));

        assertThat(impairment.reason().isPresent()).isEqualTo(impaired);
    }

    @ParameterizedTest
    @CsvSource({"500, 1, true", "500, 100, true"})
    @CsvSource({"500, 200, false", "500, 500, false", "300, 1, false", "500, 0, false"})
    void aNetworkIsSlowOnlyBeyondAnyDistanceAndBesideFasterOnes(long ownMs, long peersMs, boolean impaired) {
        var peer = new NodeCondition(false, 1, 0, peersMs, false, Set.of(), Set.of());

        for (int i = 0; i < Impairment.STABLE_UPDATES; i++) {
            impairment.update(
                    new Impairment.Observation(1, 0, ownMs, Map.of(2, peer, 3, peer), 2, Duration.ZERO, false));
        }

        assertThat(impairment.reason().isPresent()).isEqualTo(impaired);
    }

    @Test
    void aShortChangeHasNoEffect() {
        Map<Integer, NodeCondition> peers = Map.of(2, peer(1, 1));
        observe(Impairment.STABLE_UPDATES - 1, 5_000, peers);
        observe(1, 1, peers);
        observe(Impairment.STABLE_UPDATES - 1, 5_000, peers);
        assertThat(impairment.reason()).isEmpty();

        observe(1, 5_000, peers);
        observe(Impairment.STABLE_UPDATES - 1, 1, peers);
        assertThat(impairment.reason()).isPresent();

        observe(1, 1, peers);
        assertThat(impairment.reason()).isEmpty();
    }

    @Test
    void aSilentNodeImpairsThisOneOnlyIfMostOthersHearIt() {
        observe(Impairment.STABLE_UPDATES, 1, Map.of(2, peer(1, 1, 5), 3, peer(1, 1), 4, peer(1, 1)));
        assertThat(impairment.reason()).isEmpty();

        observe(Impairment.STABLE_UPDATES, 1, Map.of(2, peer(1, 1, 5), 3, peer(1, 1, 5), 4, peer(1, 1)));
        assertThat(impairment.reason()).get().asString().contains("no heartbeats from node 5");
    }

    @ParameterizedTest
    @CsvSource({"100, 0, true", "500, 0, true", "1000, 0, true", "500, 400, false", "10, 0, false"})
    void aNodeThatRunsForATenthOfEachPeriodIsStarvedUnlessItsPeersAreToo(int periodMs, long peersMs, boolean impaired) {
        var delay = new SchedulingDelay(Duration.ofMillis(25), 0);
        for (long ms = 0; ms < 5_000; ) {
            ms += 25;
            ms += ms % periodMs < periodMs / 10 ? 0 : periodMs - ms % periodMs;
            delay.tick(ms * 1_000_000);
        }

        observeDelay(impairment, Impairment.STABLE_UPDATES, delay.meanMs(), peersMs);

        assertThat(impairment.reason().isPresent()).isEqualTo(impaired);
    }

    @Test
    void aLoadThatStarvesEachLeaderIsNotPassedOn() {
        var successor = new Impairment(2);
        observeDelay(impairment, Impairment.STABLE_UPDATES, 90, 0);
        observeDelay(impairment, Impairment.STABLE_UPDATES, 0, 90);
        assertThat(impairment.reason()).isEmpty();

        observeDelay(successor, Impairment.STABLE_UPDATES, 90, impairment.schedulingDelayMs());
        assertThat(successor.reason()).isEmpty();

        observeDelay(impairment, Impairment.STARVATION_MEMORY_UPDATES, 0, 90);
        assertThat(impairment.schedulingDelayMs()).isZero();
    }

    @Test
    void aNodeThatStarvesWheneverItLeadsStaysAwayLongerEachTime() {
        for (int round = 0; round < 4; round++) {
            observeDelay(impairment, Impairment.STABLE_UPDATES, 90, 0);
            observeDelay(impairment, (Impairment.STABLE_UPDATES << round) - 1, 0, 0);
            assertThat(impairment.reason()).isPresent();

            observeDelay(impairment, 1, 0, 0);
            assertThat(impairment.reason()).isEmpty();
        }
    }

    private static void observeDelay(Impairment node, int times, long ownMs, long peerMs) {
        Map<Integer, NodeCondition> peers =
                Map.of(3, new NodeCondition(false, 1, peerMs, 0, false, Set.of(), Set.of()));
        for (int i = 0; i < times; i++) {
            node.update(new Impairment.Observation(1, ownMs, 0, peers, 3, Duration.ZERO, false));
        }
    }

    private static NodeCondition peer(long diskLatencyMs, Integer... heard) {
        return new NodeCondition(false, diskLatencyMs, 0, 0, false, Set.of(heard), Set.of());
    }

    private void observe(int times, long diskLatencyMs, Map<Integer, NodeCondition> peers) {
        for (int i = 0; i < times; i++) {
            impairment.update(new Impairment.Observation(diskLatencyMs, 0, 0, peers, 2, Duration.ZERO, false));
        }
    }
}
