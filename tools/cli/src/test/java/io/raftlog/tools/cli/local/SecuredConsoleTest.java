package io.raftlog.tools.cli.local;

import static io.raftlog.tools.console.TestConsole.form;
import static io.raftlog.tools.console.TestConsole.send;
import static io.raftlog.tools.console.TestConsole.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.TestCluster;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.model.Acl;
import io.raftlog.model.NodeAddress;
import io.raftlog.tier.Slow;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.console.Console;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import io.raftlog.tools.console.web.WebServer;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console of a node that enforces security. It can do nothing that its user may not. */
@Slow("starts a secured node")
class SecuredConsoleTest {
    private static final String PASSWORD = "correct horse battery";

    private static SecuredNodes nodes;
    private static RaftlogClient admin;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        nodes = new SecuredNodes(folder);
        nodes.start(1, id -> Map.of("console.listen", "127.0.0.1:0", "default.replication.factor", "1"));
        admin = RaftlogClient.connect(nodes.admin());
        for (String user : List.of("ann", "bob", "eve")) {
            admin.admin()
                    .createTopic(NewTopic.of("topic-of-" + user).withPartitions(1))
                    .get();
            Acl own = Acl.allow(
                    user, Acl.Operation.READ, Acl.ResourceType.TOPIC, "topic-of-" + user, Acl.PatternType.LITERAL);
            admin.admin().security().createUser(user, PASSWORD, List.of(own)).get();
        }
    }

    @AfterAll
    static void stop() {
        admin.close();
        nodes.close();
    }

    private static HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(nodes.consoles.get(0).url() + path));
    }

    private static HttpResponse<String> logIn(String user, String password, String next) throws Exception {
        return send(request("/login").POST(form("user", user, "password", password, "next", next)));
    }

    private static String cookieOf(String user) throws Exception {
        String cookie =
                logIn(user, PASSWORD, "/").headers().firstValue("Set-Cookie").orElseThrow();
        assertThat(cookie).contains("HttpOnly", "SameSite=Strict");
        return cookie.split(";")[0];
    }

    private static String page(String path, String cookie) throws Exception {
        return text(send(request(path).header("Cookie", cookie)).body());
    }

    @Test
    void withoutALoginEveryRouteAsksForOne() throws Exception {
        for (Section section : Console.sections(RecordDecoder.NONE)) {
            for (Route route : section.routes()) {
                HttpResponse<String> response = send(
                        request(route.pattern().replaceAll("\\{\\w+}", "1")).method(route.method(), form()));

                assertThat(response.body())
                        .as("%s", route)
                        .containsAnyOf("action=\"/login\"", "needs a login")
                        .doesNotContain("topic-of");
            }
        }
    }

    @Test
    void aWrongPasswordGetsNoSession() throws Exception {
        for (String user : List.of("ann", "nobody", "a:b", "")) {
            HttpResponse<String> response = logIn(user, "wrong", "/");

            assertThat(response.statusCode()).as(user).isEqualTo(403);
            assertThat(response.headers().firstValue("Set-Cookie")).isEmpty();
            assertThat(response.body()).contains("name=\"user\" value=\"" + user + "\"");
        }
    }

    @Test
    void eachUserSeesAndChangesOnlyWhatItMay() throws Exception {
        String ann = cookieOf("ann");
        String bob = cookieOf("bob");

        TestCluster.eventually().untilAsserted(() -> assertThat(page("/", ann)).contains("topic-of-ann"));
        TestCluster.eventually().untilAsserted(() -> assertThat(page("/", bob)).contains("topic-of-bob"));
        assertThat(page("/", bob)).doesNotContain("topic-of-ann");
        var escalation =
                request("/users").header("Cookie", ann).POST(form("user", "root", "role", "admin", "apply", "true"));
        assertThat(send(escalation).statusCode()).isEqualTo(403);
    }

    @Test
    void whatAUserMayNotSeeIsNotCalledAbsentOrHealthy() throws Exception {
        Acl status = Acl.allow(
                "ops", Acl.Operation.DESCRIBE, Acl.ResourceType.CLUSTER, Acl.CLUSTER_NAME, Acl.PatternType.LITERAL);
        admin.admin().security().createUser("ops", PASSWORD, List.of(status)).get();
        String ops = cookieOf("ops");

        TestCluster.eventually()
                .untilAsserted(() -> assertThat(page("/", ops))
                        .contains("Health unknown", "A partial view")
                        .doesNotContain("Healthy"));
        for (String list : List.of("/topics", "/groups", "/transactions", "/raft")) {
            assertThat(page(list, ops)).as(list).contains("may not describe all topics or groups or transactional ids");
        }
    }

    @Test
    void stalledHandshakesDoNotStopAConsoleWithTls() throws Exception {
        SSLContext tls = SSLContext.getInstance("TLS");
        KeyStore authorities = KeyStore.getInstance("JKS");
        authorities.load(null, null);
        authorities.setCertificateEntry("ca", nodes.authority.certificates().get(0));
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(authorities);
        tls.init(new KeyManager[] {nodes.node(1).keyManager().orElseThrow()}, trust.getTrustManagers(), null);
        NodeAddress address = nodes.address("https", 1);
        var settings = new WebServer.Settings(
                address, Access.STATUS, Set.of(), List.of(), tls, false, () -> true, nodes::withoutLogin);
        List<Socket> stalled = new ArrayList<>();
        try (var server = new WebServer(settings, Console.sections(RecordDecoder.NONE), RaftlogClient::connect)) {
            for (int i = 0; i < 300; i++) {
                stalled.add(new Socket(address.host(), address.port()));
                stalled.get(i).getOutputStream().write(0x16);
            }

            assertThat(HttpClient.newBuilder()
                            .sslContext(tls)
                            .build()
                            .send(
                                    HttpRequest.newBuilder(URI.create(server.url()))
                                            .build(),
                                    HttpResponse.BodyHandlers.ofString())
                            .body())
                    .contains("Log in");
        } finally {
            for (Socket socket : stalled) {
                socket.close();
            }
        }
    }

    @Test
    void aLogoutEndsTheSession() throws Exception {
        String cookie = cookieOf("ann");
        assertThat(page("/", cookie)).contains("Log out ann");

        send(request("/logout").header("Cookie", cookie).POST(form()));

        assertThat(page("/", cookie)).contains("Log in").doesNotContain("Log out");
    }

    @Test
    void aDeletedUserIsLoggedOut() throws Exception {
        String cookie = cookieOf("eve");
        TestCluster.eventually()
                .untilAsserted(() -> assertThat(page("/", cookie)).contains("topic-of-eve"));

        admin.admin().security().deleteUser("eve", ChangeMode.APPLY).get();

        TestCluster.eventually()
                .untilAsserted(
                        () -> assertThat(page("/", cookie)).contains("Log in").doesNotContain("topic-of-eve"));
    }

    @Test
    void aLoginLeadsToNoOtherSite() throws Exception {
        for (String next : List.of("//evil.example", "/\\evil.example", "http://evil.example", "/\t/evil.example")) {
            assertThat(logIn("bob", PASSWORD, next).headers().firstValue("Location"))
                    .as(next)
                    .contains("/");
        }
        assertThat(logIn("bob", PASSWORD, "/users?filter=a").headers().firstValue("Location"))
                .contains("/users?filter=a");
    }

    @Test
    void theApiTakesBasicAuthentication() throws Exception {
        for (var attempt : Map.of(PASSWORD, 404, "wrong", 401).entrySet()) {
            String login = Base64.getEncoder().encodeToString(("ann:" + attempt.getKey()).getBytes(UTF_8));

            assertThat(send(request("/api/nothing").header("Authorization", "Basic " + login))
                            .statusCode())
                    .isEqualTo(attempt.getValue());
        }
    }

    @Test
    void aConsoleDoesNotOpenAListenerWithoutLoginsToOtherMachines() throws Exception {
        NodeConfig config = NodeConfig.of(Map.of(
                "cluster.id",
                "c",
                "node.id",
                "1",
                "data.dir",
                "d",
                "cluster.nodes",
                "1@127.0.0.1:9501",
                "listener.default.security",
                "off",
                "console.listen",
                "192.0.2.1:9400"));

        assertThatThrownBy(() -> NodeConsole.start(nodes.node(1), config)).hasMessageContaining("has no logins");
    }

    @Test
    void aConsoleThatOtherMachinesReachShowsOnlyStatusByDefault() throws Exception {
        for (var expected :
                Map.of("0.0.0.0:9400", "status", "127.0.0.1:9400", "change").entrySet()) {
            NodeConfig config = NodeConfig.of(Map.of(
                    "cluster.id",
                    "c",
                    "node.id",
                    "1",
                    "data.dir",
                    "d",
                    "cluster.nodes",
                    "1@127.0.0.1:9501",
                    "console.listen",
                    expected.getKey()));

            assertThat(config.console().orElseThrow().access()).isEqualTo(expected.getValue());
        }
    }
}
