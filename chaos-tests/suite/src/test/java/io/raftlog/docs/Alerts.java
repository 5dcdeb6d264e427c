package io.raftlog.docs;

import static io.raftlog.docs.NetworkHosts.quote;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.fault.system.SystemTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * The alerts of one secured cluster, from a real Prometheus on one of the {@link NetworkHosts}. It runs the rules as they are shipped, so
 * an alert takes as long to fire as in production.
 *
 * <p>Confined to one thread.
 */
@SuppressWarnings("InlineFormatString") // A long template reads better with a name.
final class Alerts {
    private static final Path PROGRAMS = Repository.ROOT.resolve("tools/cli/target/prometheus");
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** It measures the speed of the host, which all machines share. */
    private static final String IGNORED = "RaftlogWritesSlow";

    private static final String CONFIG = """
            global: {scrape_interval: 5s, evaluation_interval: 5s}
            rule_files: [raftlog-alerts.yml]
            scrape_configs:
            - job_name: raftlog
              scheme: https
              basic_auth: {username: prometheus, password: %s}
              tls_config: {ca_file: ca.pem}
              static_configs: [{targets: %s}]
            """;

    private final NetworkHosts hosts;
    private final String machine;
    private final int port;
    private Instant lastCheck = Instant.now();

    /** What a Prometheus needs: the names of the nodes, the password of the user {@code prometheus}, and the text of two files. */
    record Setup(List<String> nodes, String password, String ca, String rules) {}

    /** Starts Prometheus, which ends with the machine, and waits until it has scraped all nodes. */
    Alerts(NetworkHosts hosts, String machine, int port, Setup setup, Path folder) throws IOException {
        this.hosts = hosts;
        this.machine = machine;
        this.port = port;
        SystemTool.run(Repository.ROOT.resolve(".ci/prometheus").toString(), PROGRAMS.toString());
        Files.writeString(Files.createDirectories(folder).resolve("ca.pem"), setup.ca());
        Files.writeString(folder.resolve("raftlog-alerts.yml"), setup.rules());
        List<String> targets =
                setup.nodes().stream().map(node -> quote(node + ":9480")).toList();
        Files.writeString(folder.resolve("prometheus.yml"), CONFIG.formatted(setup.password(), targets));
        hosts.command(
                        machine,
                        "cd %s; exec %s --config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address=127.0.0.1:%d"
                                .formatted(quote(folder.toString()), quote(PROGRAMS + "/prometheus"), port))
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log.txt").toFile())
                .start();
        NetworkHosts.await(
                "the first scrapes; see " + folder,
                () -> query("up == 1").size() == setup.nodes().size());
    }

    /** Waits until an alert fires, and returns the command that it names. */
    String awaitFiring(String alert) {
        NetworkHosts.await(alert, TIMEOUT, () -> firing().contains(alert));
        return get("alerts", "")
                .requiredAt("/data/alerts")
                .valueStream()
                .filter(each -> each.requiredAt("/labels/alertname").asString().equals(alert))
                .findFirst()
                .orElseThrow()
                .requiredAt("/annotations/run")
                .asString();
    }

    /** Waits until no other alerts fire than these. */
    void awaitOnly(String... alerts) {
        NetworkHosts.await(
                "the end of " + firing() + ", except " + List.of(alerts),
                TIMEOUT,
                () -> List.of(alerts).containsAll(firing()));
    }

    Set<String> firing() {
        return names("ALERTS{alertstate='firing'}");
    }

    /** Returns the alerts that have fired at any time since the last call. */
    Set<String> takeFired() {
        Instant now = Instant.now();
        long rangeMs = Math.max(1, Duration.between(lastCheck, now).toMillis());
        lastCheck = now;
        return names("last_over_time(ALERTS{alertstate='firing'}[%dms])".formatted(rangeMs));
    }

    /** Waits until an expression has a result. */
    void await(String expression) {
        NetworkHosts.await(expression, TIMEOUT, () -> !query(expression).isEmpty());
    }

    private Set<String> names(String expression) {
        JsonNode response = get("query", expression);
        assertThat(response.path("status").asString()).as("%s", response).isEqualTo("success");
        Set<String> names = new TreeSet<>(response.findValuesAsString("alertname"));
        names.remove(IGNORED);
        return names;
    }

    /** The result is empty while Prometheus starts. */
    private JsonNode query(String expression) {
        return get("query", expression).at("/data/result");
    }

    private JsonNode get(String endpoint, String expression) {
        String curl = "curl -fs --noproxy '*' --get --data-urlencode %s 127.0.0.1:%d/api/v1/%s || echo '{}'";
        return new ObjectMapper()
                .readTree(hosts.run(machine, curl.formatted(quote("query=" + expression), port, endpoint)));
    }
}
