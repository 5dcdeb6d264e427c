package io.raftlog.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.fault.disk.LoopDisk;
import io.raftlog.tier.Slow;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts the power of all three nodes at once, several times, while records are written. The nodes restart with only the
 * synced data. Every acknowledged record must still exist, exactly once and in order. After every second cut
 * the nodes keep running until their failed disks halt them.
 *
 * <p>{@code -Draftlog.power.cuts=20} sets the number of cuts. {@code -Draftlog.seed} reproduces their timing.
 */
@Slow("a cluster that loses power")
class PowerCutTest {
    private static final int CUTS = Integer.getInteger("raftlog.power.cuts", 2);
    private static final long SEED = Long.getLong("raftlog.seed", System.nanoTime());
    private static final int RECORDS = 40_000;
    private static final long DISK_BYTES = 1L << 30;

    @TempDir
    Path folder;

    @Test
    void nothingAcknowledgedIsLostWhenAllThreeNodesLosePower() throws Exception {
        assumeTrue(LoopDisk.unavailable().isEmpty(), () -> "no loop devices: " + LoopDisk.unavailable());
        Random random = new Random(SEED);
        List<DiskCluster.Writing> written = new ArrayList<>();
        try (DiskCluster cluster = new DiskCluster(folder, Map.of("segment.bytes", "1048576"))) {
            for (int node = 1; node <= 3; node++) {
                cluster.giveDisk(node, DISK_BYTES);
            }
            cluster.start();
            for (int cut = 1; cut <= CUTS; cut++) {
                DiskCluster.Writing writing = cluster.new Writing("cut-" + cut, RECORDS);
                written.add(writing);
                long moment = 1L + random.nextInt(RECORDS * 9 / 10);
                writing.awaitAcknowledged(moment);

                long before = writing.acknowledged();
                cutPower(cluster);
                if (cut % 2 == 0) {
                    runOnFailedDisks(cluster, writing);
                }
                restorePower(cluster);
                long begun = System.nanoTime();
                cluster.start();
                long startMs = (System.nanoTime() - begun) / 1_000_000;
                writing.assertEverythingIsThereOnce();

                System.out.printf(
                        "power cut %d of %d (seed %d): after %d acknowledged; ready again in %d ms; all %d found%n",
                        cut, CUTS, SEED, before, startMs, writing.acknowledged());
            }
            for (DiskCluster.Writing writing : written) {
                writing.checkHistory();
                writing.close();
            }
        }
        assertThat(written).hasSize(CUTS);
    }

    /** Cuts the power of all disks. The nodes are paused first, as {@link LoopDisk#cutPower} requires. */
    private static void cutPower(DiskCluster cluster) throws IOException, InterruptedException {
        // One command signals all nodes, so that none has time to finish the entries in flight.
        List<String> stop = new ArrayList<>(List.of("kill", "-STOP"));
        running(cluster).forEach(node -> stop.add(node.pid().orElseThrow().toString()));
        assertThat(new ProcessBuilder(stop).inheritIO().start().waitFor()).isZero();
        running(cluster).forEach(node -> cluster.nodes.pause(node.id()));
        LoopDisk.cutPower(cluster.disks());
    }

    /** Resumes the nodes on their failed disks. They must halt, and may acknowledge only what they synced before. */
    private static void runOnFailedDisks(DiskCluster cluster, DiskCluster.Writing writing) {
        cluster.nodes.resumeAll();
        await().atMost(DiskCluster.TIMEOUT)
                .until(() -> running(cluster).size() < 2 || writing.acknowledged() == RECORDS);
    }

    private static void restorePower(DiskCluster cluster) {
        for (LocalCluster.NodeReport node : running(cluster)) {
            ProcessHandle.of(node.pid().orElseThrow()).ifPresent(ProcessHandle::destroyForcibly);
        }
        await().atMost(DiskCluster.TIMEOUT).until(() -> running(cluster).isEmpty());
        cluster.disks().forEach(LoopDisk::unmount);
        cluster.disks().forEach(LoopDisk::mount);
    }

    private static List<LocalCluster.NodeReport> running(DiskCluster cluster) {
        return cluster.nodes.nodes().stream()
                .filter(node -> node.pid().isPresent())
                .toList();
    }
}
