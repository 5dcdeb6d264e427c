package io.raftlog.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.examples.Rides.LatestPositions;
import io.raftlog.examples.Rides.Position;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** Tests that the views of the ride example tolerate late and duplicate positions. */
class RidesProperties {
    @Property
    void positionsInAnyOrderAndRepeatedLeaveTheNewest(
            @ForAll @IntRange(min = 1, max = 20) int count, @ForAll Random random) {
        var arriving = new ArrayList<Position>();
        for (int i = 1; i <= count; i++) {
            var position = new Position(i, random.nextDouble(), random.nextDouble());
            Collections.addAll(arriving, position, position);
        }
        var newest = arriving.get(arriving.size() - 1);
        Collections.shuffle(arriving, random);

        var drivers = new LatestPositions();
        arriving.forEach(position -> drivers.add("dora", position));

        assertThat(drivers.of("dora")).isEqualTo(newest);
        assertThat(drivers.in("southwest", count)).isEqualTo(1);
    }

    @Property
    void aPositionBeforeTheWindowDoesNotCount(@ForAll @IntRange(max = 60_000) int ageMs) {
        var drivers = new LatestPositions();
        drivers.add("dora", new Position(1_000_000, 1, 1));

        assertThat(drivers.in("southwest", 1_000_000 + ageMs)).isEqualTo(ageMs < 30_000 ? 1 : 0);
    }
}
