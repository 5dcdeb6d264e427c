package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.tier.LongRunning;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the pods of {@code helm template} with the image's own programs, and with ids such as OpenShift assigns. */
@LongRunning("three nodes in podman")
class HelmPodsTest {
    /** Prints the processes of the hook's pause between two rounds of probes. */
    private static final String PAUSES = "ps -o args | grep -x 'sleep 1' || true";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @Test
    void aDeletedPodServesUntilTheOthersAreReadyAndTheJobBacksThemUp() throws Exception {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        Chart chart = Chart.render(
                Chart.SOURCE,
                "events",
                "--set=spread=hosts,podSecurityContext.runAsUser=1000680000,podSecurityContext.fsGroup=1000680000",
                "--set=backup.to=s3://archive/raftlog,backup.secret=bucket,backup.profileSecret=login",
                // Platforms give their pods a proxy, which does not reach the nodes.
                "--set=extraEnv[0].name=http_proxy,extraEnv[0].value=http://127.0.0.1:1");
        try (NetworkHosts hosts = NetworkHosts.on(folder, 3)) {
            var pods =
                    new ChartPods(hosts, new Podman(hosts, "rl1", folder), chart, List.of("rl1", "rl2", "rl3"), folder);
            pods.createSecret(
                    "raftlog-keys",
                    Map.of(
                            "cluster.pem",
                            Files.readString(folder.resolve("cluster.pem")),
                            "admin.password",
                            "a-password-of-the-admin"));
            pods.startAll();
            assertThat(pods.pod(1).exec("id -u; ! touch /opt/raftlog/x")).contains("1000680000", "Read-only");
            pods.pod(1).exec("raftlog topic create orders");

            pods.pod(2).terminate();
            pods.pod(2).awaitEnd();
            pods.pod(3).terminate();

            NetworkHosts.await(
                    "the wait of the hook", () -> !pods.pod(3).exec(PAUSES).isEmpty());
            pods.pod(1).exec("echo hello | raftlog produce orders --compression zstd");
            assertThat(pods.pod(3).isReady()).isTrue();
            assertThat(pods.pod(3).exec("ps -o stat")).as("zombies").doesNotContain("Z");

            pods.start(2);
            pods.pod(3).awaitEnd();

            assertThat(pods.pod(2).exec("raftlog consume orders -e")).isEqualTo("hello\n");

            pods.pod(2).exec("""
                    echo a-password-of-the-backup >/tmp/password
                    raftlog user create backup --export --password-from /tmp/password
                    raftlog user config backup --for raftlog --password-from /tmp/password --to /tmp/backup.profile
                    """);
            pods.createSecret("login", Map.of("backup.profile", pods.pod(2).exec("cat /tmp/backup.profile")));
            pods.createSecret("bucket", S3Servers.environment(S3Servers.startOn(hosts, "rl2", folder)));
            assertThat(pods.startJob(chart.only("CronJob")).awaitEnd()).isZero();
            assertThat(folder.resolve("s3/archive/raftlog/records")).isNotEmptyDirectory();
        }
    }
}
