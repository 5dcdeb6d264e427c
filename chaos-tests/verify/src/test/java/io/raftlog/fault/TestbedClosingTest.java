package io.raftlog.fault;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.fault.disk.LoopDisk;
import io.raftlog.fault.net.NodeCables;
import io.raftlog.fault.system.SystemTool;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalClusterException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mounts and network namespaces outlive the process, so they must be removed even after a failure. */
@Slow("creates loop devices and network namespaces")
class TestbedClosingTest {
    @TempDir
    private Path folder;

    @Test
    void disksAndCablesAreRemovedEvenIfTheNodesCannotBeStopped() throws Exception {
        assumeTrue(LoopDisk.unavailable().isEmpty(), () -> "no disks: " + LoopDisk.unavailable());
        assumeTrue(NodeCables.unavailable().isEmpty(), () -> "no cables: " + NodeCables.unavailable());
        NodeCables cables = NodeCables.create(1);
        String namespace =
                requireNonNull(cables.locations().get(1)).networkNamespace().orElseThrow();
        LocalCluster cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT
                        .withNodes(1)
                        .withFirstPort(TestPorts.nextCluster())
                        .withLocations(cables.locations()));
        Testbed testbed = Testbed.withDisks(cluster, 7, folder.resolve("disks"), cables);
        assertThat(SystemTool.run("ip", "netns", "list")).contains(namespace);
        assertThat(mounts()).contains(folder.toString());

        try (FileChannel lock = FileChannel.open(folder.resolve("cluster/cluster.lock"), StandardOpenOption.WRITE)) {
            lock.lock();
            assertThatThrownBy(testbed::close).isInstanceOf(LocalClusterException.class);
        }

        assertThat(SystemTool.run("ip", "netns", "list")).doesNotContain(namespace);
        assertThat(mounts()).doesNotContain(folder.toString());
        cluster.destroy();
    }

    private static String mounts() throws Exception {
        return Files.readString(Path.of("/proc/self/mounts"));
    }
}
