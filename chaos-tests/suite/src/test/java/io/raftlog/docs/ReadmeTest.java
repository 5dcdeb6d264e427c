package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.tier.Slow;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the README's examples and compares their output with what the README shows. */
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

    /** Checks that the README matches the example sources. OrdersTest is run by its own module. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "chaos-tests/suite/src/test/java/io/raftlog/docs/ReadmeExample.java",
                "chaos-tests/suite/src/test/java/io/raftlog/docs/KafkaReadmeExample.java",
                "client-sdk/junit/src/test/java/io/raftlog/junit/OrdersTest.java"
            })
    void theJavaExamplesMatchTheirSources(String file) throws IOException {
        String imports = Repository.read(file)
                .lines()
                .filter(line -> line.startsWith("import "))
                .collect(Collectors.joining("\n"));

        assertThat(ReadmeBlocks.java()).containsAnyOf(markedRegion(file), imports + "\n\n" + markedRegion(file));
    }

    /** This test does not run the example; {@code .ci/outside/run} does. */
    @Test
    void theSpringExampleMatchesItsSource() throws IOException {
        assertThat(Repository.read("docs/installing.md"))
                .contains(markedRegion(".ci/outside/src/test/java/example/KitchenTest.java"));
    }

    private static String markedRegion(String file) throws IOException {
        Matcher region =
                Pattern.compile("(?s)// README begins\n(.*?) *// README ends").matcher(Repository.read(file));
        assertThat(region.find()).isTrue();
        return region.group(1).stripTrailing().stripIndent() + "\n";
    }

    @Test
    void theJavaExamplesRun() throws Exception {
        LocalCluster cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(22_401));
        try {
            cluster.start();

            assertThat(ReadmeExample.payments(cluster.bootstrapServers())).containsExactly("ann paid 12.50");
            assertThat(KafkaReadmeExample.kafkaClient(cluster.kafkaServers())).isEqualTo("ann saw /home");
        } finally {
            cluster.destroy();
        }
    }

    @Slow("runs commands on a local cluster")
    @ParameterizedTest
    @ValueSource(strings = {"README.md", "docs/security.md"})
    void theCommandsPrintTheDocumentedOutput(String page) throws Exception {
        Shell shell = new Shell(folder);
        try {
            for (ReadmeBlocks.Typed typed : ReadmeBlocks.shell(page)) {
                // Avoid the default ports, on which the developer may be running a local cluster.
                String line = typed.command().replace("local start", "local start --first-port 22501");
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
    @Slow("runs verify")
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
