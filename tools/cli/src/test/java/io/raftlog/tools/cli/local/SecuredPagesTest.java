package io.raftlog.tools.cli.local;

import static io.raftlog.broker.TestCluster.eventually;
import static io.raftlog.tools.console.TestConsole.form;
import static io.raftlog.tools.console.TestConsole.send;
import static io.raftlog.tools.console.TestConsole.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.model.Acl;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.PatternType;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.Slow;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.console.faults.FaultsPage;
import io.raftlog.tools.console.faults.VerifyPages;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.WebServer;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the permissions of Records, Raft, Nodes and Faults. Each refused request succeeds for another user. */
@Slow("starts two nodes")
class SecuredPagesTest {
    private static final String PASSWORD = "correct horse battery";
    private static final String SECRET = "the price of tea";
    private static final String DENIED = ErrorCode.NOT_AUTHORIZED.label();

    private static SecuredNodes nodes;
    private static RaftlogClient admin;

    /** The pages of a secured local cluster that never starts. The two nodes check its logins and permissions. */
    private static WebServer localConsole;

    /** A browser that has logged in. */
    private record Visitor(String url, String user, String cookie) {
        static Visitor of(String user) throws Exception {
            return at(nodes.consoles.get(0), user);
        }

        static Visitor at(WebServer console, String user) throws Exception {
            var login = HttpRequest.newBuilder(URI.create(console.url() + "/login"))
                    .POST(form("user", user, "password", PASSWORD));
            String cookie = eventually()
                    .until(
                            () -> send(login).headers().firstValue("Set-Cookie").orElse(""),
                            header -> !header.isEmpty());
            return new Visitor(console.url(), user, cookie.split(";", 2)[0]);
        }

        HttpRequest.Builder request(String path) {
            return HttpRequest.newBuilder(URI.create(url + path))
                    .header("Cookie", cookie)
                    .header(
                            "Authorization",
                            "Basic " + Base64.getEncoder().encodeToString((user + ":" + PASSWORD).getBytes(UTF_8)));
        }

        HttpResponse<String> get(String path) throws Exception {
            return send(request(path));
        }

        HttpResponse<String> post(String path, String... fields) throws Exception {
            return send(request(path).POST(form(fields)));
        }

        HttpResponse<String> produce(String topic, String value) throws Exception {
            return send(request("/api/topics/" + topic + "/records")
                    .POST(HttpRequest.BodyPublishers.ofString("{\"value\":\"" + value + "\"}")));
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        nodes = new SecuredNodes(folder);
        nodes.start(
                2,
                id -> Map.of(
                        "console.listen",
                        "127.0.0.1:0",
                        "default.replication.factor",
                        "1",
                        "console.peers",
                        "rl2.example:9400"));
        admin = RaftlogClient.connect(nodes.admin());
        for (String topic : List.of("shop-read", "shop-written", "hidden")) {
            admin.admin()
                    .createTopic(NewTopic.of(topic).withPartitions(1).withReplicationFactor(1))
                    .get();
        }
        createUser("reader", List.of(Operation.READ), List.of());
        createUser("writer", List.of(Operation.WRITE), List.of());
        createUser("monitor", List.of(Operation.DESCRIBE), List.of(Operation.DESCRIBE));
        createUser("operator", List.of(Operation.DESCRIBE), List.of(Operation.ALTER));
        var local = LocalCluster.create(folder.resolve("local"), LocalCluster.Layout.DEFAULT.withSecure(true));
        localConsole = new WebServer(
                new WebServer.Settings(
                        new NodeAddress("127.0.0.1", 0),
                        Access.CHANGE,
                        Set.of(),
                        List.of(),
                        null,
                        false,
                        () -> true,
                        nodes::withoutLogin),
                List.of(
                        FaultsPage.section(local, Optional.empty()),
                        VerifyPages.section(local, folder.resolve("verify"))),
                RaftlogClient::connect);
    }

    private static void createUser(String user, List<Operation> onShopTopics, List<Operation> onCluster)
            throws Exception {
        List<Acl> acls = Stream.concat(
                        onShopTopics.stream()
                                .map(each -> Acl.allow(user, each, ResourceType.TOPIC, "shop-", PatternType.PREFIXED)),
                        onCluster.stream()
                                .map(each -> Acl.allow(
                                        user, each, ResourceType.CLUSTER, Acl.CLUSTER_NAME, PatternType.LITERAL)))
                .toList();
        admin.admin().security().createUser(user, PASSWORD, acls).get();
        // Each node checks permissions with its own copy of the metadata.
        for (WebServer console : nodes.consoles) {
            Visitor.at(console, user);
        }
    }

