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

    private static NodeCondition peer(long diskLatencyMs, Integer... heard) {
        return new NodeCondition(false, diskLatencyMs, false, Set.of(heard), Set.of());
    }

    private void observe(int times, long diskLatencyMs, Map<Integer, NodeCondition> peers) {
        for (int i = 0; i < times; i++) {
            impairment.update(new Impairment.Observation(diskLatencyMs, peers, 2, Duration.ZERO));
        }
    }
}
