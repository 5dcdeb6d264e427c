package io.raftlog.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.docs.Shell;
import io.raftlog.fault.system.SystemTool;
import io.raftlog.replay.RecordedLog;
import io.raftlog.tier.Slow;
import io.raftlog.tools.Version;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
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
 *
 * <p>All replicas are on one node, because a node would copy what it cannot read from the others.
 */
@Slow("node processes")
class ReleasedDataTest {
    private static final Path RELEASES = Path.of("src/test/released").toAbsolutePath();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private final Map<String, String> settings = Installation.listeners();
    private Installation raftlog;

    @BeforeAll
    static void writeThisVersionIfAsked(@TempDir Path folder) throws Exception {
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
    void install() throws IOException {
        raftlog = new Installation(Shell.built(), folder);
        // The keys are new in each run, because those of a release would expire.
        settings.put("security.file", raftlog.createKeys().toString());
        settings.put(
                "security.admin.password.file",
                Files.writeString(folder.resolve("password"), ReleasedState.ADMIN_PASSWORD)
                        .toString());
        // A data directory keeps its founders, even if the node's address changes.
        settings.putAll(Map.of(
                "cluster.id",
                "released",
                "node.id",
                "1",
                "cluster.nodes",
                "1@127.0.0.1:9501",
                "default.replication.factor",
                "1"));
    }

    @AfterEach
    void stop() {
        raftlog.close();
    }

    static List<String> versions() throws IOException {
        try (Stream<Path> releases = Files.list(RELEASES)) {
            return releases.map(release -> release.getFileName().toString())
                    .sorted()
                    .toList();
        }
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
    @ParameterizedTest
    @MethodSource("versions")
    void theDirectoryOfAStoppedNodeOpens(String version) throws Exception {
        assertOpens(version, "stopped");
    }

    /** The state is in the journals. */
    @ParameterizedTest
    @MethodSource("versions")
    void theDirectoryOfAKilledNodeOpens(String version) throws Exception {
        assertOpens(version, "killed");
    }

    private void assertOpens(String version, String how) throws Exception {
        unpack(version, how, Files.createDirectory(folder.resolve("node")));
        startNode();
        try (var state = new ReleasedState(settings, folder.resolve("ca.pem"))) {
            assertThat(state.describeOperations())
                    .containsAll(Files.readAllLines(RELEASES.resolve(version).resolve("operations.txt")));
        }
        // The command fails, because no mirror runs. It still prints the last report.
        raftlog.start("status", "mirror status" + bootstrap()).waitFor(2, TimeUnit.MINUTES);
        assertThat(raftlog.output("status")).content().containsPattern("copied .* 0 .* source/");
        assertContinues(expected(version), List.of("job-3"));
    }

    /** A backup has the oldest unfinished record of a queue, but neither its dead records nor the finished ones after it. Each topic gets the defaults as its own settings. */
    @ParameterizedTest
    @MethodSource("versions")
    void theBackupRestores(String version) throws Exception {
        unpack(version, "backup", folder);
        startNode();
        raftlog.run("restore backup --apply" + bootstrap());
        assertContinues(
                expected(version).stream()
                        .filter(line -> !line.matches("(dead|unfinished|defaults|config copied mirror.source)\\b.*"))
                        .toList(),
                List.of("job-3", "job-4", "job-5"));
    }

    private void assertContinues(List<String> expected, List<String> jobs) throws Exception {
        try (var state = new ReleasedState(settings, folder.resolve("ca.pem"))) {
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
        assertThat(Files.readString(folder.resolve("node/logs/node.log"))).doesNotContain(" ERROR ");
    }

    private static List<String> records(List<String> lines) {
        return lines.stream().filter(line -> line.startsWith("record ")).toList();
    }

    private static List<String> expected(String version) throws IOException {
        return Files.readAllLines(RELEASES.resolve(version).resolve("state.txt"));
    }

    private void write(Path release) throws Exception {
        settings.put("group.max.offsets", "" + ReleasedState.MAX_OFFSETS);
        Process node = startNode();
        try (var state = new ReleasedState(settings, folder.resolve("ca.pem"))) {
            state.create(folder.resolve("streams"));
            mirrorATopic();
            Files.write(release.resolve("state.txt"), state.describe());
            raftlog.run("backup --to backup" + bootstrap());
            Map<String, String> second = new HashMap<>(settings);
            second.putAll(Installation.listeners());
            second.putAll(Map.of("node.id", "2", "cluster.nodes", "1@" + settings.get("raft.listen")));
            raftlog.startNode("second", second);
            state.queueMove();
            Files.write(release.resolve("operations.txt"), state.describeOperations());
            state.openTransaction();
            node.destroyForcibly().waitFor();
        }
        pack(folder, "backup", release.resolve("backup.tar.gz"));
        pack(folder.resolve("node"), "data", release.resolve("killed.tar.gz"));
        Installation.stop(startNode());
        pack(folder.resolve("node"), "data", release.resolve("stopped.tar.gz"));
    }

    private void mirrorATopic() throws Exception {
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
        Process mirror = raftlog.start("mirror", "mirror --apply --from " + address + bootstrap());
        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(
                        () -> assertThat(raftlog.output("mirror")).content().contains("in sync"));
        Installation.stop(mirror);
    }

    private Process startNode() throws Exception {
        Process node = raftlog.startNode("node", settings);
        // The command cluster health would report the founder's address, which is unreachable.
        URL ready = URI.create("http://" + settings.get("http.listen") + "/health/ready")
                .toURL();
        await().atMost(Duration.ofMinutes(2))
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> ready.openStream().close());
        return node;
    }

    private String bootstrap() {
        return " --security-file cluster.pem -b " + settings.get("listen");
    }

    /** Leaves out the files that a node creates again at each start, and that have no state. */
    private static void pack(Path parent, String name, Path archive) {
        SystemTool.run(
                "tar",
                "--exclude=ballast",
                "--exclude=native",
                "-czf",
                archive.toString(),
                "-C",
                parent.toString(),
                name);
    }

    private static void unpack(String version, String name, Path parent) {
        SystemTool.run(
                "tar",
                "--no-same-owner",
                "-xzf",
                RELEASES.resolve(version).resolve(name + ".tar.gz").toString(),
                "-C",
                parent.toString());
    }
}
