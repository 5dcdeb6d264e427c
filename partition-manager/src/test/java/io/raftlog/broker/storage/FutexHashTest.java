package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.Test;

class FutexHashTest {
    @Test
    void manyReplicasEnlargeTheKernelsTable() {
        assumeTrue(FutexHash.slots() > 0, "only Linux 6.17 and later give a process a futex hash of its own");

        FutexHash.fit(FutexHash.MIN_REPLICAS);

        assertThat(FutexHash.slots()).isGreaterThanOrEqualTo(FutexHash.SLOTS);
    }
}
