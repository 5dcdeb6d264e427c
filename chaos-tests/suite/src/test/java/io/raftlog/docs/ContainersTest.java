package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts nodes through the image's entry point, with the variables of the Compose file and of the StatefulSet.
 * Simulated machines take the place of containers, and {@code /etc/hosts} that of their DNS.
 */
@LongRunning("three clusters on network hosts")
class ContainersTest {
    private static final List<String> NODES = List.of("rl1", "rl2", "rl3");
    private static final String CLIENT = "rl4";
    private static final String KEYS = "/etc/raftlog/keys";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private NetworkHosts hosts;

    @BeforeEach
    void install() throws IOException {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        hosts = NetworkHosts.on(folder, 4);
        for (int number = 1; number <= 4; number++) {
            hosts.run("rl" + number, """
                    tar -xzf raftlog-*.tar.gz -C /opt
                    ln -s /opt/raftlog-* /opt/raftlog
                    install '%s' /usr/local/bin/raftlog
                    mkdir -p /var/lib/raftlog /etc/raftlog
                    ln -s '%s' %s
                    """.formatted(Repository.ROOT.resolve(Container.ENTRYPOINT), folder, KEYS));
        }
    }

    @AfterEach
    void stop() {
        if (hosts != null) {
            hosts.close();
        }
    }

    @Test
    void theImageRunsANodeWithoutSettings() {
        start("rl1", Map.of());
        awaitReady("rl1");

        assertThat(hosts.run("rl1", """
                        raftlog topic create orders >/dev/null
                        echo hello | raftlog produce orders >/dev/null
                        raftlog consume orders -e
                        """)).isEqualTo("hello\n");
        // A request to a published port arrives from outside, and names the loopback address.
        assertThat(hosts.run(CLIENT, "curl -fsS -H 'Host: 127.0.0.1:9400' rl1:9400/topics"))
                .contains("orders");
    }

    @Test
    void theComposeFileStartsASecuredCluster() throws IOException {
        startsASecuredCluster(Container.ofCompose(), "rl1");
    }

    @Test
    void theStatefulSetStartsASecuredCluster() throws IOException {
        startsASecuredCluster(Container.ofStatefulSet(), "raftlog");
    }

    /** @param bootstrap the name at which clients find the first node */
    private void startsASecuredCluster(List<Container> containers, String bootstrap) throws IOException {
        String createKeys = Container.services().requiredAt("/keys/command/0").asText();
        hosts.run(CLIENT, "cd " + KEYS + "; rm cluster.pem\n" + createKeys);
        var names = new StringBuilder("127.0.0.1 localhost\n" + hosts.address("rl1") + " " + bootstrap + "\n");
        for (int i = 0; i < NODES.size(); i++) {
            names.append(hosts.address(NODES.get(i)) + " " + containers.get(i).host() + "\n");
        }
        hosts.run(CLIENT, "echo '" + names + "' >/etc/hosts");
        for (int i = 0; i < NODES.size(); i++) {
            hosts.run(NODES.get(i), "echo '" + names + "' >/etc/hosts");
            start(NODES.get(i), containers.get(i).environment());
        }
        NODES.forEach(this::awaitReady);

        hosts.run("rl2", exports(containers.get(1).environment()) + "raftlog cluster health --wait 120s");
        assertThat(hosts.run(CLIENT, """
                        /opt/raftlog/bin/raftlog security ca %1$s/cluster.pem >ca.pem
                        export RAFTLOG_BOOTSTRAP=%2$s:9401 RAFTLOG_CA_FILE=ca.pem
                        export RAFTLOG_USER=admin RAFTLOG_PASSWORD="$(cat %1$s/admin.password)"
                        /opt/raftlog/bin/raftlog topic create orders >/dev/null
                        echo hello | /opt/raftlog/bin/raftlog produce orders >/dev/null
                        /opt/raftlog/bin/raftlog consume orders -e
                        """.formatted(KEYS, bootstrap))).isEqualTo("hello\n");
        assertThat(hosts.run(CLIENT, "! /opt/raftlog/bin/raftlog topic list -b " + bootstrap + ":9401"))
                .contains("TLS");
    }

    private void start(String machine, Map<String, String> environment) {
        hosts.run(
                machine,
                exports(environment)
                        + "cd /var/lib/raftlog; LOGS_DIRECTORY=/var/log setsid raftlog server start </dev/null >/var/journal 2>&1 &");
    }

    private void awaitReady(String machine) {
        hosts.run(machine, "curl -fs --retry 120 --retry-delay 1 --retry-all-errors 127.0.0.1:9480/health/ready");
    }

    private static String exports(Map<String, String> environment) {
        return environment.entrySet().stream()
                .map(each -> "export " + each.getKey() + "='" + each.getValue() + "'\n")
                .collect(Collectors.joining());
    }
}
