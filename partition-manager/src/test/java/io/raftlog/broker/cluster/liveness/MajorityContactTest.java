package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.liveness.PeerHealth.State;
import io.raftlog.broker.runtime.StatusNotice;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MajorityContactTest {
    private static final long TIMEOUT_MS = MajorityContact.TIMEOUT.toMillis();

    @Test
    void contactIsLostExactlyIfHalfOfTheVotersAreSilent() {
        for (int nodes = 1; nodes <= 5; nodes++) {
            Set<Integer> voters = IntStream.rangeClosed(1, nodes).boxed().collect(Collectors.toSet());
            for (int silent = 0; silent < nodes; silent++) {
                int lastHeard = nodes - silent;
                PeerHealth[] peers = IntStream.rangeClosed(2, nodes)
                        .mapToObj(node -> node <= lastHeard ? heard(node) : silent(node, TIMEOUT_MS))
                        .toArray(PeerHealth[]::new);

                assertThat(lost(voters, peers).isPresent())
                        .as("%d of %d are silent", silent, nodes)
                        .isEqualTo(2 * silent >= nodes);
            }
        }
    }

    @Test
    void aBriefSilenceIsTolerated() {
        assertThat(lost(Set.of(1, 2, 3), silent(2, 60_000), silent(3, TIMEOUT_MS - 1)))
                .isEmpty();
    }

    @Test
    void onlyVotersCount() {
        assertThat(lost(Set.of(1, 2, 3), silent(2, 9_000), silent(3, 7_000), heard(4), heard(5)))
                .contains(
                        "node 1 has no contact with a majority of the 3 nodes: no heartbeat from node 2 for 9 s, node 3"
                                + " for 7 s");
        assertThat(lost(Set.of(2, 3, 4), heard(2), silent(3, 9_000), silent(4, 9_000)))
                .isPresent();
    }

    @Test
    void aFounderThatHasNotRegisteredCountsOnlyOnceAnotherNodeIsSilent() {
        assertThat(lost(Set.of(1, 2, 3))).isEmpty();
        assertThat(lost(Set.of(1, 2, 3), silent(2, TIMEOUT_MS))).isPresent();
    }

    private static Optional<String> lost(Set<Integer> voters, PeerHealth... peers) {
        return new MajorityContact(1, () -> voters, () -> List.of(peers)).lost().map(StatusNotice::message);
    }

    private static PeerHealth heard(int node) {
        return new PeerHealth(node, State.HEARD, 0, "");
    }

    private static PeerHealth silent(int node, long ageMs) {
        return new PeerHealth(node, State.SUSPECTED, ageMs, "no heartbeat");
    }
}
