package io.raftlog.client.internal;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

class ProcessProperties {
    @Property(tries = 100, shrinking = ShrinkingMode.OFF)
    void theOutputOfEachRecordIsCommittedExactlyOnceAndInOrder(@ForAll long seed) throws Exception {
        try (var simulation = new ProcessSimulation(seed)) {
            simulation.run(200);
        }
    }
}
