package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the output and exit codes of commands that need no cluster. */
@Slow("runs dozens of commands")
class MainTest {
    private final TestStdio run = TestStdio.create();

    @Test
    void aCodeIsExplained() {
        assertThat(run.run("explain", "RL-1004")).isZero();

        assertThat(run.stdout()).startsWith("RL-1004 UNKNOWN_TOPIC\n  There is no such topic.");
        assertThat(run.stderr()).isEmpty();
    }

    @Test
    void aCodeAsJsonHasAStableShape() {
        assertThat(run.run("explain", "5001", "-o", "jsonl")).isZero();

        assertThat(run.stdout())
                .isEqualTo("{\"code\":\"RL-5001\",\"name\":\"TIMED_OUT\",\"meaning\":\"The request timed out; it"
                        + " may have taken effect.\",\"retriable\":true,\"outcome\":\"unknown\"}\n");
    }

    @Test
    void aNoticeCodeIsExplainedAsANotice() {
        assertThat(run.run("explain", "RL-4013")).isZero();

        assertThat(run.stdout()).contains("No request fails with it").doesNotContain("will fail again");
    }

    @Test
    void notFoundExitsWithThreeAndNoOutput() {
        assertThat(run.run("explain", "RL-9999")).isEqualTo(3);

        assertThat(run.stdout()).isEmpty();
        assertThat(run.stderr()).startsWith("RL-5007 there is no error code RL-9999\n  list them:  raftlog explain");
    }

    @Test
    void aMistypedConfigurationKeyGetsASuggestion() {
        assertThat(run.run("config", "explain", "nodeid")).isEqualTo(3);

        assertThat(run.stderr()).contains("did you mean: node.id");
    }

    @Test
    void aMistypedCommandIsAUsageError() {
        assertThat(run.run("topic", "lst")).isEqualTo(2);

        assertThat(run.stderr()).contains("did you mean: list").contains("see: raftlog topic --help");
    }

    @Test
    void aCommandGroupAloneListsItsSubcommands() {
        assertThat(run.run("topic")).isEqualTo(2);

        assertThat(run.stderr()).contains("Usage: raftlog topic").contains("describe");
    }

    @Test
    void theVersionIsAnOptionToo() {
        assertThat(run.run("--version")).isZero();
        assertThat(run.stdout()).startsWith("raftlog ");
    }

    @Test
    void globalOptionsWorkBeforeAndAfterTheCommand() {
        assertThat(run.run("-o", "json", "version")).isZero();
        assertThat(run.run("version", "-o", "json")).isZero();

        String[] documents = run.stdout().split("(?<=\\})\n");
        assertThat(documents).hasSize(2);
        assertThat(documents[0]).isEqualTo(documents[1]);
    }

    @Test
    void aBadValueNamesTheRule() {
        assertThat(run.run("consume", "t", "--from", "middle")).isEqualTo(2);

        assertThat(run.stderr()).contains("\"middle\" is not a position: start, end");
    }

    @Test
    void anUnreachableClusterExitsWithFourAndAJsonError() {
        int exit = run.run("topic", "list", "-b", "127.0.0.1:1", "--timeout", "500ms", "-o", "json");

        assertThat(exit).isEqualTo(4);
        assertThat(run.stdout()).isEmpty();
        assertThat(run.stderr()).startsWith("{\"error\":{\"code\":\"RL-5003\"").contains("127.0.0.1:1");
    }

    @Test
    void aMissingLocalClusterIsNotFound(@TempDir Path folder) {
        TestStdio here = TestStdio.create(folder, Map.of(), "");

        assertThat(here.run("local", "status")).isEqualTo(3);

        assertThat(here.stderr())
                .isEqualTo("RL-5007 there is no local cluster in .raftlog/local\n  create one:  raftlog local start\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic delete orders --yes", "topic list", "produce orders", "bench produce"})
    void aStoppedLocalClusterIsReportedAsUnavailable(String command, @TempDir Path folder) {
        String clusterId = LocalCluster.create(
                        folder.resolve("c"), LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()))
                .clusterId();
        TestStdio here = TestStdio.create(folder, Map.of("RAFTLOG_DATA", "c"), "");

        assertThat(here.run(command.split(" "))).isEqualTo(4);

