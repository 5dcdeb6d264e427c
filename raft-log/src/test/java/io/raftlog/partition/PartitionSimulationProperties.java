package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** Runs {@link PartitionSimulation}, which covers the path from a producer to three replicas' disks in virtual time. */
class PartitionSimulationProperties {
    @Property(tries = 400)
    void acknowledgedRecordsAreThereOnceInOrderAndReadRecordsStay(
            @ForAll long seed, @ForAll @IntRange(min = 50, max = 1_500) int steps) throws IOException {
        new PartitionSimulation(seed).run(steps);
    }

    /** The simulation must be deterministic, so that a failure can be reproduced from its random seed. */
    @Example
    void aSeedRepeatsTheSameRun() throws IOException {
        PartitionSimulation.Counts once = countsOf(25);
        PartitionSimulation.Counts again = countsOf(25);

        assertThat(again).usingRecursiveComparison().isEqualTo(once);
    }

    private static PartitionSimulation.Counts countsOf(int seeds) throws IOException {
        PartitionSimulation.Counts all = new PartitionSimulation.Counts();
        for (int seed = 0; seed < seeds; seed++) {
            new PartitionSimulation(seed, all).run(1_000);
        }
        return all;
    }

    /** Checks that the simulation produces enough events of each kind to be meaningful. */
    @Example
    void theSimulationCoversEveryKindOfEvent() throws IOException {
        PartitionSimulation.Counts all = countsOf(50);

        assertThat(all.acknowledged).as("batches acknowledged").isGreaterThan(800);
        assertThat(all.duplicates).as("duplicates").isGreaterThan(40);
        assertThat(all.reads).as("reads with records").isGreaterThan(400);
        assertThat(all.withheld)
                .as("uncommitted records that were withheld and later truncated")
                .isGreaterThan(20);
        assertThat(all.crashes).as("crashes").isGreaterThan(150);
        assertThat(all.elections).as("leaders").isGreaterThan(200);
        assertThat(all.expired).as("expired producers").isGreaterThan(30);
        assertThat(all.unknown).as("batches of an expired producer").isGreaterThan(3);
    }
}
