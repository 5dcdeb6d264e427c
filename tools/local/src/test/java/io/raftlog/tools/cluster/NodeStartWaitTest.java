package io.raftlog.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.protocol.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeStartWaitTest {
    @TempDir
    private Path folder;

    @Test
    void aReadyNodeOfAnotherClusterAtTheAddressIsNotTheOneAwaited() {
        LocalCluster others = LocalCluster.create(
                folder.resolve("others"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(21_500));
        try {
            others.start();
            ClusterDirectory directory = new ClusterDirectory(others.root());
            List<ClusterState.Member> nodes = directory.read().orElseThrow().nodes();
            List<LocalCluster.NodeReady> ready = new ArrayList<>();

            new NodeStartWait(directory, others.clusterId(), nodes).await(Duration.ofMinutes(1), ready::add);
            assertThat(ready).hasSize(1);

            assertThatThrownBy(() ->
                            new NodeStartWait(directory, "local-ours", nodes).await(Duration.ofSeconds(2), ready::add))
                    .isInstanceOfSatisfying(
                            LocalClusterException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.TIMED_OUT));
            assertThat(ready).hasSize(1);
        } finally {
            others.destroy();
        }
    }
}
