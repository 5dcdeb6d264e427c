package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.liveness.PeerHeartbeats.PeerSignal;
import io.raftlog.broker.config.LivenessSettings;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class PeerHeartbeatsTest {
    private static final LivenessSettings SETTINGS =
            new LivenessSettings(Duration.ofMillis(100), Duration.ofMillis(600));

    private final PeerHeartbeats heartbeats = new PeerHeartbeats(SETTINGS, 1_000);

    @Test
    void aNodeWithoutAFirstHeartbeatIsNotSuspected() {
        heartbeats.broken("lost", 1_100);

        assertThat(heartbeats.signal(9_000)).isEqualTo(PeerSignal.UNKNOWN);
        assertThat(heartbeats.reason(9_000)).isEqualTo("lost");
    }

    @Test
    void aNodeMayBeAliveUntilItWasMonitoredForLongEnough() {
        assertThat(heartbeats.mayBeAlive(1_599)).isTrue();
        assertThat(heartbeats.mayBeAlive(1_600)).isFalse();
    }

    @Test
    void silenceCountsFromTheLastHeartbeat() {
        heartbeats.onHeartbeat(7, 1_000);
        heartbeats.onHeartbeat(7, 1_500);

        assertThat(heartbeats.signal(2_099)).isEqualTo(PeerSignal.HEARD);
        assertThat(heartbeats.signal(2_100)).isEqualTo(PeerSignal.SILENT);
        assertThat(heartbeats.reason(2_100)).isEqualTo("no heartbeat for 600 ms");
    }

    @Test
    void aBrokenStreamIsProofOnlyIfItCannotBeOpenedAgain() {
        heartbeats.onHeartbeat(7, 1_000);
        heartbeats.broken("reset", 1_050);

        assertThat(heartbeats.signal(1_249)).isEqualTo(PeerSignal.HEARD);
        assertThat(heartbeats.signal(1_250)).isEqualTo(PeerSignal.GONE);

        heartbeats.onHeartbeat(7, 1_260);

        assertThat(heartbeats.signal(1_260)).isEqualTo(PeerSignal.HEARD);
    }

    @Test
    void aLongerSilenceAlsoAllowsASlowerReconnect() {
        var patient = new PeerHeartbeats(LivenessSettings.of(Duration.ofSeconds(9)), 0);
        patient.onHeartbeat(7, 1_000);
        patient.broken("reset", 1_000);

        assertThat(patient.signal(3_999)).isEqualTo(PeerSignal.HEARD);
        assertThat(patient.signal(4_000)).isEqualTo(PeerSignal.GONE);
    }

    @Test
    void aRefusedConnectionIsProofAtOnce() {
        heartbeats.onHeartbeat(7, 1_000);
        heartbeats.broken("reset", 1_050);
        heartbeats.refused("nothing listens", 1_052);

        assertThat(heartbeats.signal(1_052)).isEqualTo(PeerSignal.GONE);
        assertThat(heartbeats.mayBeAlive(1_052)).isFalse();
    }

    @Test
    void aRestartIsDetectedByItsIncarnation() {
        assertThat(heartbeats.onHeartbeat(7, 1_000)).isFalse();
        assertThat(heartbeats.onHeartbeat(7, 1_100)).isFalse();
        assertThat(heartbeats.onHeartbeat(8, 1_200)).isTrue();
        assertThat(heartbeats.onHeartbeat(8, 1_300)).isFalse();
    }

    @Test
    void aLocalPauseDoesNotCountAsSilenceOfOthers() {
        PauseAwareClock clock = new PauseAwareClock(Duration.ofMillis(50), 0);
        heartbeats.onHeartbeat(7, clock.nowMs());

        for (int tick = 1; tick <= 10; tick++) {
            clock.tick(tick * 25_000_000L);
        }
        long beforePause = clock.nowMs();
        clock.tick(60_000_000_000L);

        assertThat(beforePause).isEqualTo(250);
        assertThat(clock.nowMs()).isEqualTo(300);
        assertThat(heartbeats.signal(clock.nowMs())).isEqualTo(PeerSignal.HEARD);
    }
}
