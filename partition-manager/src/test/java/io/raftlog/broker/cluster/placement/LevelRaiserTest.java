package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.broker.cluster.NodeLevels;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.v1.Command;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LevelRaiserTest {
    private static final long DAY = LevelRaiser.DELAY.toNanos();
    private static final Command TO_2 = Commands.raiseLevel(2, Set.of(1, 2, 3));

    private final MemoryMetadata metadata = new MemoryMetadata(3);
    private final Map<Integer, Integer> newest = new HashMap<>(Map.of(1, 2, 2, 2, 3, 2));
    private final LevelRaiser raiser = new LevelRaiser(new NodeLevels(node -> newest.getOrDefault(node, 0)));

    @Test
    void theLevelRisesADayAfterEveryNodeSupportsTheNextOne() {
        newest.put(3, 1);
        assertThat(raiser.poll(metadata.image(), true, 0)).isEmpty();
        assertThat(raiser.poll(metadata.image(), true, 2 * DAY)).isEmpty();

        newest.put(3, 2);
        assertThat(raiser.poll(metadata.image(), true, 3 * DAY)).isEmpty();
        assertThat(raiser.poll(metadata.image(), true, 4 * DAY - 1)).isEmpty();
        assertThat(raiser.poll(metadata.image(), true, 4 * DAY)).contains(TO_2);
    }

    @Test
    void theDelayRestartsWhenANodeIsDowngradedOrUnreachable() {
        raiser.poll(metadata.image(), true, 0);
        newest.remove(2);
        raiser.poll(metadata.image(), true, DAY - 1);
        newest.put(2, 2);

        assertThat(raiser.poll(metadata.image(), true, DAY)).isEmpty();
        assertThat(raiser.poll(metadata.image(), true, 2 * DAY)).contains(TO_2);
    }

    @Test
    void onlyTheLeaderRaisesIt() {
        raiser.poll(metadata.image(), false, 0);

        assertThat(raiser.poll(metadata.image(), false, DAY)).isEmpty();
    }

    @Test
    void aRaisedClusterIsNotRaisedAgain() {
        metadata.apply(TO_2);
        raiser.poll(metadata.image(), true, 0);

        assertThat(raiser.poll(metadata.image(), true, DAY)).isEmpty();
    }
}
