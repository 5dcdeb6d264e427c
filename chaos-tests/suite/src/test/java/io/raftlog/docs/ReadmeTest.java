package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the commands of the README and of the pages that continue it, and compares their output with what is shown. */
class ReadmeTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    @TempDir
    Path folder;

    @Test
    void theReadmeShowsTheTwoSetupCommands() throws IOException {
        String withoutBlocks = Repository.read("README.md").replaceAll("(?ms)^```.*?^```$", "");

        assertThat(withoutBlocks.lines())
                .filteredOn(line -> line.matches(" {4}\\S.*"))
                .containsExactly("    ./raftlog demo", "    mvn verify");
    }

    /** The tests of {@code chaos-tests/kafka} run the examples of that page. */
    @Test
    void thePythonExampleIsThatOfThePageOnKafka() throws IOException {
        assertThat(ReadmeBlocks.in("README.md", "python"))
                .isNotEmpty()
                .isEqualTo(ReadmeBlocks.in("docs/how-to/kafka-clients.md", "python"));
    }

    @Slow("runs commands on a local cluster")
    @Test
    void theCommandsPrintTheDocumentedOutput() throws Exception {
        follow("README.md");
    }

    @LongRunning("starts a JVM for each command")
    @ParameterizedTest
    @ValueSource(strings = {"docs/tutorial/tour.md", "docs/tutorial/secure-cluster.md"})
    void theTutorialsPrintTheDocumentedOutput(String page) throws Exception {
        follow(page);
    }

    private void follow(String page) throws Exception {
        Shell shell = new Shell(folder);
        int firstPort = TestPorts.nextCluster();
        // The README produces the lines of these modules' sources.
        for (String module : List.of("partition-manager", "raft-log", "tools")) {
            Files.createSymbolicLink(
                    Files.createDirectory(folder.resolve(module)).resolve("src"),
                    Repository.ROOT.resolve(module).resolve("src"));
        }
        try {
            for (ReadmeBlocks.Typed typed : ReadmeBlocks.shell(page)) {
                // Avoid the default ports, on which the developer may be running a local cluster.
                String line = typed.command().replace("local start", "local start --first-port " + firstPort);
                String first = Printed.shape(shell.run(line));
                String shown = Printed.shape(typed.printed());
                if (!first.equals(shown) && isReadOnly(line)) {
                    await().atMost(DEADLINE)
                            .untilAsserted(() ->
                                    assertThat(Printed.shape(shell.run(line))).isEqualTo(shown));
                } else {
                    assertThat(first).as("$ " + line).isEqualTo(shown);
                }
            }
        } finally {
            LocalCluster.open(folder.resolve(".raftlog/local")).ifPresent(LocalCluster::destroy);
        }
    }

    @Slow("runs the demo")
    @Test
    void theDemoPrintsTheDocumentedOutput() throws Exception {
        String printed = new Shell(folder).run("./raftlog demo --records 20000 2>errors");

        assertThat(Printed.demoShape(printed)).isEqualTo(Printed.demoShape(ReadmeBlocks.demo()));
    }

    /** Runs for a quarter of the default duration. The output still matches, because the list of faults is masked. */
    @LongRunning("repeats the faults of ScenarioTest")
    @Test
    void verifyPrintsTheDocumentedOutput() throws Exception {
        String printed = new Shell(folder).run("./raftlog verify --seed 3 --duration 15s");

        assertThat(Printed.verificationShape(printed))
                .as(printed)
                .isEqualTo(Printed.verificationShape(ReadmeBlocks.verification()))
                .contains("TIME FAULT\n");
    }

    /** Whether the command only reads, so that it may be repeated until the cluster has settled. */
    private static boolean isReadOnly(String line) {
        return line.contains(" describe ") || line.contains(" health");
    }
}
