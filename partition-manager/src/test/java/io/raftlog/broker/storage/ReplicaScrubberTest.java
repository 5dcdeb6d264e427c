package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.TestCluster;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drives the scrub of one replica with four segments step by step, with a clock and a throttle that only count. */
@Slow("starts a node to write the replica")
class ReplicaScrubberTest {
    private static final int SEGMENTS = 4;
    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    private static Path cluster;

    @TempDir
    private Path folder;

    private PartitionReplica replica;
    private Instant now = Instant.parse("2027-01-01T00:00:00Z");
    private long throttledBytes;

    @BeforeAll
    static void write() throws Exception {
        try (TestCluster nodes = new TestCluster(cluster, 1).start()) {
            var id = nodes.createPartition("orders");
            for (int i = 0; i < SEGMENTS; i++) {
                nodes.append(id, "x".repeat(600_000));
            }
        }
    }

    @BeforeEach
    void open() throws IOException {
        Path written = list(cluster.resolve("node-1/partitions")).get(0);
        Files.createDirectory(folder.resolve("replica"));
        for (Path file : list(written)) {
            Files.copy(file, folder.resolve("replica").resolve(file.getFileName()));
        }
        replica = PartitionReplica.open(
                PartitionId.fromUuid(UUID.fromString(written.getFileName().toString())),
                folder.resolve("replica"),
                new PartitionReplica.Settings(1 << 20, 4096),
                Runnable::run);
    }

    @AfterEach
    void close() {
        replica.machine().closed();
    }

    @Test
    void restartsAfterEachSegmentDoNotKeepAPassFromFinishing() {
        for (int segment = 0; segment < SEGMENTS; segment++) {
            ReplicaScrubber restarted = scrubber(DAY);
            restarted.run();
            restarted.save();
        }

        assertThat(throttledBytes).isEqualTo(replica.bytesFrom(0));
    }

    @Test
    void theAgeIsThatOfTheLastCompletePassAndTheNextOneBeginsAfterTheInterval() {
        ReplicaScrubber scrubber = scrubber(DAY);
        finishPass(scrubber);
        now = now.plus(DAY).minusSeconds(1);
        assertThat(scrubber.run()).as("the delay while nothing is due").isPositive();

        now = now.plusSeconds(1);
        scrubber.run();
        assertThat(scrubber.oldestUnchecked()).isEqualTo(DAY);
        finishPass(scrubber);

        assertThat(scrubber.oldestUnchecked()).isZero();
    }

    @Test
    void aPassTakesHalfOfAnIntervalThatIsTooShortForTheUsualRate() {
        Duration interval = Duration.ofMillis(100);

        finishPass(scrubber(interval));

        assertThat(1_000.0 * throttledBytes / ReplicaScrubber.MIN_BYTES_PER_SECOND)
                .as("the milliseconds that the throttle makes the pass take")
                .isBetween(49.0, 51.0);
    }

    private static void finishPass(ReplicaScrubber scrubber) {
        for (int steps = 0; scrubber.run().isZero(); steps++) {
            assertThat(steps).isLessThan(SEGMENTS);
        }
    }

    @Test
    void damageIsSuspectedAtOnceAfterARestart() throws IOException {
        try (var segment = new RandomAccessFile(
                folder.resolve("replica/00000000000000000002.log").toFile(), "rw")) {
            segment.seek(1_000);
            segment.write(0);
        }
        ReplicaScrubber scrubber = scrubber(DAY);
        finishPass(scrubber);
        replica.repair().inspect();
        scrubber.save();
        replica.machine().closed();
        replica = PartitionReplica.open(
                replica.id(), folder.resolve("replica"), new PartitionReplica.Settings(1 << 20, 4096), Runnable::run);

        scrubber(Duration.ZERO).run();

        assertThat(replica.repair().inspection().hasSuspects()).isTrue();
    }

    private ReplicaScrubber scrubber(Duration interval) {
        var pace = new ReplicaScrubber.Pace(interval, bytes -> (throttledBytes += bytes) > 0, bytes -> true);
        return new ReplicaScrubber(
                () -> List.of(replica),
                new ReplicaScrubber.RaftFiles(UUID.randomUUID(), group -> List.of()),
                new LocalDisk(),
                folder.resolve("progress"),
                pace,
                () -> now,
                () -> 0);
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        }
    }
}
