package io.raftlog.tools.cli.local;

import static io.raftlog.broker.TestCluster.eventually;
import static io.raftlog.tools.console.TestConsole.form;
import static io.raftlog.tools.console.TestConsole.send;
import static io.raftlog.tools.console.TestConsole.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.LongRunning;
import io.raftlog.tools.cli.Operator;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests nodes whose certificates come from a company's CA. */
@LongRunning("starts three secured nodes for each layout of the files")
class CompanyCaTest {
    private static final String PASSWORD = "correct horse battery";

    enum Layout {
        WITH_CA_FILE,
        WITHOUT_CA_FILE,
        WITHOUT_CLUSTER_FILE
    }

    @TempDir
    private Path folder;

    @ParameterizedTest
    @EnumSource
    void healthTheConsoleAndCommandsReachAllNodes(Layout layout) throws Exception {
        var company = new CertManager();
        for (int id = 1; id <= 3; id++) {
            Path secret = company.issue(folder.resolve("tls" + id), "", "raftlog://prod/node/" + id);
            if (layout == Layout.WITHOUT_CA_FILE) {
                Files.move(secret.resolve("ca.crt"), folder.resolve("elsewhere" + id));
            }
        }
        try (var nodes = new SecuredNodes(folder)) {
            nodes.start(3, id -> settings(layout, folder.resolve("tls" + id)));
            Map<String, String> environment = new HashMap<>();
            nodes.settings
                    .get(0)
                    .forEach((key, value) -> environment.put(
                            "RAFTLOG_" + key.toUpperCase(Locale.ROOT).replace('.', '_'), value));
            if (layout == Layout.WITHOUT_CA_FILE) {
                environment.put("RAFTLOG_CA_FILE", "elsewhere1");
            }
            var onNode = new Operator(folder, environment, "");
            Files.writeString(folder.resolve("password"), PASSWORD);

            onNode.run("user create ann --admin --password-from password -b " + nodes.address("default", 2));
            var health = request("http://" + nodes.node(1).httpAddress().orElseThrow() + "/health/cluster");
            eventually().until(() -> send(health).statusCode() == 200);
            assertThat(onNode.run("cluster health")).doesNotContain("expires");

            String console = nodes.consoles.get(0).url();
            String cookie = send(request(console + "/login").POST(form("user", "ann", "password", PASSWORD)))
                    .headers()
                    .firstValue("Set-Cookie")
                    .orElseThrow();
            eventually()
                    .untilAsserted(() -> assertThat(text(send(request(console).header("Cookie", cookie))
                                    .body()))
                            .contains("3/3 nodes"));

            if (layout == Layout.WITHOUT_CLUSTER_FILE) {
                company.issue(folder.resolve("app"), "CN=app,O=corp", "spiffe://corp/app");
                assertThat(onNode.run("whoami --tls-certificate app/tls.crt --tls-key app/tls.key"))
                        .contains("CN=app,O=corp");
            }
        }
    }

    private static Map<String, String> settings(Layout layout, Path secret) {
        Map<String, String> settings = new HashMap<>(Map.of("cluster.id", "prod", "console.listen", "127.0.0.1:0"));
        String prefix = layout == Layout.WITHOUT_CLUSTER_FILE ? "raft." : "";
        settings.put(prefix + "tls.certificate", secret + "/tls.crt");
        settings.put(prefix + "tls.key", secret + "/tls.key");
        if (layout == Layout.WITHOUT_CLUSTER_FILE) {
            settings.put("security.file", "");
            settings.put("raft.tls.ca", secret + "/ca.crt");
            settings.put("tls.client.ca", secret + "/ca.crt");
        }
        return settings;
    }

    private static HttpRequest.Builder request(String url) {
        return HttpRequest.newBuilder(URI.create(url));
    }
}
