package io.raftlog.tools.admin.cluster;

import static io.raftlog.tools.admin.cluster.ScriptedNode.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.ClusterDescription;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class HealthViewTest {
    @Test
    void anUpgradeListsTheOldestVersionFirst() {
        var cluster = new ClusterDescription(
                "c1",
                OptionalInt.of(1),
                List.of(
                        node(1).version("0.10.0-SNAPSHOT").member(),
                        node(2).version("0.9.0").member(),
                        node(3).version("0.10.0-SNAPSHOT").member()));

        assertThat(HealthView.of(cluster, List.of()).lines())
                .containsSequence("  nodes [2] run 0.9.0", "  nodes [1, 3] run 0.10.0-SNAPSHOT");
    }
}
