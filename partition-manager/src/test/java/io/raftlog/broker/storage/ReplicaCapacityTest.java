package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class ReplicaCapacityTest {
    private static final long MANY = 1_000_000;
    private static final long LARGE = 4L << 30;

    @Test
    void theLowestLimitDecidesAndIsNamed() {
        assertThat(of(1_960, MANY, LARGE))
                .isEqualTo(new ReplicaCapacity(231, of(1_960, MANY, LARGE).limit()));
        assertThat(of(1_960, MANY, LARGE).limit()).startsWith("1960 open files").contains("ulimit -n");
        assertThat(of(MANY, 2_050, LARGE).replicas()).isEqualTo(300);
        assertThat(of(MANY, 2_050, LARGE).limit()).startsWith("2050 threads").contains("TasksMax");
        assertThat(of(MANY, MANY, 128 << 20).replicas()).isEqualTo(336);
        assertThat(of(MANY, MANY, 128 << 20).limit())
                .startsWith("128 MiB of heap")
                .contains("-Xmx");
    }

    /** 65,530 is the default of Linux. */
    @Test
    void memoryMappingsLimitALargeNode() {
        ReplicaCapacity capacity =
                ReplicaCapacity.of(new OpenFileLimit(MANY, 100), MANY, 65_530, LARGE, Long.MAX_VALUE);

        assertThat(capacity.replicas()).isEqualTo(5_294);
        assertThat(capacity.limit()).contains("vm.max_map_count");
    }

    @Test
    void theConfiguredLimitCapsTheCapacityThatIsLogged() {
        assertThat(of(MANY, MANY, LARGE).atMost(1_000).replicas()).isEqualTo(1_000);
        assertThat(of(MANY, MANY, LARGE).atMost(1_000).limit()).contains("max.replicas");
        assertThat(of(1_960, MANY, LARGE).atMost(1_000)).isEqualTo(of(1_960, MANY, LARGE));
    }

    @Test
    void theCapacityIsAtLeastOne() {
        assertThat(of(10, 10, 10).replicas()).isEqualTo(1);
    }

    /** 384 MiB is the heap of a node of a local cluster. */
    @Test
    void aNodeOfALocalClusterCanHoldAThousandReplicas() {
        assertThat(of(20_000, 32_768, 384 << 20).replicas()).isGreaterThanOrEqualTo(1_000);
    }

    @Test
    void replicasTakeTheirShareOfTheHeapAndHalfOfTheMemory() {
        ReplicaCapacity container = ReplicaCapacity.of(new OpenFileLimit(MANY, 100), MANY, MANY, LARGE, 1_200 << 20);

        assertThat(of(MANY, MANY, 384 << 20).replicas()).isEqualTo(1_008);
        assertThat(container.replicas()).isEqualTo(1_024);
        assertThat(container.limit()).startsWith("1200 MiB of memory");
    }

    @Test
    void theThreadLimitsOfASystemdUnitAndOfItsAncestorsAreFound() {
        assertThat(ReplicaCapacity.cgroupThreadLimits(
                        List.of("0::/system.slice/raftlog.service", "4:cpu:/a", "3:pids:/")))
                .map(Path::toString)
                .containsExactly(
                        "/sys/fs/cgroup/system.slice/raftlog.service/pids.max",
                        "/sys/fs/cgroup/system.slice/pids.max",
                        "/sys/fs/cgroup/pids.max",
                        "/sys/fs/cgroup/pids/pids.max");
    }

    /** Files in {@code /proc/sys} report end of file after the first read, even a short one. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void aKernelLimitIsReadWithoutTruncation() {
        assertThat(ReplicaCapacity.read(Path.of("/proc/sys/kernel/pid_max"))).isGreaterThan(300);
        assertThat(ReplicaCapacity.read(Path.of("/proc/sys/kernel/no_such_limit")))
                .isEqualTo(Long.MAX_VALUE);
    }

    private static ReplicaCapacity of(long files, long threads, long heap) {
        return ReplicaCapacity.of(new OpenFileLimit(files, 100), threads, MANY, heap, Long.MAX_VALUE);
    }
}
