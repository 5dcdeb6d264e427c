package io.raftlog.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.examples.Rides.District;
import io.raftlog.examples.Rides.LatestPositions;
import io.raftlog.examples.Rides.Position;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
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

        assertThat(drivers.at(count)).isEqualTo(Map.of("dora", newest));
        assertThat(drivers.ignored()).isBetween((long) count, 2L * count - 1);
    }

    @Property
    void aPositionBeforeTheWindowDoesNotCount(@ForAll @IntRange(max = 60_000) int ageMs) {
        var drivers = new LatestPositions();
        drivers.add("dora", new Position(1_000_000, 1, 1));

        assertThat(drivers.at(1_000_000 + ageMs)).hasSize(ageMs < 30_000 ? 1 : 0);
    }

    @Property
    void thePriceIsTheRequestsOfADistrictPerDriverAndAtLeastOne(
            @ForAll @IntRange(max = 20) int requests, @ForAll @IntRange(max = 20) int drivers) {
        var district = District.of("southwest", southwest(requests), southwest(drivers));

        assertThat(district.price()).isEqualTo(requests <= drivers ? 1 : requests / (double) Math.max(1, drivers));
    }

    /** Returns that many positions in the southwest, and one in each other district. */
    private static Map<String, Position> southwest(int count) {
        var positions = new HashMap<>(
                Map.of("nw", new Position(0, 1, 7), "ne", new Position(0, 11, 7), "se", new Position(0, 11, 1)));
        for (int i = 0; i < count; i++) {
            positions.put("sw-" + i, new Position(0, 1, 1));
        }
        return positions;
    }
}
