package io.raftlog.docs;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.tier.LongRunning;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests misconfigurations that only occur with several machines. The node's output, its log or the health check must
 * name the cause.
 */
@LongRunning("three nodes on network hosts, restarted for each case")
class UnreachablePortsTest {
    private static final String START = "setsid raftlog server start --config /etc/raftlog/node.properties"
            + " </dev/null >>/var/journal 2>&1 & echo $! >/var/pid";
    private static final String STOP =
            "kill $(cat /var/pid); while grep -qs '^State:.[^Z]' /proc/$(cat /var/pid)/status; do sleep 0.1; done";
    private static final String HEALTH = "raftlog cluster health -b rl1:9401,rl2:9401";

    @TempDir
    private Path folder;

    @Test
    void nodesReportWhyTheyCannotReachEachOther() throws Exception {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        try (NetworkHosts hosts = NetworkHosts.on(folder, 3)) {
            String founders = "rl1,rl2," + hosts.address("rl3");
            for (String machine : new String[] {"rl1", "rl2", "rl3"}) {
                hosts.run(
                        machine,
                        "tar -xzf raftlog-*.tar.gz -C /usr/local --strip-components=1\n"
                                + "raftlog setup --cluster prod --nodes " + founders);
            }

            // Case: a node listens on an address that no other node can reach.
            hosts.run("rl1", "echo raft.listen=127.0.0.1:9501 >>/etc/raftlog/node.properties\n" + START);
            await(hosts, "rl1", "cat /var/journal", "set raft.listen to an address that the other nodes can reach");
            await(hosts, "rl1", "cat /etc/raftlog/logs/node.log", "the node listens on 127.0.0.1:9501");
            await(hosts, "rl1", HEALTH, "other nodes connect to node 1 at rl1:9501");

            // Case: a node cannot write to its log folder.
            hosts.run("rl1", STOP + "\nsed -i /raft.listen/d /etc/raftlog/node.properties");
            hosts.run("rl2", "mount --bind /etc/raftlog /etc/raftlog; mount -o remount,ro,bind /etc/raftlog");
            hosts.run("rl1", START);
            hosts.run("rl2", START);
            hosts.run("rl3", START);
            await(hosts, "rl2", "cat /var/journal", "logging to standard error, because /etc/raftlog/logs cannot be");
            await(hosts, "rl2", "cat /var/journal", "the node is ready");
            await(hosts, "rl1", HEALTH, "3 of 3 nodes ready");

            // Case: a firewall drops the packets that a node's Raft port sends.
            hosts.run("rl3", "ip rule add pref 1 ipproto tcp sport 9501 blackhole");
            await(
                    hosts,
                    "rl1",
                    HEALTH,
                    "node 3 runs, but node 1 cannot connect to its Raft port at " + hosts.address("rl3"));

            // Case: a node's address has changed since the cluster was founded. The other nodes are not restarted.
            hosts.run("rl3", STOP + "\nip rule del pref 1");
            hosts.move("rl3");
            hosts.run("rl3", """
                    sed -i /listen=/d /etc/raftlog/node.properties
                    printf '%%s=%s:%%s\\n' listen 9401 raft.listen 9501 kafka.listen 9092 http.listen 9480 >>/etc/raftlog/node.properties
                    """.formatted(hosts.address("rl3")) + START);
            hosts.run("rl1", HEALTH + " --wait 60s");
        }
    }

    /** Repeats the command until it prints the text. */
    private static void await(NetworkHosts hosts, String machine, String command, String text) {
        hosts.run(machine, "until " + command + " 2>&1 | tee /var/last | grep -qF '" + text + "'; do sleep 0.5; done");
    }
}
