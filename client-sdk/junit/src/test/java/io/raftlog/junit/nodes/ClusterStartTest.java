package io.raftlog.junit.nodes;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class ClusterStartTest {
    @Test
    void tooLittleMemoryIsReportedBeforeTheStart() {
        ClusterStart.requireMemory(3, OptionalLong.of(3 * ClusterStart.NODE_BYTES));
        ClusterStart.requireMemory(3, OptionalLong.empty());

        assertThatThrownBy(() -> ClusterStart.requireMemory(3, OptionalLong.of(1_000L << 20)))
                .isInstanceOf(TestNodes.Failure.class)
                .hasMessage("3 nodes need about 1050 MiB of memory, and 1000 MiB are available on this machine");
    }
}
