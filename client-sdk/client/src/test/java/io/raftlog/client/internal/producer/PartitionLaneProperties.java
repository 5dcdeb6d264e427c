package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.producer.LaneSimulation.Fault;
import java.util.EnumSet;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class PartitionLaneProperties {
    @Property(tries = 3_000)
    void losesAndDuplicatesNothing(@ForAll long seed, @ForAll @IntRange(min = 1, max = 400) int steps) {
        new LaneSimulation(seed, EnumSet.noneOf(Fault.class)).run(steps);
    }

    @Property(tries = 5_000)
    void aDefiniteFailureMeansNotAppended(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 400) int steps, @ForAll Set<Fault> faults) {
        new LaneSimulation(seed, faults).run(steps);
    }
}
