package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Installs, upgrades and removes the Debian package under a real systemd, on a standby whose mirror logs in with a plugin. */
@LongRunning("two nodes and a mirror under systemd")
class PackageTest {
    private static final String NODE = "raftlog";
    private static final String MIRROR = "raftlog-mirror";
    private static final List<String> UNITS = List.of(NODE, MIRROR);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @Test
    void allUnitsAreInstalledUpgradedAndRemoved() throws Exception {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        try (NetworkHosts hosts = NetworkHosts.on(folder, 2)) {
            SystemdHost east = startCluster(hosts, "rl1");
            SystemdHost west = startCluster(hosts, "rl2");
            east.run("""
                    raftlog cluster health --wait 120s
                    raftlog topic create orders --replicas 1 --partitions 1
                    echo hello | raftlog produce orders
                    """);
            east.run(LoginPlugin.CREATE_USER);
            startMirror(west, east.run("raftlog security ca cluster.pem"));
            awaitSync(west);
            assertThat(west.run("raftlog consume orders -e")).isEqualTo("hello\n");

            backUp(hosts, west);

            List<String> running = processes(west);
            assertThat(west.installPackage())
                    .contains("systemctl restart raftlog\n", "systemctl restart raftlog-mirror\n");
            assertThat(processes(west)).isEqualTo(running);
            assertThat(UNITS)
                    .allMatch(unit -> west.property(unit, "UnitFileState").equals("enabled"));

            west.run("systemctl kill --signal KILL raftlog raftlog-mirror");
            NetworkHosts.await(
                    "the restarts",
                    () -> processes(west).stream().noneMatch(pid -> pid.equals("0") || running.contains(pid)));
            awaitSync(west);

            east.run("echo no.such.key=1 >>/etc/raftlog/node.properties; systemctl restart raftlog");
            NetworkHosts.await(
                    "the refusal", () -> east.property(NODE, "ActiveState").equals("failed"));
            assertThat(east.property(NODE, "ExecMainStatus")).isEqualTo("78");
            assertThat(east.property(NODE, "NRestarts")).isEqualTo("0");

            for (SystemdHost host : List.of(east, west)) {
                host.run("dpkg --remove raftlog");
                assertThat(host.run("""
                                systemctl list-units --all --no-legend 'raftlog*'
                                find /etc/systemd /lib/systemd -name 'raftlog*'
                                grep -lsx java /proc/[0-9]*/comm || true
                                """))
                        .as("units, their files and links, and processes")
                        .isEmpty();
            }
            west.run("ls /etc/default/raftlog-mirror /etc/raftlog/node.properties; dpkg --purge raftlog");
            assertThat(west.run("find /etc /var/log -name 'raftlog*'; ls /var/lib/raftlog/node.identity"))
                    .isEqualTo("/var/lib/raftlog/node.identity\n");
        }
    }

    private SystemdHost startCluster(NetworkHosts hosts, String machine) throws Exception {
        var host = new SystemdHost(hosts, machine, folder);
        assertThat(host.installPackage()).doesNotContain("systemctl restart");
        // A unit without its configuration is skipped, and does not restart forever.
        host.run("systemctl start raftlog raftlog-mirror");
        for (String unit : UNITS) {
            assertThat(host.property(unit, "ActiveState")).as(unit).isEqualTo("inactive");
            assertThat(host.property(unit, "UnitFileState")).as(unit).isEqualTo("disabled");
        }
        host.run("""
                raftlog security init
                raftlog setup --cluster %1$s --nodes %1$s --security-file cluster.pem
                systemctl enable --now raftlog
                """.formatted(machine));
        return host;
    }

    /** Follows the how-to, with an S3 server on the first machine. */
    private void backUp(NetworkHosts hosts, SystemdHost host) throws IOException {
        String endpoint = S3Servers.startOn(hosts, "rl1", folder);
        Matcher file = Pattern.compile("(?ms)^```sh\n(head -c .*?)^```$.*?^```text\n(RAFTLOG_BACKUP=.*?)^```$")
                .matcher(Repository.read("docs/how-to/backup.md"));
        assertThat(file.find()).isTrue();
        host.run(file.group(1));
        var variables = new StringBuilder(file.group(2));
        S3Servers.environment(endpoint).forEach((name, value) -> variables.append(name + "=" + value + "\n"));
        host.download(Files.writeString(folder.resolve("raftlog-backup"), variables));

        host.run("""
                install -m 600 raftlog-backup /etc/default
                systemctl enable --now raftlog-backup.timer
                systemctl start raftlog-backup
                """);

        assertThat(host.property("raftlog-backup.timer", "NextElapseUSecRealtime"))
                .contains(" 03:");
        assertThat(folder.resolve("s3/archive/raftlog/backups")).isDirectoryContaining("glob:**.json");
    }

    private void startMirror(SystemdHost host, String sourceCa) throws IOException {
        host.download(LoginPlugin.writeJar(folder));
        host.download(Files.writeString(folder.resolve("east.pem"), sourceCa));
        host.download(Files.writeString(
                folder.resolve("east.properties"), LoginPlugin.clientProperties("/etc/raftlog/east.pem")));
        host.run("""
                install -D -m 644 -t /opt/raftlog/plugins login.jar
                install -o raftlog -m 600 east.pem east.properties /etc/raftlog
                echo RAFTLOG_MIRROR=--replicas 1 --from rl1:9092 --from-config /etc/raftlog/east.properties >/etc/default/raftlog-mirror
                systemctl enable --now raftlog-mirror
                """);
    }

    /** Waits until the present process of the mirror has copied everything. The host's journal is saved, to explain a timeout. */
    private void awaitSync(SystemdHost host) {
        Path journal = folder.resolve("journal.txt");
        NetworkHosts.await("the mirror; see " + journal, () -> {
            Files.writeString(journal, host.run("journalctl"));
            return host.run("journalctl _SYSTEMD_INVOCATION_ID=" + host.property(MIRROR, "InvocationID"))
                    .contains("in sync");
        });
    }

    private static List<String> processes(SystemdHost host) {
        return UNITS.stream().map(unit -> host.property(unit, "MainPID")).toList();
    }
}
