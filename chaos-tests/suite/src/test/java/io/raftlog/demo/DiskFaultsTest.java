package io.raftlog.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.broker.halt.HaltNote;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.NodeNotice;
import io.raftlog.fault.disk.LoopDisk;
import io.raftlog.fault.disk.SystemCallFault;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import io.raftlog.tools.cluster.LocalClusterException;
import io.raftlog.verify.RaftlogLibrary;
import io.raftlog.verify.RecordReader;
import io.raftlog.verify.RecordSender;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The disk of one of three nodes fills up or fails while records are written. Writes must continue, and the node must
 * report the problem.
 */
@Slow("a cluster on disks that fail")
class DiskFaultsTest {
    private static final int RECORDS = 60_000;
    private static final int FAULTY_NODE = 2;
    private static final long MIB = 1 << 20;
    /** A generous upper bound for the duration of one failover. This test is not a benchmark. */
    private static final Duration ONE_FAILOVER = Duration.ofSeconds(30);

    @TempDir
    Path folder;

    @LongRunning("fills a disk three times")
    @Test
    void aNodeWithAFullDiskHaltsAndRestartsOnceSpaceIsFreed() throws Exception {
        assumeTrue(LoopDisk.unavailable().isEmpty(), () -> "no loop devices: " + LoopDisk.unavailable());
        // Set the free space limit to its minimum, so that the node really runs out of space before it rejects writes.
        Map<String, String> config = Map.of("disk.free.min.bytes", "1", "segment.bytes", "1048576");
        try (DiskCluster cluster = new DiskCluster(folder, config)) {
            LoopDisk disk = cluster.giveDisk(FAULTY_NODE, 128 * MIB);
            cluster.start();
            try (DiskCluster.Writing writing = cluster.new Writing("orders", RECORDS)) {
                writing.awaitAcknowledged(RECORDS / 10);

                writing.faultBegins();
                disk.fillTo(0);

                HaltNote why = awaitHalt(cluster);
                assertThat(why.code()).isEqualTo(ErrorCode.STORAGE_FULL);
                assertThat(why.message()).contains("No space left on device");
                writing.awaitAcknowledged(RECORDS);
                assertThat(writing.longestPause()).isLessThan(ONE_FAILOVER);

                disk.fillTo(0);
                // Delete the ballast file, whose reserved space would let the node start once more. The node must then
                // refuse to start.
                Files.deleteIfExists(disk.mountPoint().resolve("ballast"));
                disk.fillTo(0);
                assertThatThrownBy(cluster.nodes::start)
                        .isInstanceOf(LocalClusterException.class)
                        .hasMessageContaining("node " + FAULTY_NODE)
                        .satisfies(refused -> assertThat(((LocalClusterException) refused).advice())
                                .anyMatch(line -> line.contains("RL-4010"))
                                .anyMatch(line -> line.contains("to start")));
                disk.empty();
                cluster.start();

                writing.assertEverythingIsThereOnce();
                awaitCaughtUp(cluster);
                assertThat(notices(cluster)).singleElement().satisfies(notice -> {
                    assertThat(notice.severity()).isEqualTo(Severity.RESOLVED);
                    assertThat(notice.message()).contains("stopped itself", "No space left on device");
                });
            }
        }
    }

    @Test
    void aNodeShortOfSpaceRefusesNewRecordsButServesAndRecoversByItself() throws Exception {
        assumeTrue(LoopDisk.unavailable().isEmpty(), () -> "no loop devices: " + LoopDisk.unavailable());
        // Run the leader balancer often, to check that it does not move leadership back to the node that is low on
        // space.
        Map<String, String> config =
                Map.of("disk.free.min.bytes", Long.toString(64 * MIB), "leader.balance.interval.ms", "100");
        try (DiskCluster cluster = new DiskCluster(folder, config)) {
            LoopDisk disk = cluster.giveDisk(FAULTY_NODE, 256 * MIB);
            cluster.start();
            try (DiskCluster.Writing writing = cluster.new Writing("orders", RECORDS)) {
                writing.awaitAcknowledged(RECORDS / 10);

                writing.faultBegins();
                disk.fillTo(60 * MIB);

                await().atMost(DiskCluster.TIMEOUT)
                        .until(() -> notices(cluster).stream()
                                .anyMatch(notice -> notice.code() == ErrorCode.STORAGE_FULL
                                        && notice.severity() == Severity.PROBLEM));
                writing.assertEverythingIsThereOnce();
                assertThat(writing.longestPause()).isLessThan(ONE_FAILOVER);
                assertThat(cluster.nodes.node(FAULTY_NODE).state()).isEqualTo(NodeState.RUNNING);

                disk.empty();
                await().atMost(DiskCluster.TIMEOUT).until(() -> notices(cluster).isEmpty());
            }
        }
    }

