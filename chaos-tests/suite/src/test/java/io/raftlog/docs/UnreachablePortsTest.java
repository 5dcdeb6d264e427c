package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests network faults and misconfigurations that only occur with several machines. A node's standard error and the
 * health checks must name the cause. {@code cluster.nodes} has host names for rl1 and rl2, and an IP address for rl3.
 */
@LongRunning("three nodes on network hosts, whose probes must fail several times for each case")
@SuppressWarnings("NullAway.Init") // The test starts the machines.
class UnreachablePortsTest {
    private static final List<String> MACHINES = List.of("rl1", "rl2", "rl3");
    private static final String CONFIG = "/etc/raftlog/node.properties";
    private static final String JOURNAL = "journalctl --quiet --output cat --identifier raftlog --since $(cat since)";
    private static final String CLEAR_JOURNAL = "date +@%s.%6N >since";
    private static final String HEALTH = get("/health/cluster");
    private static final String READY = get("/health/ready");

    /** Matches the line with which a notice about the network begins. Group 1 is its message. */
    private static final Pattern NOTICE = Pattern.compile("RL-40(?:20|30|31) (?!is resolved)(.*)");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private NetworkHosts network;
    private ArchiveHosts hosts;

    @Test
    void nodesReportWhyTheyCannotReachEachOther() throws Exception {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        try (NetworkHosts started = NetworkHosts.on(folder, 3)) {
            network = started;
            hosts = new ArchiveHosts(network, ReleaseFiles.get().archive(), folder);
            for (String machine : MACHINES) {
                hosts.run(machine, CLEAR_JOURNAL);
                hosts.run(machine, """
                        tar -xzf raftlog-*.tar.gz -C /opt
                        ln -s /opt/raftlog-* /opt/raftlog
                        cp /opt/raftlog/systemd/raftlog.service /etc/systemd/system/
                        useradd --system raftlog
                        /opt/raftlog/bin/raftlog setup --security-off --cluster prod --nodes rl1,rl2,""" + network.address("rl3"));
            }

            // Each case starts from the state that the previous one has left.
            aNodeListensWhereNoOtherCanReachIt();
            aNodeCannotWriteItsLog();
            aFirewallBlocksEachPort();
            aCableIsPulled();
            nodesLackAPortOrAdvertiseAnUnknownName();
            machinesMove();
        }
    }

    private void aNodeListensWhereNoOtherCanReachIt() throws IOException {
        hosts.run("rl1", "echo raft.listen=127.0.0.1:9501 >>" + CONFIG + "; systemctl start raftlog");

        await("rl1", JOURNAL, "set raft.listen to an address that the other nodes can reach");
        await("rl1", "cat /var/log/raftlog/node.log", "the node listens on 127.0.0.1:9501");
        await("rl1", HEALTH, "other nodes connect to node 1 at rl1:9501");
    }

    private void aNodeCannotWriteItsLog() throws IOException {
        restart("rl1", "sed -i /raft.listen/d " + CONFIG);
        hosts.run(
                "rl2", "sed -i 's|\"$| -Draftlog.log.dir=/usr/logs\"|' /etc/default/raftlog; systemctl start raftlog");
        hosts.run("rl3", "systemctl start raftlog");

        await("rl2", JOURNAL, "logging to standard error, because /usr/logs cannot", "the node is ready");
        awaitHealthy();
    }

    private void aFirewallBlocksEachPort() throws IOException {
        String drop = "ip rule add pref 1 ipproto tcp sport %d blackhole";
        String notice = "node 3 runs, but node 1 cannot connect to its %s port at " + network.address("rl3");

        network.run("rl3", drop.formatted(9092));
        await("rl1", JOURNAL, notice.formatted("Kafka"), "kafka.listen and kafka.advertised");
        await("rl1", HEALTH, "status 503", notice.formatted("Kafka"));

        network.run("rl3", drop.formatted(9401));
        await("rl1", JOURNAL, notice.formatted("client"), "firewalls, and listen and advertised");
        network.run("rl3", drop.formatted(9501));
        await("rl1", JOURNAL, notice.formatted("Raft"), "firewalls, and raft.listen");
        await("rl1", HEALTH, "status 503", notice.formatted("client"), notice.formatted("Raft"));

        network.run("rl3", "for port in 9092 9401 9501; do ip rule del pref 1; done");
        awaitHealthy();
    }

