package io.raftlog.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.docs.S3Servers;
import io.raftlog.docs.Shell;
import io.raftlog.fault.system.SystemTool;
import io.raftlog.replay.RecordedLog;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tools.Version;
import io.raftlog.verify.nodelog.NodeLogFiles;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * This build must open the data of every released version. Each has a directory in {@link #RELEASES}, which {@code
 * tools/release/freeze} has written, and which never changes after the release.
 */
@Slow("node processes")
class ReleasedDataTest {
    private static final Path RELEASES = Path.of("src/test/released").toAbsolutePath();

    /** This release has recorded one node, and had no buckets. */
    private static final String FIRST_RELEASE = "0.9.0";

    private static final String BACKUP_BUCKET = "s3://" + S3Servers.BUCKET + "/backups";

    /** A node copies what it cannot read from the others, so clients would not notice. Its log tells. */
    private static final Pattern UNREADABLE = Pattern.compile("(?i)quarantin|damaged|corrupt|repaired|rebuil|seed");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private Installation raftlog;
    private ServerSocket ports;

    @BeforeAll
    static void writeThisVersionIfAsked(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
        if (RecordedLog.directoryToRecord().isPresent()) {
            var writer = new ReleasedDataTest();
            writer.folder = folder;
            writer.install();
            try {
                writer.write(Files.createDirectories(RELEASES.resolve(Version.current())));
            } finally {
                writer.stop();
            }
        }
    }

    @BeforeEach
    void install() {
        ports = ReleasedCluster.lockPorts();
        raftlog = new Installation(Shell.built(), folder);
    }

    @AfterEach
    void stop() throws IOException {
        raftlog.close();
        ports.close();
    }

    static List<String> versions() throws IOException {
        try (Stream<Path> releases = Files.list(RELEASES)) {
            return releases.map(release -> release.getFileName().toString())
                    .sorted()
                    .toList();
        }
    }

    static Stream<String> versionsWithBuckets() throws IOException {
        return versions().stream().filter(version -> !version.equals(FIRST_RELEASE));
    }

    private ReleasedCluster clusterOf(String version) throws IOException {
        return new ReleasedCluster(raftlog, folder, version.equals(FIRST_RELEASE) ? 1 : 3);
    }

    @Test
    void thisVersionIsCheckedInUnlessItIsASnapshot() throws IOException {
        assertThat(versions().contains(Version.current()) || Version.current().endsWith("-SNAPSHOT"))
                .as("run tools/release/freeze")
                .isTrue();
    }

    @ParameterizedTest
    @MethodSource("versions")
    void aReleaseHasItsRecordedLogs(String version) {
        for (String module : List.of("raft-log", "partition-manager")) {
            assertThat(Path.of("../..", module).resolve(RecordedLog.RELEASES).resolve(version))
                    .isNotEmptyDirectory();
        }
    }

    /** The state is in checkpoints and saved Raft logs. */
    @LongRunning("a second cluster for each release")
    @ParameterizedTest
    @MethodSource("versions")
    void theDirectoriesOfStoppedNodesOpen(String version) throws Exception {
        assertOpens(version, "stopped");
    }

    /** The state is in the journals. */
    @ParameterizedTest
    @MethodSource("versions")
    void theDirectoriesOfKilledNodesOpen(String version) throws Exception {
        assertOpens(version, "killed");
    }

    private void assertOpens(String version, String how) throws Exception {
        unpack(version, how, version.equals(FIRST_RELEASE) ? folder.resolve("node1") : folder);
        ReleasedCluster cluster = clusterOf(version);
        cluster.start();
        try (ReleasedState state = cluster.connect()) {
            assertThat(state.describeOperations())
                    .containsAll(Files.readAllLines(RELEASES.resolve(version).resolve("operations.txt")));
            assertThat(state.mirrorReports()).isNotEmpty().allMatch(report -> report.copied() == 1);
        }
        // The command fails, because no mirror runs. It still prints the last report.
        raftlog.start("status", "mirror status" + cluster.login()).waitFor(2, TimeUnit.MINUTES);
        assertThat(raftlog.output("status")).content().containsPattern("copied .* 0 .* source/");
        assertContinues(cluster, expected(version), List.of("job-3"));
    }

    @ParameterizedTest
    @MethodSource("versions")
    void theBackupInAFolderRestores(String version) throws Exception {
        unpack(version, "backup", folder);
        assertRestores(version, "backup");
    }

    @LongRunning("repeats a restore with an S3 server")
    @ParameterizedTest
    @MethodSource("versionsWithBuckets")
    void theBackupInABucketRestores(String version) throws Exception {
        unpack(version, "backup-s3", folder);
        raftlog.startS3();
        assertRestores(version, BACKUP_BUCKET);
    }

    /**
     * Each topic gets the defaults as its own settings. A backup of 0.9.0 has the oldest unfinished record of a queue, but neither its
     * dead records nor the finished ones after it.
     */
    private void assertRestores(String version, String backup) throws Exception {
        ReleasedCluster cluster = clusterOf(version);
        // The mirrored topic of 0.9.0 has a record that is older than its retention, which applies once it is restored.
        cluster.set("retention.check.interval.ms", "" + Duration.ofHours(1).toMillis());
        cluster.start();
        raftlog.run("restore " + backup + " --apply" + cluster.login());
        boolean hasJobs = !version.equals(FIRST_RELEASE);
        String omitted = "(defaults|config \\w+ mirror" + (hasJobs ? "" : "|dead|unfinished") + ")\\b.*";
        assertContinues(
                cluster,
                expected(version).stream()
                        .filter(line -> !line.matches(omitted))
                        .toList(),
                hasJobs ? List.of("job-3") : List.of("job-3", "job-4", "job-5"));
    }

