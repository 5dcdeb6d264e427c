package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.docs.OperationsClients.Loss;
import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of {@code docs/how-to/lost-majority.md} from the archive under a real systemd.
 * {@link OperationsClients} keep running on a separate machine, and must continue after the recovery.
 */
@LongRunning("three nodes on network hosts, of which two are lost")
class LostMajorityProcedureTest {
    static final String PAGE = "docs/how-to/lost-majority.md";

    private static final Pattern SETUP = Pattern.compile("(?ms)^```sh\n# on [^\n]*\n(.*?)^```$");

    /** Matches a block in a numbered list. Group 1 is its machine, and group 2 its commands. */
    private static final Pattern STEP = Pattern.compile("(?m)^ {7}# on (rl\\d)\n((?: {7}.+\n)+)");

    private static final Pattern PLAN_ID = Pattern.compile("--plan \\w+");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @Test
    void theDocumentedCommandsLeadBackToThreeReplicas() throws Exception {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        String page = Repository.read("docs/how-to/setup.md") + Repository.read(PAGE);
        List<String> setup =
                SETUP.matcher(page).results().map(block -> block.group(1)).toList();
        String installAndStart = setup.get(0) + setup.get(1);
        List<MatchResult> steps = STEP.matcher(page).results().toList();
        assertThat(steps).hasSize(4);
        assertThat(Repository.read(PAGE)).as("steps that no test runs").doesNotContain("```sh", "<!--");

        try (NetworkHosts network = NetworkHosts.on(folder, 4)) {
            var hosts = new ArchiveHosts(network, ReleaseFiles.get().archive(), folder);
            for (String machine : List.of("rl1", "rl2", "rl3")) {
                hosts.run(machine, installAndStart);
            }
            hosts.run("rl1", setup.get(2) + """
                    raftlog topic create single --partitions 3 --replicas 1
                    seq 30 | sed 's/.*/& &/' | raftlog produce single -f '%k %v\\n'
                    raftlog consume single --group billing --from start -n 30
                    raftlog topic create large --partitions 3 --replicas 1
                    head -c 13M /dev/urandom | base64 -w 100000 >lines
                    for partition in 0 1 2; do raftlog produce large -p $partition --input lines -o json; done
                    raftlog backup --to backups
                    """);
            hosts.run("rl1", OperationsClients.ALLOW);
            var clients = OperationsClients.start(network, "rl4", Loss.POSSIBLE, folder);
            clients.check("the start");
            hosts.run("rl3", "systemctl stop raftlog");
            hosts.replace("rl2");
            // Kill the survivor without a clean shutdown, so that most of its metadata is only in its Raft log.
            hosts.run("rl1", "systemctl kill --signal KILL raftlog; systemctl restart raftlog");

            String plan = run(hosts, steps.get(0));
            assertThat(plan)
                    .contains("nodes lost: 2,3")
                    .containsPattern("orders/0 +1 ")
                    .containsPattern("single/\\d .* no intact replica is left");
            String planId =
                    PLAN_ID.matcher(plan).results().findFirst().orElseThrow().group();
            String apply =
                    PLAN_ID.matcher(steps.get(1).group(2)).replaceFirst(planId).strip();
            // The only survivor, which is the coordinator too, is killed as soon as it has accepted the plan.
            assertThat(hosts.run(steps.get(1).group(1), apply + """
                             >applied 2>&1 & command=$!
                            until grep -qs recovering applied || ! kill -0 $command; do sleep 0.05; done
                            systemctl kill --signal KILL raftlog; systemctl restart raftlog
                            wait $command || true
                            cat applied
                            """))
                    .containsPattern("group billing had .* it continues at 0")
                    .contains("recovered: ");
            hosts.run("rl1", "echo again | raftlog produce orders");
            clients.check("the recovery");
            aBackupHasTheRecoveredHistory(hosts);

            hosts.run("rl2", installAndStart);
            hosts.run("rl3", "systemctl start raftlog");
            assertThat(hosts.awaitFailure("rl3")).isEqualTo("78");
            assertThat(hosts.run("rl3", "journalctl --unit raftlog")).contains("RL-4041");
            run(hosts, steps.get(2));
            run(hosts, steps.get(3));

            hosts.replace("rl1");
            assertThat(hosts.run("rl2", "raftlog consume orders -e").lines()).contains("hello", "again");
            clients.check("the loss of the survivor");
        }
    }

    /**
     * The backup from before the loss has a file for each partition. Only the survivor's partition still has those
     * records, so a new backup may reuse only that file.
     */
    private static void aBackupHasTheRecoveredHistory(ArchiveHosts hosts) throws IOException {
        hosts.run("rl1", """
                for partition in 0 1 2; do echo new | raftlog produce large -p $partition; done
                raftlog backup --to backups
                raftlog restore backups --topic large --rename large=copy --apply
                for topic in large copy; do raftlog consume $topic -e -f '%p %o %v\\n' | sort >$topic; done
                cmp large copy
                """);

        assertThat(hosts.run("rl1", "grep -c ' new$' copy")).isEqualToIgnoringWhitespace("3");
        assertThat(hosts.run("rl1", "find backups -name '*.log' -links 2").lines())
                .as("the names of the one file that both backups share")
                .hasSize(2);
    }

    private static String run(ArchiveHosts hosts, MatchResult step) throws IOException {
        return hosts.run(step.group(1), step.group(2));
    }
}
