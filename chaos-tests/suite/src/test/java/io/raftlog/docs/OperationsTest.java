package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.docs.OperationsClients.Loss;
import io.raftlog.format.Format;
import io.raftlog.release.PreviousRelease;
import io.raftlog.tier.LongRunning;
import io.raftlog.tools.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of {@code docs/how-to} from the archive under a real systemd, while {@link OperationsClients} write and read
 * on a separate machine.
 */
@LongRunning("four nodes on network hosts, which are replaced, removed and upgraded")
class OperationsTest {
    /** Each page continues with the cluster that the previous one has left. */
    static final List<String> PAGES = List.of(
            "docs/how-to/setup.md",
            "docs/how-to/machines.md",
            "docs/how-to/backup.md",
            "docs/how-to/troubleshooting.md");

    /** This page needs a cluster of the previous release. */
    static final String UPGRADE_PAGE = "docs/how-to/upgrade.md";

    /**
     * Matches a step in docs/how-to: either a code block with the machines to run it on, or an HTML comment that
     * describes an event, such as the replacement of a machine.
     */
    private static final Pattern STEP =
            Pattern.compile("(?ms)^```sh\n# on ([^\n]*)\n(.*?)^```$|^<!-- (rl\\d(?:, rl\\d)*) (.*?) -->$");

    private static final Pattern FILE = Pattern.compile("(?ms)^```text\n(cluster.id=.*?)^```$");

    /** The steps that install and start the cluster, and wait until it is healthy. */
    private static final int STEPS_BEFORE_CLIENTS = 3;

    private static final List<String> FOUNDERS = List.of("rl1", "rl2", "rl3");
    private static final String FIRST_SEGMENT = "0".repeat(20) + ".log";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private NetworkHosts network;

    @SuppressWarnings("NullAway.Init") // Each test installs its own archive.
    private ArchiveHosts hosts;

    @BeforeEach
    void start() throws IOException {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        network = NetworkHosts.on(folder, 5);
    }

    @AfterEach
    void stop() {
        if (network != null) {
            network.close();
        }
    }

    @Test
    void theDocumentedCommandsWork() throws Exception {
        String page = Repository.readAll(PAGES);
        hosts = new ArchiveHosts(network, ReleaseFiles.get().archive(), folder);
        runWithClients(steps(page));

        assertThat(hosts.run(
                        "rl1",
                        "find /var/lib/raftlog /var/log/raftlog /var/backups/raftlog /etc/raftlog/*.pem raftlog-bundle-*.zip"
                                + " -ignore_readdir_race -perm /077"))
                .as("files that other users can access")
                .isEmpty();
        assertThat(hosts.run("rl1", "cat /var/log/raftlog/node.log")).contains("orders/1");
        assertThat(hosts.run("rl1", "cat /etc/raftlog/node.properties"))
                .isEqualTo(
                        FILE.matcher(page).results().findFirst().orElseThrow().group(1));
        assertThat(hosts.run("rl1", "raftlog consume orders -e"))
                .isEqualTo(hosts.run("rl1", "raftlog consume orders -e -b rl4:9401 --security-file cluster.pem"))
                .containsOnlyOnce("hello");
    }

    /**
     * Each node is upgraded, one is rolled back and upgraded again, the level rises, and then the topics move to a bucket. Beside the usual
     * clients runs an application with transactions and long jobs, whose SDK is that of the previous release.
     */
    @Test
    void thePreviousReleaseIsUpgradedUnderLoadAsDocumented() throws Exception {
        List<MatchResult> steps =
                new ArrayList<>(steps(Repository.readAll(PAGES)).subList(0, STEPS_BEFORE_CLIENTS));
        steps.addAll(steps(Repository.read(UPGRADE_PAGE)));
        PreviousRelease previous = PreviousRelease.get();
        hosts = new ArchiveHosts(network, ArchiveHosts.archiveOf(previous, folder), folder);
        OperationsClients.Running clients = startWithClients(steps);
        var load = new UpgradeLoad(network, hosts, folder);
        load.startWithSdkOf(previous);

        for (MatchResult step : steps.subList(STEPS_BEFORE_CLIENTS, steps.size())) {
            assertThat(load.withLongJobs(() -> run(step, steps))).doesNotHaveDuplicates();
            clients.check(step.group());
        }
        load.startWithThisSdk();
        assertThat(load.withLongJobs(this::giveTheNodesABucket)).doesNotHaveDuplicates();
        for (String topic : List.of("orders", "invoices", "receipts", "load")) {
            hosts.run(
                    "rl1",
                    "raftlog topic alter " + topic
                            + " -c remote.storage.enable=true -c local.retention.ms=0 -c segment.ms=5000");
        }
        for (String machine : FOUNDERS) {
            NetworkHosts.await(
                    "the deletion of the first segments on " + machine,
                    () -> hosts.run(
                                    machine,
                                    "find /var/lib/raftlog/partitions -name " + FIRST_SEGMENT
                                            + " -size +0 -ignore_readdir_race")
                            .isEmpty());
        }

        clients.check("tiering");
        load.finish("/opt/raftlog-" + previous.version() + "/bin/raftlog");
        hosts.run("rl1", "raftlog cluster health --wait 120s");
    }

