package io.raftlog.docs;

import static io.raftlog.docs.NetworkHosts.quote;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rehearses the bad day, with the guides on Kubernetes, setup, security, monitoring and the standby together. The site {@code east} runs
 * the chart and the image, and its standby {@code west} the Debian package under systemd. Each has a Prometheus with the shipped rules, and
 * {@link DrillApplication} runs throughout. Only the installation uses the admin's rights.
 */
@LongRunning("two sites of three nodes, and alerts that take minutes to fire")
@SuppressWarnings("NullAway.Init") // The drill's first step installs the sites.
class DrillTest {
    static final String PAGE = "docs/how-to/standby.md";

    private static final List<String> EAST_MACHINES = List.of("rl1", "rl2", "rl3");
    private static final List<String> WEST_MACHINES = List.of("rl4", "rl5", "rl6");
    private static final String APPLICATION = "rl7";
    private static final String OFFICE = "rl8";

    private static final String NODE_DOWN = "RaftlogNodeDown";
    private static final String NO_LEADER = "RaftlogMetadataWithoutLeader";
    private static final String LEADERLESS_PARTITIONS = "RaftlogPartitionsWithoutLeader";
    private static final String DEAD_JOBS = "RaftlogQueueHasDeadRecords";
    private static final String MIRROR_BEHIND = "RaftlogMirrorFallsBehind";

    /** The size of the topic {@code archive} before the disaster, and what the standby adds afterwards. */
    private static final int ARCHIVE_MB = 40;

    private static final int DIFFERENCE_MB = 4;

    /** The users of both sites beside the mirror's. The argument is the password of Prometheus, which differs between the sites. */
    private static final String OWN_USERS = """
            echo %s | raftlog user create prometheus --monitor --password-from -
            raftlog user create oncall --monitor --no-password
            raftlog user config oncall --for raftlog --to oncall.profile
            """;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private NetworkHosts hosts;
    private ChartPods east;
    private SystemdHost mirrorHost;

    /** The operator's machine. It has the package, and the profiles of all users as {@code SITE-USER.profile}. */
    private SystemdHost office;

    private Alerts eastAlerts;
    private Alerts westAlerts;
    private DrillApplication.Running application;
    private final List<DrillApplication.Running> runs = new ArrayList<>();

    @AfterEach
    void stop() throws IOException {
        if (hosts != null) {
            try {
                saveJournal(mirrorHost, "mirror-journal.txt");
                saveJournal(office, "office-journal.txt");
            } finally {
                hosts.close();
            }
        }
    }

    private void saveJournal(SystemdHost host, String file) throws IOException {
        if (host != null) {
            Files.writeString(folder.resolve(file), host.run("journalctl"));
        }
    }

    @Test
    void aSiteIsLostAndComesBack() throws Exception {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        hosts = NetworkHosts.on(folder, 8);
        install();
        endStep("the installation", Set.of(), Set.of());

        rollThePods();
        endStep("a rolling update", Set.of(), Set.of());

        letAJobDie();
        endStep("a dead job", Set.of(DEAD_JOBS), Set.of(DEAD_JOBS));

        killTheMirror();
        endStep("a dead mirror", Set.of(DEAD_JOBS), Set.of(DEAD_JOBS, MIRROR_BEHIND));

        loseTheMajority();
        endStep("a lost majority", Set.of(DEAD_JOBS, NODE_DOWN, NO_LEADER), Set.of(DEAD_JOBS));

        List<String> finished = application.shipped();
        awaitSync();
        loseTheSite();
        promoteTheStandby(finished);
        endStep("a lost site", Set.of(DEAD_JOBS, NODE_DOWN, NO_LEADER), Set.of(DEAD_JOBS));

        comeBack();
        switchBack();
        eastAlerts.awaitOnly();
        westAlerts.awaitOnly();
        endStep("the way back", Set.of(DEAD_JOBS, NODE_DOWN, NO_LEADER), Set.of());
    }

    /** Requires that exactly these alerts have fired since the last step. */
    private void endStep(String step, Set<String> inEast, Set<String> inWest) {
        System.out.println(Instant.now() + " ended: " + step);
        Set<String> fired = eastAlerts.takeFired();
        if (inEast.contains(NO_LEADER)) {
            // The metadata leader counts the partitions, so this alert is seen only if that node outlasts their
            // leaders, or returns before them.
            fired.remove(LEADERLESS_PARTITIONS);
        }
        assertThat(fired).as("east's alerts in %s", step).isEqualTo(inEast);
        assertThat(westAlerts.takeFired()).as("west's alerts in %s", step).isEqualTo(inWest);
    }

