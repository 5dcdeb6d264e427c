package io.raftlog.demo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.fault.disk.LoopDisk;
import io.raftlog.fault.system.SystemTool;
import io.raftlog.tier.LongRunning;
import io.raftlog.tools.cluster.LocalClusterException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three volumes share a thin pool that is full while Linux writes the segments back. Linux then keeps the pages cached and clean, so a
 * restarted node can read records that are on no disk. The pool is a tmpfs with sparse images.
 */
@LongRunning("repeats a history of KnownHistoriesTest with the kernel's page cache")
class ThinPoolTest {
    private static final long DISK_BYTES = 256 << 20;

    @TempDir
    Path folder;

    private final List<String> acknowledged = new ArrayList<>();

    @Test
    void eachDiskHasAllRecordsAfterThePoolWasFull() throws Exception {
        assumeTrue(LoopDisk.unavailable().isEmpty(), () -> "no loop devices: " + LoopDisk.unavailable());
        Path pool = Files.createDirectory(folder.resolve("pool"));
        SystemTool.run("mount", "-t", "tmpfs", "-o", "size=" + 2 * DISK_BYTES, "pool", pool.toString());
        // A checkpoint would write the segments before the pool is full.
        var config = Map.of("checkpoint.interval.ms", "3600000", "disk.free.min.bytes", "1", "disk.ballast.bytes", "0");
        try (var cluster = new DiskCluster(folder, config)) {
            for (int node = 1; node <= 3; node++) {
                Path image = pool.resolve("disk-" + node);
                LoopDisk disk = cluster.giveDisk(node, image, DISK_BYTES);
                // Only new data needs the pool. Otherwise the file system's own journal would fail too.
                SystemTool.run("fallocate", "-l", String.valueOf(DISK_BYTES), image.toString());
                SystemTool.run("fstrim", disk.mountPoint().toString());
            }
            cluster.start();
            try (RaftlogClient client = cluster.connect()) {
                client.admin()
                        .createTopic(NewTopic.of("orders").withPartitions(1).withReplicationFactor(3))
                        .get();
            }
            write(cluster, 1);
            // The directories must have their blocks already, or ext4 turns read-only.
            cluster.disks()
                    .forEach(disk ->
                            SystemTool.run("sync", "-f", disk.mountPoint().toString()));
            write(cluster, 24);
            IntStream.rangeClosed(1, 3).forEach(cluster.nodes::kill);

            Path filler = pool.resolve("filler");
            assertThatThrownBy(() -> SystemTool.run("dd", "if=/dev/zero", "of=" + filler, "bs=1M"))
                    .hasMessageContaining("No space left");
            for (LoopDisk disk : cluster.disks()) {
                assertThatThrownBy(() ->
                                SystemTool.run("sync", "-f", disk.mountPoint().toString()))
                        .as("the writeback fails")
                        .isInstanceOf(UncheckedIOException.class);
            }
            Files.delete(filler);
            // Each file reports its failed writeback once, which may end a start.
            await().atMost(DiskCluster.TIMEOUT)
                    .ignoreException(LocalClusterException.class)
                    .untilAsserted(cluster.nodes::start);
            write(cluster, 5);

            for (LoopDisk disk : cluster.disks()) {
                await().atMost(DiskCluster.TIMEOUT).until(() -> missingOn(disk).isEmpty());
            }
            cluster.nodes.stop();
            for (LoopDisk disk : cluster.disks()) {
                disk.unmount();
                disk.mount();
                assertThat(missingOn(disk))
                        .as("missing in %s", disk.mountPoint())
                        .isEmpty();
            }
        } finally {
            SystemTool.run("umount", "--lazy", pool.toString());
        }
    }

    private void write(DiskCluster cluster, int records) throws Exception {
        try (RaftlogClient client = cluster.connect();
                var producer = client.producer(Serdes.string(), Serdes.string()).build()) {
            for (int i = 0; i < records; i++) {
                String value = "<%03d>".formatted(acknowledged.size()).repeat(1_000);
                producer.send("orders", "key", value).get();
                acknowledged.add(value);
            }
        }
    }

    /** The offsets of the acknowledged records that no segment on the disk has. */
    private List<Integer> missingOn(LoopDisk disk) throws IOException {
        var segments = new StringBuilder();
        try (Stream<Path> files = Files.walk(disk.mountPoint().resolve("partitions"))) {
            for (Path file : files.filter(it -> it.toString().endsWith(".log")).toList()) {
                segments.append(Files.readString(file, ISO_8859_1));
            }
        }
        return IntStream.range(0, acknowledged.size())
                .filter(offset -> segments.indexOf(acknowledged.get(offset)) < 0)
                .boxed()
                .toList();
    }
}