    @LongRunning("a further cluster for each release")
    @ParameterizedTest
    @MethodSource("versionsWithBuckets")
    void aTieredTopicIsRestoredFromItsBucketAlone(String version) throws Exception {
        unpack(version, "killed", folder.resolve("lost"));
        ReleasedCluster cluster = clusterOf(version);
        cluster.start();

        raftlog.run("restore --tiered lost/bucket -t history --apply" + cluster.login());

        List<String> found = new ArrayList<>();
        try (ReleasedState state = cluster.connect()) {
            state.describeRecords("history", found);
        }
        assertThat(records(found))
                .isNotEmpty()
                .containsExactlyInAnyOrderElementsOf(records(expected(version)).stream()
                        .filter(line -> line.startsWith("record history-0 "))
                        .toList());
    }

    private void assertContinues(ReleasedCluster cluster, List<String> expected, List<String> jobs) throws Exception {
        try (ReleasedState state = cluster.connect()) {
            List<String> found = state.describe();
            assertThat(found).containsAll(expected);
            assertThat(records(found)).isEqualTo(records(expected));

            assertThat(state.continueWork()).isEqualTo(jobs);
            await().atMost(Duration.ofMinutes(2))
                    .untilAsserted(() -> assertThat(records(state.describe()))
                            .containsAll(records(expected))
                            .filteredOn(line -> !expected.contains(line))
                            .hasSize(2)
                            .allMatch(line -> line.contains("later")));
        }
        for (String node : cluster.directories()) {
            NodeLogFiles.read(
                    folder.resolve(node).resolve("logs"),
                    record -> assertThat(record.level().equals("ERROR")
                                    || UNREADABLE.matcher(record.message()).find())
                            .as("%s has logged: %s", node, record.firstLine())
                            .isFalse());
        }
    }

    private static List<String> records(List<String> lines) {
        return lines.stream().filter(line -> line.startsWith("record ")).toList();
    }

    private static List<String> expected(String version) throws IOException {
        return Files.readAllLines(RELEASES.resolve(version).resolve("state.txt"));
    }

    private void write(Path release) throws Exception {
        ReleasedCluster cluster = clusterOf(Version.current());
        cluster.set("group.max.offsets", "" + ReleasedState.MAX_OFFSETS);
        cluster.start();
        raftlog.startS3();
        try (ReleasedState state = cluster.connect()) {
            state.create(folder.resolve("streams"));
            mirrorTwoTopics(cluster, state);
            Files.write(release.resolve("state.txt"), state.describe());
            raftlog.run("backup --to backup" + cluster.login());
            raftlog.run("backup --to " + BACKUP_BUCKET + cluster.login());
            state.pauseMoves();
            cluster.join();
            state.queueMove();
            Files.write(release.resolve("operations.txt"), state.describeOperations());
            state.openTransaction();
            cluster.kill();
        }
        List<String> data = Stream.concat(
                        cluster.directories().stream().map(node -> node + "/data"), Stream.of("bucket"))
                .toList();
        pack(List.of("backup"), release.resolve("backup.tar.gz"));
        pack(List.of("s3"), release.resolve("backup-s3.tar.gz"));
        pack(data, release.resolve("killed.tar.gz"));
        cluster.start();
        cluster.stop();
        pack(data, release.resolve("stopped.tar.gz"));
    }

    /** One of the topics is promoted and written to, and then adopted again. That cuts its tail off. */
    private void mirrorTwoTopics(ReleasedCluster cluster, ReleasedState state) throws Exception {
        Map<String, String> source = Installation.listeners();
        source.putAll(Map.of(
                "cluster.id",
                "source",
                "node.id",
                "1",
                "cluster.nodes",
                "1@" + source.get("raft.listen"),
                "default.replication.factor",
                "1"));
        raftlog.startNode("source", source);
        raftlog.run("cluster health --wait 120s -b " + source.get("listen"));
        String address = Objects.requireNonNull(source.get("kafka.listen"));
        ReleasedState.writeMirrorSource(address);
        mirrorUntilInSync("mirror", "--from " + address + cluster.login());
        raftlog.run("mirror promote --force --topic adopted --apply" + cluster.login());
        state.writeTailToCut();
        mirrorUntilInSync("adopt", "--adopt --from " + address + cluster.login());
        assertThat(raftlog.output("adopt")).content().contains("CUT FROM");
    }

    private void mirrorUntilInSync(String name, String arguments) throws Exception {
        Process mirror = raftlog.start(name, "mirror --apply " + arguments);
        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> assertThat(raftlog.output(name)).content().contains("in sync"));
        Installation.stop(mirror);
    }

    /** Leaves out the files that a node creates again at each start, and that have no state. */
    private void pack(List<String> names, Path archive) {
        List<String> command = new ArrayList<>(List.of("tar", "--exclude=ballast", "--exclude=native"));
        command.addAll(List.of("-czf", archive.toString(), "-C", folder.toString()));
        command.addAll(names);
        SystemTool.run(command);
    }

    private static void unpack(String version, String name, Path parent) throws IOException {
        SystemTool.run(
                "tar",
                "--no-same-owner",
                "-xzf",
                RELEASES.resolve(version).resolve(name + ".tar.gz").toString(),
                "-C",
                Files.createDirectories(parent).toString());
    }
}
