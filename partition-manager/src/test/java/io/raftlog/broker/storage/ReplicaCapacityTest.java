package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReplicaCapacityTest {
    private static final long MANY = 1_000_000;
    private static final long LARGE = 4L << 30;

    @Test
    void theLowestLimitDecidesAndIsNamed() {
        assertThat(of(1_960, LARGE))
                .isEqualTo(new ReplicaCapacity(231, of(1_960, LARGE).limit()));
        assertThat(of(1_960, LARGE).limit()).startsWith("1960 open files").contains("ulimit -n");
        assertThat(of(MANY, 128 << 20).replicas()).isEqualTo(336);
        assertThat(of(MANY, 128 << 20).limit()).startsWith("128 MiB of heap").contains("-Xmx");
    }

    @Test
    void theConfiguredLimitCapsTheCapacityThatIsLogged() {
        assertThat(of(MANY, LARGE).atMost(1_000).replicas()).isEqualTo(1_000);
        assertThat(of(MANY, LARGE).atMost(1_000).limit()).contains("max.replicas");
        assertThat(of(1_960, LARGE).atMost(1_000)).isEqualTo(of(1_960, LARGE));
    }

    @Test
    void theCapacityIsAtLeastOne() {
        assertThat(of(10, 10).replicas()).isEqualTo(1);
    }

    /** 384 MiB is the heap of a node of a local cluster. */
    @Test
    void aNodeOfALocalClusterCanHoldAThousandReplicas() {
        assertThat(of(20_000, 384 << 20).replicas()).isGreaterThanOrEqualTo(1_000);
    }

    @Test
    void replicasTakeTheirShareOfTheHeap() {
        assertThat(of(MANY, 384 << 20).replicas()).isEqualTo(1_008);
    }

    private static ReplicaCapacity of(long files, long heap) {
        return ReplicaCapacity.of(new OpenFileLimit(files, 100), heap);
    }
}