    private void giveTheNodesABucket() throws IOException {
        String endpoint = S3Servers.startOn(network, UpgradeLoad.MACHINE, folder);
        for (String machine : FOUNDERS) {
            hosts.run(machine, """
                    printf '%%s\\n' remote.url=s3://%s/prod remote.endpoint=%s >>/etc/raftlog/node.properties
                    printf '%%s\\n' AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s >>/etc/default/raftlog
                    systemctl restart raftlog
                    raftlog cluster health --wait 120s
                    """.formatted(S3Servers.BUCKET, endpoint, S3Servers.ACCESS_KEY, S3Servers.SECRET_KEY));
        }
    }

    private static List<MatchResult> steps(String page) {
        List<MatchResult> steps = STEP.matcher(page).results().toList();
        // BucketBackupTest runs the blocks that need a bucket.
        assertThat(steps).as("blocks and comments").hasSize(page.split("(?m)^```sh\n(?!.*s3://)|^<!--", -1).length - 1);
        return steps;
    }

    private OperationsClients.Running startWithClients(List<MatchResult> steps) throws Exception {
        for (MatchResult step : steps.subList(0, STEPS_BEFORE_CLIENTS)) {
            run(step, steps);
        }
        hosts.run("rl1", OperationsClients.ALLOW);
        var clients = OperationsClients.start(network, "rl5", Loss.NONE, folder);
        clients.check("the start");
        return clients;
    }

    private void runWithClients(List<MatchResult> steps) throws Exception {
        OperationsClients.Running clients = startWithClients(steps);
        for (MatchResult step : steps.subList(STEPS_BEFORE_CLIENTS, steps.size())) {
            run(step, steps);
            // Check only after code blocks. After an event such as a lost machine, the cluster may be unavailable
            // until the next block has run.
            if (step.group(1) != null) {
                clients.check(step.group());
            }
        }
    }

    private void run(MatchResult step, List<MatchResult> steps) throws Exception {
        boolean isBlock = step.group(1) != null;
        for (String machine : step.group(isBlock ? 1 : 3).split(", ")) {
            if (isBlock) {
                hosts.run(machine, step.group(2));
            } else {
                applyEvent(machine, step.group(4), steps);
            }
        }
    }

    private void applyEvent(String machine, String what, List<MatchResult> steps) throws Exception {
        switch (what) {
            case "moves" -> network.move(machine);
            case "is replaced" -> {
                hosts.replace(machine);
                hosts.run(machine, steps.get(0).group(2));
            }
            case "gets raftlog" -> hosts.run(machine, steps.get(0).group(2));
            case "has stopped for good" ->
                assertThat(hosts.awaitFailure(machine)).isEqualTo("78");
            case "download the new version" ->
                hosts.host(machine).download(ReleaseFiles.get().archive());
            case "run the new version" -> assertRuns(machine, Version.current());
            case "runs the old version" ->
                assertRuns(machine, PreviousRelease.get().version());
            case "lists both versions" ->
                assertThat(hosts.run(machine, "raftlog cluster upgrade"))
                        .containsPattern(
                                "(?m)^2 +" + Pattern.quote(Version.current()) + " +" + Format.NEWEST_LEVEL + "$")
                        .containsPattern(
                                "(?m)^3 +" + Pattern.quote(PreviousRelease.get().version()) + " ");
            case "is upgraded again" -> {
                hosts.run(machine, steps.get(STEPS_BEFORE_CLIENTS + 1).group(2));
                assertRuns(machine, Version.current());
            }
            case "is a new cluster" -> {
                hosts.replace(machine);
                hosts.run(machine, steps.get(0).group(2));
                hosts.run(
                        machine,
                        steps.get(1).group(2).replace("prod", "restored").replace("rl1,rl2,rl3", machine));
                hosts.run(machine, "raftlog cluster health --wait 60s");
            }
            default -> throw new AssertionError(machine + " " + what);
        }
    }

    private void assertRuns(String machine, String version) throws IOException {
        assertThat(hosts.run(machine, "cat /proc/$(systemctl show --value --property MainPID raftlog)/cmdline"))
                .contains("raftlog-cli-" + version + ".jar");
    }
}
