package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.tier.LongRunning;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/operations.md} on simulated machines. */
@LongRunning("four nodes on network hosts, which are replaced and removed")
class OperationsTest {
    /**
     * Matches a step in docs/operations.md: either a code block with the machines to run it on, or an HTML comment that
     * describes an event, such as the replacement of a machine.
     */
    private static final Pattern STEP =
            Pattern.compile("(?ms)^```sh\n# on ([^\n]*)\n(.*?)^```$|^<!-- (rl\\d) (.*?) -->$");

    private static final Pattern FILE = Pattern.compile("(?ms)^```text\n(cluster.id=.*?)^```$");

    @TempDir
    private Path folder;

    @Test
    void theDocumentedCommandsWork() throws Exception {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        String page = Repository.read("docs/operations.md");
        List<MatchResult> steps = STEP.matcher(page).results().toList();
        assertThat(steps).as("blocks and comments").hasSize(page.split("(?m)^```sh$|^<!--", -1).length - 1);
        try (NetworkHosts hosts = NetworkHosts.on(folder, 4)) {
            for (MatchResult step : steps) {
                if (step.group(1) == null) {
                    applyEvent(hosts, step.group(3), step.group(4), steps);
                } else {
                    for (String machine : step.group(1).split(", ")) {
                        hosts.run(machine, step.group(2));
                    }
                }
            }
            assertThat(hosts.run("rl1", "cat /etc/raftlog/node.properties"))
                    .isEqualTo(FILE.matcher(page)
                            .results()
                            .findFirst()
                            .orElseThrow()
                            .group(1));
            assertThat(hosts.run("rl1", "raftlog consume orders -e -b rl1:9401"))
                    .isEqualTo(hosts.run("rl1", "raftlog consume orders -e -b rl4:9401"))
                    .containsOnlyOnce("hello");
        }
    }

    private static void applyEvent(NetworkHosts hosts, String machine, String what, List<MatchResult> steps)
            throws Exception {
        switch (what) {
            case "moves" -> hosts.move(machine);
            case "is replaced" -> {
                hosts.replace(machine);
                hosts.run(machine, steps.get(0).group(2));
                hosts.run(machine, steps.get(1).group(2));
            }
            case "gets raftlog" -> hosts.run(machine, steps.get(0).group(2));
            case "is a new cluster" -> {
                hosts.replace(machine);
                hosts.run(machine, steps.get(0).group(2));
                hosts.run(machine, steps.get(1).group(2).replace("rl1,rl2,rl3", machine));
                hosts.run(machine, "raftlog cluster health --wait 60s -b " + machine + ":9401");
            }
            default -> throw new AssertionError(machine + " " + what);
        }
    }
}
