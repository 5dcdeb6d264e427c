package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.FailStop;
import io.raftlog.tools.admin.output.ExitCode;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the parts of a server installation: the systemd unit, and the configuration that setup writes. */
class ServiceTest {
    @TempDir
    private Path folder;

    @Test
    void theUnitRestartsANodeOnlyIfThatCanHelp() throws IOException {
        assertThat(unit().getProperty("Restart")).isEqualTo("on-failure");
        assertThat(Stream.of(unit().getProperty("RestartPreventExitStatus", "").split(" "))
                        .map(Integer::valueOf))
                .contains(ExitCode.DO_NOT_RESTART.number(), ExitCode.USAGE.number())
                .doesNotContain(FailStop.EXIT_STATUS, ExitCode.FAILED.number(), ExitCode.UNAVAILABLE.number());
    }

    @Test
    void thePackageInstallsAndMaintainsEveryUnit() throws IOException {
        Path release = Path.of("../release");
        List<String> units;
        try (Stream<Path> files = Files.list(release.resolve("src/systemd"))) {
            units = files.map(file -> file.getFileName().toString().replace(".service", ""))
                    .toList();
        }

        assertThat(units).contains("raftlog", "raftlog-mirror").allSatisfy(unit -> {
            // A timer has no process, which an upgrade could outdate or which could fail.
            boolean isTimer = unit.endsWith(".timer");
            assertThat(release.resolve("pom.xml"))
                    .content()
                    .contains("/lib/systemd/system/" + unit + (isTimer ? "" : ".service"));
            assertThat(isTimer ? List.of("prerm") : List.of("postinst", "prerm", "postrm"))
                    .allSatisfy(script -> assertThat(release.resolve("src/deb").resolve(script))
                            .content()
                            .containsPattern("(for unit in|reset-failed)[a-z. -]* " + unit + "[ ;]"));
        });
    }

    @Test
    void onlyAFullOrFailingDiskIsWorthARestart() {
        assertThat(List.of(
                        ErrorCode.CONFIG_BROKEN,
                        ErrorCode.WRONG_DATA_DIRECTORY,
                        ErrorCode.NODE_REMOVED,
                        ErrorCode.ADDRESS_IN_USE,
                        ErrorCode.STOPPED_REPEATEDLY,
                        ErrorCode.ENTRY_INAPPLICABLE,
                        ErrorCode.VERSION_TOO_OLD,
                        ErrorCode.REPLICA_QUARANTINED,
                        ErrorCode.TOO_MANY_OPEN_FILES,
                        ErrorCode.STORAGE_FULL,
                        ErrorCode.STORAGE_FAILED))
                .filteredOn(code -> new NodeStartException(code, "refused", "").isTransient(Duration.ZERO))
                .containsExactly(ErrorCode.STORAGE_FULL, ErrorCode.STORAGE_FAILED);
        assertThat(new NodeStartException(ErrorCode.STORAGE_FAILED, "refused", "", new AccessDeniedException("/data"))
                        .isTransient(Duration.ZERO))
                .isFalse();
    }

    @Test
    void theUnitKeepsDataAndLogsPrivate() throws IOException {
        assertThat(unit())
                .containsEntry("UMask", "0077")
                .containsEntry("StateDirectoryMode", "0700")
                .containsEntry("LogsDirectoryMode", "0700");
    }

    @Test
    void setupOpensAllFourPorts() throws NodeStartException {
        NodeConfig node = setup("rl.invalid", "rl.invalid");

        assertThat(listeners(node)).containsExactly("0.0.0.0:9401", "0.0.0.0:9092", "0.0.0.0:9480", "0.0.0.0:9501");
        assertThat(node.kafka().orElseThrow().listeners().get(0).advertised().map(String::valueOf))
                .contains("rl.invalid:9092");
    }

    @Test
    void setupWritesTheRack() throws NodeStartException {
        assertThat(setup("rl.invalid", "rl.invalid", "--rack", "east").rack()).isEqualTo("east");
    }

    @Test
    void aNodeAfterTheFifthJoinsTheFirstFive() throws NodeStartException {
        NodeConfig node = setup("127.0.0.1,127.0.0.2,127.0.0.3,127.0.0.4,127.0.0.5,127.0.0.6,127.0.0.7", "127.0.0.7");

        assertThat(node.nodeId()).isEqualTo(7);
        assertThat(node.foundingNodes()).hasSize(5);
        assertThat(node.addresses().raftAdvertised()).hasToString("127.0.0.7:9501");
    }

    @Test
    void nodesOnOneMachineGetDifferentPorts() throws NodeStartException {
        List<String> hosts = List.of("127.0.0.1:9501", "127.0.0.1:9502", "127.0.0.1:9503");
        List<String> listeners = new ArrayList<>();
        for (String host : hosts) {
            listeners.addAll(listeners(setup(String.join(",", hosts), host)));
        }

        assertThat(listeners).hasSize(12).doesNotHaveDuplicates();
    }

    @Test
    void setupNeedsKeysOrSecurityOffAndKeepsThemPrivate() throws Exception {
        TestStdio run = TestStdio.create(folder, Map.of(), "");
        Path configuration = run.stdio().serviceConfiguration();
        String setup = "setup --cluster prod --nodes rl.invalid --host rl.invalid";

        assertThat(run.run(setup.split(" "))).isEqualTo(ExitCode.USAGE.number());
        assertThat(run.stderr()).contains("--security-file", "--security-off");
        assertThat(configuration).doesNotExist();

        assertThat(run.run("security", "init", "keys.pem")).isZero();
        assertThat(run.run((setup + " --security-file keys.pem").split(" ")))
                .as(run.stderr())
                .isZero();
        Path copy = NodeConfig.load(configuration, Map.of(), Map.of())
                .tls()
                .files()
                .orElseThrow()
                .authority()
                .orElseThrow();
        assertThat(copy).hasParent(configuration.getParent()).hasSameTextualContentAs(folder.resolve("keys.pem"));
        assertThat(Files.getPosixFilePermissions(copy)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    private NodeConfig setup(String nodes, String host, String... options) throws NodeStartException {
        TestStdio run = TestStdio.create(folder.resolve(host), Map.of(), "");
        Stream<String> command =
                Stream.of("setup", "--cluster", "prod", "--nodes", nodes, "--host", host, "--security-off");
        assertThat(run.run(Stream.concat(command, Stream.of(options)).toArray(String[]::new)))
                .as(run.stderr())
                .isZero();
        return NodeConfig.load(run.stdio().serviceConfiguration(), Map.of(), Map.of());
    }

    private static List<String> listeners(NodeConfig node) {
        return Stream.of(
                        node.addresses().listen(),
                        node.kafka().orElseThrow().listeners().get(0).listen(),
                        node.http().orElseThrow(),
                        node.addresses().raftListen())
                .map(String::valueOf)
                .toList();
    }

    private static Properties unit() throws IOException {
        Properties unit = new Properties();
        try (Reader text = Files.newBufferedReader(Path.of("../release/src/systemd/raftlog.service"))) {
            unit.load(text);
        }
        return unit;
    }
}
