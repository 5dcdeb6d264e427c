package io.raftlog.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.fault.disk.LoopDisk;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.admin.report.DemoVerdict;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalClusterException;
import io.raftlog.verify.RaftlogLibrary;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * A cluster of three node processes for disk fault tests. Nodes can have their own loop device. Tests write topics
 * during the faults, and then check them record by record.
 *
 * <p>Confined to one thread.
 */
final class DiskCluster implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final int PARTITIONS = 3;
    private static final int KEYS = 200;

    final LocalCluster nodes;
    private final Map<Integer, LoopDisk> disks = new TreeMap<>();
    private final Path folder;

    DiskCluster(Path folder, Map<String, String> config) {
        this.folder = folder;
        this.nodes = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT
                        .withFirstPort(TestPorts.nextCluster())
                        .withConfig(config));
    }

    /** Creates a loop device for the node's data directory. Must be called before the node's first start. */
    LoopDisk giveDisk(int node, long bytes) {
        return giveDisk(node, folder.resolve("disk-" + node), bytes);
    }

    LoopDisk giveDisk(int node, Path image, long bytes) {
        LoopDisk disk =
                LoopDisk.create(image, nodes.root().resolve("node-" + node).resolve("data"), bytes);
        disks.put(node, disk);
        return disk;
    }

    List<LoopDisk> disks() {
        return List.copyOf(disks.values());
    }

    void start() {
        try {
            nodes.start(TIMEOUT, ready -> {});
        } catch (LocalClusterException e) {
            throw new AssertionError(e.getMessage() + "\n" + String.join("\n", e.advice()), e);
        }
    }

    RaftlogClient connect() {
        return RaftlogClient.connect(nodes.bootstrapServers());
    }

    /** Writes records to a new topic in the background. */
    final class Writing implements AutoCloseable {
        private final RaftlogClient client = connect();
        private final GeneratedRecords source;
        private final DemoWriter writer;
        private final DemoAckGaps gaps = new DemoAckGaps();
        private final Thread thread;
        private final List<Throwable> failures = new ArrayList<>();

        Writing(String name, long records) throws Exception {
            source = new GeneratedRecords(records, KEYS, 42);
            writer = new DemoWriter(
                    source, name, PARTITIONS, partition -> gaps.acknowledged(partition, System.nanoTime()));
            client.admin()
                    .createTopic(NewTopic.of(name).withPartitions(PARTITIONS).withReplicationFactor(3))
                    .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            thread = new Thread(this::write, "writing " + name);
            thread.start();
        }

        private void write() {
            try {
                writer.run(client);
            } catch (IOException | InterruptedException | RuntimeException e) {
                failures.add(e);
            }
        }

        long acknowledged() {
            return writer.acknowledged();
        }

        /** Starts the measurement of pauses. */
        void faultBegins() {
            gaps.killed();
        }

        /** The longest time that a partition went without an acknowledgement since the fault began. */
        Duration longestPause() {
            return gaps.afterKill().worst();
        }

        /** Waits until this many records are acknowledged. */
        void awaitAcknowledged(long records) {
            await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(5))
                    .until(() -> writer.acknowledged() >= records || !thread.isAlive());
        }

        /** Waits for the writer, then reads the topic and checks the history. */
        void assertEverythingIsThereOnce() throws Exception {
            thread.join(TIMEOUT.toMillis());
            assertThat(failures).isEmpty();
            assertThat(thread.isAlive()).as("still writing").isFalse();
            assertThat(writer.acknowledged() + writer.failed()).isEqualTo(source.count());
            checkHistory();
        }

        void checkHistory() throws Exception {
            writer.history().readBack(new RaftlogLibrary(ClientConfig.of(nodes.bootstrapServers())));
            DemoVerdict verdict = writer.history().verdict();
            assertThat(verdict.examples()).isEmpty();
            assertThat(verdict.passed()).isTrue();
            assertThat(writer.acknowledged()).isPositive();
        }

        @Override
        public void close() {
            client.close();
            thread.interrupt();
        }
    }

    @Override
    public void close() {
        // Stop the nodes first, because a disk with open files cannot be unmounted.
        nodes.stop();
        disks.values().forEach(LoopDisk::close);
        nodes.destroy();
    }
}
