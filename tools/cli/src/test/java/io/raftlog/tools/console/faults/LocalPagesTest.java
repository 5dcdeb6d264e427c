package io.raftlog.tools.console.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.client.RaftlogClient;
import io.raftlog.model.NodeAddress;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.console.Console;
import io.raftlog.tools.console.TestConsole;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.WebServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests Faults and Verify with a local cluster whose nodes are all stopped. Failovers are tested in a browser. */
class LocalPagesTest {
    private static final String SECRET = "not for the console";

    @TempDir
    private Path folder;

    private Path reports;
    private WebServer server;

    @BeforeEach
    void serve() throws IOException {
        reports = folder.resolve("verify");
        var cluster = LocalCluster.create(folder.resolve("cluster"), LocalCluster.Layout.DEFAULT);
        server = new WebServer(
                new WebServer.Settings(
                        new NodeAddress("127.0.0.1", 0),
                        Access.CHANGE,
                        Set.of(),
                        List.of(),
                        null,
                        false,
                        () -> false,
                        cluster::clientConfig),
                List.of(FaultsPage.section(cluster, Optional.of("my cluster")), VerifyPages.section(cluster, reports)),
                RaftlogClient::connect);
    }

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void theConsoleOfANodeHasNeitherPage() {
        assertThat(Console.sections(RecordDecoder.NONE).stream().flatMap(section -> section.routes().stream()))
                .extracting(Route::pattern)
                .noneMatch(pattern -> pattern.startsWith("/faults") || pattern.startsWith("/verify"));
    }

    @Test
    void withoutAnyNodeThePageOffersToStartThemAll() throws Exception {
        assertThat(text("/faults"))
                .contains("No node responds", "3 nodes are down", "raftlog local start --data 'my cluster'")
                .doesNotContain("0 lost");
    }

    @Test
    void theLoginOfASecuredClusterWithoutANodeNamesTheCommandThatStartsIt() {
        var secured = LocalCluster.create(folder.resolve("secured"), LocalCluster.Layout.DEFAULT.withSecure(true));

        assertThatThrownBy(() -> LocalAdmin.requireNodeForLogin(secured, Optional.of("my cluster")))
                .isInstanceOfSatisfying(
                        RuntimeException.class,
                        thrown -> assertThat(ErrorReport.of(thrown).advice())
                                .containsExactly("start them:  raftlog local start --data 'my cluster'"));
    }

    @Test
    void anActionThatCannotBeDoneIsRefusedWithItsReason() throws Exception {
        assertThat(refusal("kill", "2")).contains("node 2 is not running");
        assertThat(refusal("restart", "4294967297")).contains("has no node 4294967297");
        assertThat(refusal("pause", "two")).contains("must be a whole number");
        assertThat(refusal("writer", "faster")).contains("names no action");
    }

    @Test
    void aReportShowsItsVerdictItsFaultsAndHowToRepeatIt() throws Exception {
        assertThat(text("/verify")).contains("no report yet");

        writeReport(reports.resolve("7-1"));

        assertThat(text("/verify")).contains("7-1", "invalid", "1,234");
        assertThat(text("/verify/7-1")).contains("lost-acked: 2×", "kill <b>node 2", "raftlog verify --seed 7");
        assertThat(get("/verify/7-1").body()).doesNotContain("<b>");
    }

    @Test
    void aTimelineThatIsOpenedByItselfRunsNoScript() throws Exception {
        writeReport(reports.resolve("7-1"));

        HttpResponse<String> timeline = get("/verify/7-1/timeline.svg");

        assertThat(timeline.body()).isEqualTo("<svg/>");
        assertThat(timeline.headers().firstValue("Content-Disposition")).contains("attachment");
        assertThat(timeline.headers().firstValue("Content-Security-Policy").orElseThrow())
                .startsWith("sandbox; default-src 'none'");
    }

    @Test
    void aDamagedReportDoesNotHideTheOthers() throws Exception {
        writeReport(reports.resolve("good"));
        for (String verdict : List.of("{", "{}", "null")) {
            Files.writeString(writeReport(reports.resolve("bad")).resolve("verdict.json"), verdict);

            assertThat(text("/verify")).contains("good invalid", "bad unreadable");
            assertThat(TestConsole.text(get("/verify/bad").body())).contains("the report cannot be read");
        }
    }

    @Test
    void noLinkLeadsOutOfTheDirectory() throws Exception {
        Path outside = writeReport(folder.resolve("outside"));
        Files.writeString(outside.resolve("timeline.svg"), SECRET);
        Files.delete(writeReport(reports.resolve("inside")).resolve("timeline.svg"));
        Files.createSymbolicLink(reports.resolve("inside/timeline.svg"), outside.resolve("timeline.svg"));
        Files.createSymbolicLink(reports.resolve("link"), outside);

        for (String name : List.of("..%2Foutside", outside.toString().replace("/", "%2F"), "link", "inside")) {
            HttpResponse<String> response = get("/verify/" + name + "/timeline.svg");

            assertThat(response.body()).as(name).doesNotContain(SECRET);
            assertThat(response.statusCode()).as(name).isBetween(400, 404);
        }
    }

    private static Path writeReport(Path root) throws IOException {
        var result = new VerifyResult(
                "invalid",
                7,
                60,
                new VerifyResult.Counts(1_234, 0, 1_300, 0, 0, 1_232),
                Map.of(),
                180,
                Map.of("kill", 1L),
                List.of(new VerifyResult.FaultResult("kill", "kill <b>node 2", true, 5, 2, 1, "")),
                Map.of(),
                new VerifyResult.Replicas(6, 4_096, 0),
                Map.of("lost-acked", 2L),
                List.of(),
                List.of(),
                List.of(),
                root.toString());
        Files.createDirectories(root);
        Files.writeString(root.resolve("verdict.json"), Json.indented(result));
        Files.writeString(root.resolve("timeline.svg"), "<svg/>");
        Files.writeString(root.resolve("repro.txt"), "raftlog verify --seed 7\n");
        return root;
    }

    private String refusal(String name, String value) throws Exception {
        HttpResponse<String> response = TestConsole.send(request("/faults").POST(TestConsole.form(name, value)));
        assertThat(response.statusCode()).isBetween(400, 404);
        return TestConsole.text(response.body());
    }

    private String text(String path) throws Exception {
        HttpResponse<String> response = get(path);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return TestConsole.text(response.body());
    }

    private HttpResponse<String> get(String path) throws Exception {
        return TestConsole.send(request(path));
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(server.url() + path));
    }
}