    private void install() throws Exception {
        office = new SystemdHost(hosts, OFFICE, folder);
        office.installPackage();
        Chart chart = Chart.render(Chart.SOURCE, "east", "--set=spread=hosts");
        east = new ChartPods(hosts, new Podman(hosts, EAST_MACHINES.get(0), folder), chart, EAST_MACHINES, folder);
        String keys = Files.readString(folder.resolve("cluster.pem"));
        east.createSecret("raftlog-keys", Map.of("cluster.pem", keys, "admin.password", "a-password-of-the-admin"));
        east.startAll();
        mirrorHost = installWest();

        String mirrorUsers = inPage("(?ms)^```sh\n# on east, west\n(.*?)^```$");
        east.pod(1).exec("cd /tmp\n" + OWN_USERS.formatted("prometheus-of-east") + mirrorUsers);
        // The mirror copies these users with their passwords.
        east.pod(1).exec("cd /tmp\n" + DrillApplication.SETUP);
        mirrorHost.run("raftlog cluster health --wait 2m\n" + OWN_USERS.formatted("prometheus-of-west") + mirrorUsers);
        for (String file : List.of("oncall.profile", "source.profile", "target.profile")) {
            distribute("east-" + file, east.pod(1).exec("cat /tmp/" + file));
            distribute("west-" + file, mirrorHost.run("cat " + file));
        }
        Files.writeString(folder.resolve("billing.properties"), east.pod(1).exec("cat /tmp/billing.properties"));
        for (String file : List.of("shop.profile", "backoffice.profile", "auditor.profile")) {
            String profile = east.pod(1).exec("cat /tmp/" + file);
            Files.writeString(folder.resolve(file), profile);
            distribute("east-" + file, profile);
            distribute(
                    "west-" + file,
                    profile.replaceAll("(?m)^bootstrap.servers=.*", "bootstrap.servers=rl4:9401")
                            .replaceAll("(?m)^cluster.id=.*", "cluster.id=west"));
        }

        String ca = mirrorHost.run("raftlog security ca cluster.pem");
        String rules = office.run("raftlog generate alerts");
        List<String> pods = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> "east-" + id + "." + east.domain())
                .toList();
        eastAlerts = new Alerts(
                hosts,
                APPLICATION,
                9090,
                new Alerts.Setup(pods, "prometheus-of-east", ca, rules),
                folder.resolve("east"));
        westAlerts = new Alerts(
                hosts,
                APPLICATION,
                9091,
                new Alerts.Setup(WEST_MACHINES, "prometheus-of-west", ca, rules),
                folder.resolve("west"));