        assertThat(here.stderr())
                .startsWith("RL-5003 the cluster " + clusterId + " in " + folder.resolve("c") + " is not running\n")
                .contains("raftlog local start");
    }

    @Test
    void thereIsNoDefaultBootstrapAddress(@TempDir Path folder) {
        TestStdio here = TestStdio.create(folder, Map.of(), "");

        assertThat(here.run("topic", "delete", "orders", "--yes")).isEqualTo(2);

        assertThat(here.stderr()).startsWith("raftlog: no cluster is named").contains("-b HOST:PORT");
    }

    @Test
    void undecodableArgumentsPathsAndVariablesAreRefused() {
        String lost = "m\uFFFD\uFFFDller";
        TestStdio elsewhere = TestStdio.create(Path.of("/", lost), Map.of(), "");
        TestStdio configured = TestStdio.create(Path.of("/"), Map.of("RAFTLOG_DATA", lost), "");

        assertThat(run.run("produce", "t", "-k", lost)).isEqualTo(2);
        assertThat(elsewhere.run("version")).isEqualTo(2);
        assertThat(configured.run("version")).isEqualTo(2);

        assertThat(run.stderr()).contains("invalid in this locale's encoding").contains("LC_ALL=C.UTF-8");
    }

    @Test
    void anUndecodableLoginOfTheRegistryIsNotPrinted() {
        TestStdio configured =
                TestStdio.create(Path.of("/"), Map.of("RAFTLOG_SCHEMA_REGISTRY_USER_INFO", "ann:secret\uFFFD"), "");

        assertThat(configured.run("version")).isEqualTo(2);
        assertThat(configured.stderr()).doesNotContain("secret");
    }

    @Test
    void destroyingNeedsToBeConfirmed(@TempDir Path folder) {
        LocalCluster.create(folder.resolve("c"), LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()));
        TestStdio here = TestStdio.create(folder, Map.of("RAFTLOG_DATA", "c"), "");

        assertThat(here.run("local", "destroy")).isEqualTo(2);
        assertThat(here.stderr()).contains("add --yes");
        assertThat(LocalCluster.open(folder.resolve("c"))).isPresent();

        assertThat(here.run("local", "destroy", "--dry-run")).isZero();
        assertThat(LocalCluster.open(folder.resolve("c"))).isPresent();

        assertThat(here.run("local", "destroy", "--yes")).isZero();
        assertThat(LocalCluster.open(folder.resolve("c"))).isEmpty();
    }

    @Test
    void aBrokenNodeConfigurationIsRefusedByItsKey() {
        // Without this property, the command would redirect this JVM's logs to files in the working directory.
        System.setProperty("logback.configurationFile", "logback.xml");
        try {
            assertThat(run.run("server", "start", "--set", "nodeid=1")).isEqualTo(ExitCode.DO_NOT_RESTART.number());
        } finally {
            System.clearProperty("logback.configurationFile");
        }

        assertThat(run.stderr()).startsWith("RL-4002 ").contains("nodeid").contains("node.id");
    }

    @Test
    void aBrokenPipeEndsTheCommandQuietly() {
        assertThat(Main.run(run.writingTo("Broken pipe"), "config", "list")).isZero();
        assertThat(Main.run(run.writingTo("Broken pipe"), "completion", "bash")).isZero();
        assertThat(Main.run(run.writingTo("Broken pipe"), "--help")).isZero();

        assertThat(run.stderr()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"config list", "config list -o json", "completion bash", "explain RL-1004", "--help"})
    void anOutputErrorFailsTheCommand(String command) {
        assertThat(Main.run(run.writingTo("No space left on device"), command.split(" ")))
                .isEqualTo(1);

        assertThat(run.stderr())
                .contains("cannot write standard output: No space left on device")
                .hasLineCount(1);
    }

    @Test
    void anUnusableDataDirectoryGetsAHint(@TempDir Path folder) throws IOException {
        Path file = Files.createFile(folder.resolve("file"));

        assertThat(run.run("local", "start", "--data", file.resolve("x").toString()))
                .isEqualTo(1);

        assertThat(run.stderr())
                .startsWith("raftlog: cannot read " + file.resolve("x"))
                .contains("--data DIR")
                .doesNotContain("unexpected");
    }

    @ParameterizedTest
    @ValueSource(strings = {"produce", "e2e"})
    void aHistogramThatCannotBeWrittenIsRefusedBeforeAnythingIsMeasured(String measurement) {
        assertThat(run.run("bench", measurement, "--hgrm", "/nodir/f", "-b", "127.0.0.1:1"))
                .isEqualTo(2);

        assertThat(run.stderr()).contains("cannot write /nodir/f").doesNotContain("unexpected");
    }

    @Test
    void aMissingInputFileIsNotFound() {
        assertThat(run.run("produce", "orders", "--input", "nofile", "-b", "127.0.0.1:1"))
                .isEqualTo(3);

        assertThat(run.stderr())
                .startsWith("RL-5007 there is no file ")
                .contains("nofile")
                .doesNotContain("unexpected");
    }

    @Test
    void theCompletionScriptKnowsTheCommands() {
        assertThat(run.run("completion", "bash")).isZero();

        assertThat(run.stdout()).contains("local").contains("describe").contains("--key-field");
    }
}
