package io.raftlog.client.internal.group;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class GroupSessionStateProperties {
    @Property(tries = 300)
    void noPartitionHasTwoReadersAndAllAreReadInTheEnd(@ForAll long seed) {
        new GroupSessionSimulation(seed, 0, false).run(200);
    }

    @Property(tries = 300)
    void fencedMembersReleaseEverythingAndRejoin(@ForAll long seed) {
        new GroupSessionSimulation(seed, 0.05, false).run(200);
    }

    @Property(tries = 300)
    void lateHeartbeatsAreRepairedWithoutARebalance(@ForAll long seed) {
        new GroupSessionSimulation(seed, 0, true).run(200);
    }
}