        archive("east", ARCHIVE_MB);
        startApplication("first", east.domain());
        String service = inPage("(?m)^    (RAFTLOG_MIRROR=.*)$").replace("east:9092", east.domain() + ":9092");
        mirrorHost.run("""
                install -o raftlog -m 600 east-source.profile west-target.profile /etc/raftlog
                echo %s >/etc/default/raftlog-mirror
                systemctl enable --now raftlog-mirror
                """.formatted(quote(service)));
        awaitSync();
    }

    /** Returns the first node, which also runs the mirror. */
    private SystemdHost installWest() throws Exception {
        String start = Pattern.compile("(?m)^raftlog setup .*\n.*")
                .matcher(Repository.read("docs/how-to/setup.md"))
                .results()
                .findFirst()
                .orElseThrow()
                .group()
                .replace("prod", "west")
                .replace("rl1,rl2,rl3", String.join(",", WEST_MACHINES));
        List<SystemdHost> nodes = new ArrayList<>();
        for (String machine : WEST_MACHINES) {
            var node = new SystemdHost(hosts, machine, folder);
            node.installPackage();
            node.download(folder.resolve("cluster.pem"));
            node.run(start);
            nodes.add(node);
        }
        return nodes.get(0);
    }

    private static String inPage(String regex) throws IOException {
        return Pattern.compile(regex)
                .matcher(Repository.read(PAGE))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private void distribute(String name, String profile) throws IOException {
        Path file = Files.writeString(folder.resolve(name), profile);
        for (SystemdHost host : List.of(office, mirrorHost)) {
            host.download(file);
            host.run("chmod 600 " + name);
        }
    }

    private void rollThePods() throws IOException {
        for (int id = 3; id >= 1; id--) {
            east.pod(id).terminate();
            east.pod(id).awaitEnd();
            east.start(id);
            NetworkHosts.await("the readiness of pod " + id, east.pod(id)::isReady);
            application.awaitOrders(25);
        }
        awaitSync();
        assertThat(application.shipped()).doesNotHaveDuplicates();
    }

    private void letAJobDie() {
        office.run("echo " + DrillApplication.POISON + " | " + as("east-shop", "raftlog produce orders"));

        assertThat(advice("east", eastAlerts, DEAD_JOBS)).contains("raftlog group dead shipping");
        westAlerts.awaitFiring(DEAD_JOBS);
    }

    private void killTheMirror() {
        mirrorHost.run("systemctl kill --signal KILL raftlog-mirror; systemctl stop raftlog-mirror");

        assertThat(advice("west", westAlerts, MIRROR_BEHIND)).contains("no mirror", "exit code 5");

        mirrorHost.run("systemctl start raftlog-mirror");
        westAlerts.awaitOnly(DEAD_JOBS);
        assertThat(office.run(as("west-oncall", "raftlog mirror status"))).contains("following");
    }

    private void loseTheMajority() throws IOException {
        kill(2, 3);

        eastAlerts.awaitFiring(NO_LEADER);
        assertThat(advice("east", eastAlerts, NODE_DOWN)).contains("majority");
        // After a minute the survivor ends all sessions, but not its scrapes.
        eastAlerts.await("count(up == 1) == 1 and on () raftlog_peer_silence_seconds > 90");
        assertThat(eastAlerts.firing()).contains(NO_LEADER, NODE_DOWN, DEAD_JOBS);

        east.start(2);
        east.start(3);
        eastAlerts.awaitOnly(DEAD_JOBS);
        office.run(as("east-oncall", "raftlog cluster health --wait 2m"));
        application.awaitOrders(25);
    }

    /** The link between the sites fails first, so that {@code east} has acknowledged orders that {@code west} lacks. */
    private void loseTheSite() throws IOException {
        routeToEast("add");
        application.awaitOrders(25);
        kill(1, 2, 3);
        application.kill();
        routeToEast("del");

        assertThat(advice("east", eastAlerts, NODE_DOWN)).contains("exit code 4");
    }

    private void routeToEast(String change) {
        EAST_MACHINES.forEach(machine ->
                hosts.run(WEST_MACHINES.get(0), "ip route " + change + " blackhole " + hosts.address(machine)));
    }

    /** @param finished jobs that were finished before the mirror was last in sync */
    private void promoteTheStandby(List<String> finished) throws IOException {
        mirrorHost.run("systemctl stop raftlog-mirror");
        String promote = as("west-target", "raftlog mirror promote --force --save-to west-tails");
        assertThat(office.run(promote)).contains("consistent moment");
        assertThat(show(office.run(promote + " --apply"))).contains("promoted 4 topics", "consistent moment");
        List<String> copied = read("west", "orders");
        assertThat(copied).containsAll(finished);
        assertThat(application.acknowledged())
                .as("a tail that only east has")
                .anyMatch(order -> !copied.contains(order));

        startApplication("second", WEST_MACHINES.get(0));
        assertThat(office.run(as("west-backoffice", "raftlog group dead shipping")))
                .contains(DrillApplication.POISON);
        Files.createFile(folder.resolve(DrillApplication.REPAIRED));
        office.run(as("west-backoffice", "raftlog group retry shipping --apply"));
        archive("west", DIFFERENCE_MB);
        application.closeShop();
        assertEachOrderIsProcessedOnce("west");
        assertThat(application.shipped()).contains(DrillApplication.POISON).doesNotContainAnyElementsOf(finished);
        westAlerts.awaitOnly();
    }

    private void comeBack() throws IOException {
        east.startAll();
        long before = receivedBytes();
        office.run("systemd-run --unit way-back --same-dir "
                + towardsEast("mirror --adopt --with-acls --save-to east-tails --apply", "west-source"));
        NetworkHosts.await(
                "the way back",
                () -> office.run("systemctl is-active way-back; journalctl --unit way-back")
                        .contains("in sync"));
        long receivedMb = (receivedBytes() - before) >> 20;
        show(office.run("journalctl --unit way-back --output cat") + "received " + receivedMb + " MiB");
        assertThat(receivedMb).isBetween((long) DIFFERENCE_MB, 3L * DIFFERENCE_MB);

        office.run("cat east-tails/orders-*.jsonl | "
                + as("west-shop", "raftlog produce orders --input-format jsonl --keep-partitions"));
        assertEachOrderIsProcessedOnce("west");
        assertThat(read("west", "orders")).containsAll(acknowledged());
    }

    /** The kernel counts them, so that they include what the mirror reads only to compare it. */
    private long receivedBytes() {
        return Long.parseLong(
                office.run("cat /sys/class/net/eth0/statistics/rx_bytes").strip());
    }

    private void switchBack() throws IOException {
        application.kill();
        assertThat(show(office.run(towardsEast("mirror promote --apply", "west-target"))))
                .contains("promoted 4 topics");
        office.run("systemctl stop way-back");
        startApplication("third", east.domain());
        mirrorHost.run("systemctl start raftlog-mirror");
        application.closeShop();

        assertEachOrderIsProcessedOnce("east");
        assertThat(read("east", "orders")).containsAll(acknowledged());
        assertThat(application.shipped()).allMatch(order -> order.startsWith("third"));
        awaitSync();
        assertThat(office.run(as("west-target", "raftlog mirror compare --from-profile ./east-source.profile --from ")
                        + east.domain() + ":9092"))
                .startsWith("equal");
    }

    private String towardsEast(String command, String profileOfWest) {
        return as(
                "east-target",
                "raftlog " + command + " --from rl4:9092 --from-profile ./" + profileOfWest + ".profile");
    }

    private void assertEachOrderIsProcessedOnce(String site) throws IOException {
        List<String> orders = read(site, "orders");
        assertThat(orders).doesNotHaveDuplicates();
        for (String output : List.of("invoices", "receipts")) {
            NetworkHosts.await(
                    "the " + output,
                    () -> application.requireAlive() && new HashSet<>(read(site, output)).containsAll(orders));
            assertThat(read(site, output)).as(output).doesNotHaveDuplicates().hasSameSizeAs(orders);
        }
        NetworkHosts.await("the jobs", () -> {
            Set<String> shipped = new HashSet<>();
            for (DrillApplication.Running run : runs) {
                shipped.addAll(run.shipped());
            }
            return application.requireAlive() && shipped.containsAll(orders);
        });
    }

    private List<String> acknowledged() throws IOException {
        List<String> orders = new ArrayList<>();
        for (DrillApplication.Running run : runs) {
            orders.addAll(run.acknowledged());
        }
        return orders;
    }

    /** Waits until an alert fires, runs its command as a {@code --monitor} user, and returns the output and the exit code. */
    private String advice(String site, Alerts alerts, String alert) {
        String command = alerts.awaitFiring(alert);
        return show(office.run(as(site + "-oncall", command) + " && echo exit code 0 || echo exit code $?"));
    }

    /** Waits until the mirror has copied what {@code east} has now. */
    private void awaitSync() {
        long nowSeconds = System.currentTimeMillis() / 1000 + 1;
        westAlerts.await("count(timestamp(raftlog_mirror_lag_seconds) - raftlog_mirror_lag_seconds > %d) == 4"
                .formatted(nowSeconds));
    }

    private void startApplication(String name, String host) throws IOException {
        application = DrillApplication.start(hosts, APPLICATION, name, host, folder);
        runs.add(application);
        application.awaitOrders(25);
    }

    private void kill(int... pods) {
        IntStream.of(pods).forEach(id -> east.pod(id).signal("KILL"));
        IntStream.of(pods).forEach(id -> east.pod(id).awaitEnd());
    }

    private void archive(String site, int megabytes) {
        office.run("head -c %dK /dev/urandom | base64 -w 10000 | ".formatted(megabytes * 768)
                + as(site + "-shop", "raftlog produce archive"));
    }

    private List<String> read(String site, String topic) {
        return office.run(as(site + "-auditor", "raftlog consume " + topic + " -e 2>/dev/null"))
                .lines()
                .toList();
    }

    private static String as(String profile, String command) {
        return "env RAFTLOG_PROFILE=./" + profile + ".profile " + command;
    }

    /** Copies what the operator has seen to the test's output. */
    private static String show(String printed) {
        System.out.println(printed);
        return printed;
    }
}