    @AfterAll
    static void stop() {
        localConsole.close();
        admin.close();
        nodes.close();
    }

    @Test
    void recordsNeedRead() throws Exception {
        Visitor writer = Visitor.of("writer");
        Visitor reader = Visitor.of("reader");
        assertThat(writer.produce("shop-read", SECRET).statusCode()).isEqualTo(200);
        String records = "/topics/shop-read/records";

        for (String path :
                List.of(records, records + "/rows", records + "/0/0", records + "/0/0/download", "/api" + records)) {
            eventually()
                    .untilAsserted(
                            () -> assertThat(reader.get(path).body()).as(path).contains(SECRET));
            assertThat(writer.get(path).body()).as(path).contains(DENIED).doesNotContain(SECRET);
        }
    }

    @Test
    void writingNeedsWrite() throws Exception {
        Visitor reader = Visitor.of("reader");

        assertDenied(reader.produce("shop-written", "refused"));
        assertDenied(reader.post("/topics/shop-written/records", "value", "refused"));

        assertThat(Visitor.of("writer").produce("shop-written", "first").body())
                .contains("\"written\"", "\"offset\":0");
    }

    @Test
    void raftAndNodesNeedDescribeOnTheClusterAndNameOnlyTheTopicsOfTheUser() throws Exception {
        Visitor reader = Visitor.of("reader");
        Visitor monitor = Visitor.of("monitor");

        for (String path : List.of("/raft", "/raft/elections", "/nodes", "/nodes/1")) {
            eventually().untilAsserted(() -> assertDenied(reader.get(path)));
            assertThat(monitor.get(path).statusCode()).as(path).isEqualTo(200);
        }
        for (String path : List.of("/raft", "/raft/elections")) {
            eventually()
                    .untilAsserted(() -> assertThat(monitor.get(path).body()).contains("shop-read/0"));
            assertThat(text(monitor.get(path).body())).doesNotContain("hidden/0");
        }
    }

    @Test
    void aDrainNeedsAlterAndMovesTheReplicasOnlyWhenItIsApplied() throws Exception {
        Visitor operator = Visitor.of("operator");
        int drained = hostOfReplica();
        String drain = "/nodes/" + drained + "/drain";

        assertThat(text(operator.post(drain).body()))
                .contains("shop-written/0 " + drained + " " + (3 - drained), "nothing has changed yet");
        assertDenied(Visitor.of("monitor").post(drain, "apply", "true"));
        assertThat(admin.admin().placement().describe().get().moves()).isEmpty();
        assertThat(hostOfReplica()).isEqualTo(drained);

        assertThat(operator.post(drain, "apply", "true").statusCode()).isEqualTo(303);

        eventually().untilAsserted(() -> {
            assertThat(hostOfReplica()).isEqualTo(3 - drained);
            assertThat(admin.admin().placement().describe().get().moves()).isEmpty();
        });
    }

    private static int hostOfReplica() throws Exception {
        return admin.admin()
                .describeTopic("shop-written")
                .get()
                .topic()
                .partitions()
                .get(0)
                .replicas()
                .get(0);
    }

    @Test
    void faultsAndReportsNeedAlterOnTheCluster() throws Exception {
        Visitor monitor = Visitor.at(localConsole, "monitor");
        Visitor operator = Visitor.at(localConsole, "operator");

        for (String action : List.of("kill", "pause", "resume", "restart", "start", "writer")) {
            assertDenied(monitor.post("/faults", action, "9"));
        }
        assertDenied(monitor.get("/verify"));

        assertThat(operator.post("/faults", "kill", "2").body()).contains("node 2 is not running");
        assertThat(operator.get("/verify").body()).contains("no report yet");
    }

    @Test
    void withoutARunningNodeFaultsOffersTheCommandInsteadOfAButton() throws Exception {
        String page = Visitor.at(localConsole, "operator").get("/faults").body();

        assertThat(text(page)).containsPattern("No node can check your permission[^<]*? raftlog local start");
        assertThat(page).contains("<button name=\"start\" value=\"all\" disabled>");
    }

    @Test
    void aPageLinksToItselfOnOtherNodesOnlyAfterALogin() throws Exception {
        Visitor monitor = Visitor.of("monitor");

        assertThat(monitor.get("/topics?q=shop").body()).contains("href=\"http://rl2.example:9400/topics?q=shop\"");
        assertThat(new Visitor(monitor.url(), "", "none=").get("/topics").body())
                .contains("Log in")
                .doesNotContain("rl2.example");
    }

    private static void assertDenied(HttpResponse<String> response) {
        assertThat(response.statusCode()).as(text(response.body())).isEqualTo(403);
        assertThat(response.body()).contains(DENIED);
    }
}
