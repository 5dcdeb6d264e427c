package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.common.FileTree;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests backups and restores of a node process that is started from snapshots of its volume. */
@LongRunning("starts a node process several times")
@SuppressWarnings("NullAway.Init")
class BackupAfterRollbackTest {
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    @TempDir
    private Path folder;

    private final Random random = new Random(1);
    private LocalCluster cluster;

    @BeforeEach
    void start() {
        cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster()));
        cluster.start();
    }

    @AfterEach
    void destroy() {
        cluster.destroy();
    }

    @Test
    void recordsThatWereTrimmedByMistakeAreInTheBackupAfterTheRollback() throws IOException {
        run("topic create orders -p 1");
        produce(1_000, 10);
        run("backup --to backups");
        produce(1_800, 10_000);
        cluster.stop();
        copy(data(), folder.resolve("snapshot"));
        cluster.start();
        run("topic trim orders -p 0 --before 1000 --apply --yes");
        run("backup --to backups");
        startFrom("snapshot");

        assertThat(run("backup --to backups --keep 2").stderr()).contains("deleted ");
        assertThat(run("backup --to backups --keep 1").stderr()).doesNotContain("kept ");

        run("restore backups --rename orders=restored --apply");
        assertThat(run("consume restored -e").stdout()).hasLineCount(2_800);
    }

    @Test
    void afterADrillWithTheSameBucketTheOperatorChoosesTheHistory() throws IOException {
        run("topic create orders -p 1 -c remote.storage.enable=true -c segment.bytes=1048576");
        produceAndUpload(1_000);
        cluster.stop();
        copy(data(), folder.resolve("snapshot"));
        cluster.start();
        produceAndUpload(2_000);
        produceAndUpload(2_000);
        String restore =
                "restore --tiered " + cluster.bucket() + " --rename orders=restored -c remote.storage.enable=false";
        assertThat(run(restore).stderr()).doesNotContain("--history");
        cluster.stop();
        copy(data(), folder.resolve("original"));
        startFrom("snapshot");
        cluster.stop();
        cluster.start();

        await().atMost(DEADLINE).untilAsserted(() -> {
            TestStdio plan = command("");
            assertThat(plan.run(restore.split(" "))).isOne();
            assertThat(plan.stderr()).startsWith("RL-1031").contains("orders/0  --history ");
        });
        startFrom("original");
        String records = run("consume orders -e").stdout();
        run("topic delete orders --yes");
        run(restore + " --apply --history longest");

        String restored = run("consume restored -e").stdout();
        assertThat(restored.lines().count()).as("all but the active segment").isGreaterThan(4_400);
        assertThat(records.startsWith(restored)).as("the original's records").isTrue();
    }

    private void produceAndUpload(int records) {
        produce(records, 2_000);
        await().atMost(DEADLINE)
                .until(() -> run("topic describe orders").stdout().contains(" 0 B waiting"));
    }

    private void produce(int records, int bytes) {
        TestStdio command = command(Stream.generate(() -> {
                    byte[] noise = new byte[bytes];
                    random.nextBytes(noise);
                    return Base64.getEncoder().encodeToString(noise) + "\n";
                })
                .limit(records)
                .collect(Collectors.joining()));
        assertThat(command.run("produce", "orders")).as(command.stderr()).isZero();
    }

    private Path data() {
        return cluster.node(1).data();
    }

    private void startFrom(String snapshot) throws IOException {
        cluster.stop();
        FileTree.delete(data());
        copy(folder.resolve(snapshot), data());
        cluster.start();
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> paths = Files.walk(from)) {
            for (Path path : paths.toList()) {
                Files.copy(path, to.resolve(from.relativize(path)));
            }
        }
    }

    private TestStdio run(String line) {
        TestStdio command = command("");
        assertThat(command.run(line.split(" "))).as(command.stderr()).isZero();
        return command;
    }

    private TestStdio command(String input) {
        return TestStdio.create(folder, Map.of("RAFTLOG_BOOTSTRAP", cluster.bootstrapServers()), input);
    }
}