    private void aCableIsPulled() throws IOException {
        network.pullCable("rl1");
        // The node should notice within 5 s. The deadline is short, so that the test fails if the node relies on TCP's
        // own timeouts.
        eventually()
                .atMost(Duration.ofSeconds(25))
                .untilAsserted(() -> assertThat(network.run("rl1", READY))
                        .contains("status 503", "node 1 has no contact with a majority"));
        await("rl1", JOURNAL, "RL-4030 node 1 has no contact with a majority");
        await("rl2", READY, "status 200");

        network.plugCable("rl1");
        assertThat(awaitHealthy()).noneMatch(notice -> notice.contains("firewalls"));
    }

    private void nodesLackAPortOrAdvertiseAnUnknownName() throws IOException {
        restart("rl2", SystemdHost.LIMIT_JVM + "; sed -i /kafka.listen/d " + CONFIG);
        restart("rl3", "echo advertised=rl44:9401 >>" + CONFIG);

        String noKafkaPort = "node 2 has no Kafka port (kafka.listen)";
        await("rl2", JOURNAL, noKafkaPort);
        await("rl3", JOURNAL, "at rl44:9401 (this machine cannot resolve the name): check advertised");
        await("rl1", HEALTH, "status 503", noKafkaPort, "(rl44:9401) is unreachable", "listen and advertised");
        assertThat(MACHINES)
                .allSatisfy(machine -> assertThat(hosts.run(machine, JOURNAL)).doesNotContain("Exception"));
    }

    /**
     * Moves rl3 and then rl2 as docs/how-to/machines.md says, and repairs their configurations. rl1 is not restarted.
     * Each node is stopped first, because a running node whose address changes would cause a justified notice.
     */
    private void machinesMove() throws IOException {
        hosts.run("rl3", "systemctl stop raftlog");
        network.move("rl3");
        restart("rl3", """
                sed -i '/listen=/d; /advertised=/d' %1$s
                printf '%%s=%2$s:%%s\\n' listen 9401 raft.listen 9501 kafka.listen 9092 http.listen 9480 >>%1$s
                """.formatted(CONFIG, network.address("rl3")));
        await("rl3", JOURNAL, "ready in");
        // Ask rl3 for the cluster's health, so that rl3 opens a connection to rl2 before rl2 moves.
        String health = HEALTH.replace("127.0.0.1", network.address("rl3"));
        await("rl3", health, "node 2 has no Kafka port");

        hosts.run("rl2", "systemctl stop raftlog");
        network.move("rl2");
        restart("rl2", "echo kafka.listen=0.0.0.0:9092 >>" + CONFIG);
        assertThat(awaitHealthy())
                .as("notices that blame the operator")
                .noneMatch(notice -> notice.contains("firewalls") || notice.contains("the node listens on"));
        // A node caches a name's address for five seconds. A new Raft connection shows that the old one has expired.
        await("rl3", "ss -Htn state established dport = :9501", network.address("rl2"));
        assertThat(network.run("rl3", health))
                .as("the first check after the move")
                .contains("status 200");
    }

    /** Stops the node, runs the script, and starts the node with an empty journal. */
    private void restart(String machine, String script) throws IOException {
        hosts.run(machine, "systemctl stop raftlog\n" + script + "\n" + CLEAR_JOURNAL + "; systemctl start raftlog");
    }

    /**
     * Waits until the cluster is healthy, and the nodes have logged all their notices as resolved. Then empties the
     * journals, and returns the messages of those notices.
     */
    private List<String> awaitHealthy() throws IOException {
        await("rl1", HEALTH, "status 200");
        for (String machine : MACHINES) {
            eventually().untilAsserted(() -> {
                String journal = hosts.run(machine, JOURNAL);
                notices(journal).forEach(notice -> assertThat(journal).contains("is resolved; it was: " + notice));
            });
        }
        List<String> notices = new ArrayList<>();
        for (String machine : MACHINES) {
            notices.addAll(notices(hosts.run(machine, JOURNAL + "; " + CLEAR_JOURNAL)));
        }
        return notices;
    }

    private static List<String> notices(String journal) {
        return NOTICE.matcher(journal).results().map(line -> line.group(1)).toList();
    }

    /** Repeats the command until it prints all the texts. The minimal Debian has no programs for the network, so these run outside. */
    private void await(String machine, String command, String... texts) {
        eventually()
                .untilAsserted(() -> assertThat(
                                command.matches("(curl|ss) .*")
                                        ? network.run(machine, command)
                                        : hosts.run(machine, command))
                        .as("%s on %s", command, machine)
                        .contains(texts));
    }

    private static ConditionFactory eventually() {
        return Awaitility.await()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(1))
                .atMost(Duration.ofSeconds(90));
    }

    /** Returns the command that prints a page of the machine's HTTP port, and its status. */
    private static String get(String path) {
        return "curl -s --noproxy '*' -w 'status %{http_code}' 127.0.0.1:9480" + path + " || true";
    }
}