    @LongRunning("fills two disks, and restarts all nodes")
    @Test
    void aNodeWithSpaceDoesNotFillTheTwoOthers() throws Exception {
        assumeTrue(LoopDisk.unavailable().isEmpty(), () -> "no loop devices: " + LoopDisk.unavailable());
        try (DiskCluster cluster = new DiskCluster(folder, Map.of())) {
            // The first disk is full long before the second, so its replica also falls behind.
            cluster.giveDisk(1, 128 * MIB);
            cluster.giveDisk(2, 256 * MIB);
            cluster.start();
            try (RaftlogClient client = cluster.connect()) {
                client.admin()
                        .createTopic(NewTopic.of("orders").withPartitions(1))
                        .get();
            }
            var clients = new RaftlogLibrary(cluster.nodes.clientConfig());
            var orders = new TopicPartition("orders", 0);
            try (RecordSender sender = clients.sender(Duration.ofSeconds(15), DiskCluster.TIMEOUT)) {
                assertThatThrownBy(() -> {
                            for (int i = 0; i < 1_000; i++) {
                                sender.send(orders, new byte[1], new byte[500_000])
                                        .get();
                            }
                        })
                        .hasMessageContaining("no majority of the replicas has space");
            }
            assertThat(cluster.nodes.nodes()).allMatch(node -> node.state() == NodeState.RUNNING);

            cluster.nodes.stop();
            cluster.start();

            try (RecordReader reader = clients.reader();
                    RaftlogClient client = cluster.connect()) {
                reader.assign(Map.of(orders, 0L));
                await().atMost(DiskCluster.TIMEOUT)
                        .pollInSameThread()
                        .until(() -> !reader.poll(Duration.ofSeconds(1)).isEmpty());
                client.admin().deleteTopic("orders").get();
            }
            await().atMost(DiskCluster.TIMEOUT).until(() -> notices(cluster).isEmpty());
        }
    }

    @Test
    void aNodeStopsAfterAFailedFsyncAndRejoins() throws Exception {
        assumeTrue(
                SystemCallFault.unavailable().isEmpty(),
                () -> "cannot inject faults: " + SystemCallFault.unavailable());
        try (DiskCluster cluster = new DiskCluster(folder, Map.of())) {
            cluster.start();
            try (DiskCluster.Writing writing = cluster.new Writing("orders", RECORDS)) {
                writing.awaitAcknowledged(RECORDS / 10);

                writing.faultBegins();
                long pid = cluster.nodes.node(FAULTY_NODE).pid().orElseThrow();
                // The fsync fails only once, so a node that retried it would succeed although the data may be lost.
                try (SystemCallFault fault = SystemCallFault.inject(pid, "fdatasync:error=EIO:when=1")) {
                    HaltNote why = awaitHalt(cluster);
                    assertThat(why.code()).isEqualTo(ErrorCode.STORAGE_FAILED);
                    assertThat(why.message()).contains("Input/output error");
                    assertThat(fault).isNotNull();
                }
                writing.awaitAcknowledged(RECORDS);
                assertThat(writing.longestPause()).isLessThan(ONE_FAILOVER);

                cluster.start();
                writing.assertEverythingIsThereOnce();
                awaitCaughtUp(cluster);
            }
        }
    }

    private static HaltNote awaitHalt(DiskCluster cluster) {
        return await().atMost(DiskCluster.TIMEOUT)
                .until(() -> cluster.nodes.node(FAULTY_NODE).halted(), note -> note.isPresent())
                .orElseThrow();
    }

    /** Waits until no follower is behind. */
    private static void awaitCaughtUp(DiskCluster cluster) {
        try (RaftlogClient client = cluster.connect()) {
            await().atMost(DiskCluster.TIMEOUT)
                    .until(() -> client.admin().describeCluster().get(30, TimeUnit.SECONDS).nodes().stream()
                            .flatMap(node -> node.status().stream())
                            .flatMap(status -> status.replicas().stream())
                            .filter(replica -> replica.leader())
                            .flatMap(replica -> replica.followers().stream())
                            .noneMatch(follower -> follower.entriesBehind() > 0));
        }
    }

    private static List<NodeNotice> notices(DiskCluster cluster) throws Exception {
        try (RaftlogClient client = cluster.connect()) {
            return client.admin().describeCluster().get(30, TimeUnit.SECONDS).nodes().stream()
                    .filter(node -> node.nodeId() == FAULTY_NODE)
                    .flatMap(node -> node.status().stream())
                    .flatMap(status -> status.notices().stream())
                    .toList();
        }
    }
}
