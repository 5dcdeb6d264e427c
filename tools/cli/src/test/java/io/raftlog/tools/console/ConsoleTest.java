package io.raftlog.tools.console;

import static io.raftlog.tools.console.TestConsole.send;
import static io.raftlog.tools.console.TestConsole.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.TestCluster;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.UserListing;
import io.raftlog.model.Acl;
import io.raftlog.tier.Slow;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.WebServer;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What holds for every route of the console, and the pages of the overview and of users. */
@Slow("requests every route of a node's console")
class ConsoleTest {
    private static final Map<String, String> EXISTING =
            Map.of("topic", "orders", "node", "1", "partition", "0", "offset", "0");
    private static final String SECRET = "a-secret-value";

    private static TestConsole console;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        console = new TestConsole(folder);
        console.client
                .admin()
                .createTopic(NewTopic.of("orders").withPartitions(1))
                .get();
        try (var producer =
                console.client.producer(Serdes.string(), Serdes.string()).build()) {
            producer.send("orders", "ann", SECRET).get();
        }
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    private static List<Route> routes() {
        return Console.sections(RecordDecoder.NONE).stream()
                .flatMap(section -> section.routes().stream())
                .toList();
    }

    private static HttpRequest.Builder request(Access access, Route route, Map<String, String> values, String other) {
        String path = Pattern.compile("/\\{(\\w+)}")
                .matcher(route.pattern())
                .replaceAll(variable -> Links.to(values.getOrDefault(variable.group(1), other)));
        return HttpRequest.newBuilder(URI.create(console.url(access) + path))
                .method(route.method(), HttpRequest.BodyPublishers.noBody());
    }

    @Test
    void aRouteIsRefusedExactlyIfItNeedsMoreAccess() throws Exception {
        for (Access access : Access.values()) {
            for (Route route : routes()) {
                HttpResponse<String> response = send(request(access, route, EXISTING, "x"));

                assertThat(response.statusCode() == 403)
                        .as("%s with %s: %s", route, access, response.body())
                        .isEqualTo(!access.includes(route.access()));
                assertThat(response.statusCode())
                        .as("%s: %s", route, response.body())
                        .isNotEqualTo(500);
                assertThat(response.headers()
                                .firstValue("Content-Security-Policy")
                                .orElseThrow())
                        .startsWith("default-src 'self';");
                if (access == Access.STATUS) {
                    assertThat(response.body()).as("%s", route).doesNotContain(SECRET);
                }
            }
        }
    }

    @Test
    void hostileNamesStayTextAndBreakNoRoute() throws Exception {
        for (String name : List.of("<img src=x>'\"$(true)", "--help", "..", "-1", "99999999999999999999")) {
            for (Route route : routes()) {
                HttpResponse<String> response = send(request(Access.CHANGE, route, Map.of(), name));

                assertThat(response.statusCode())
                        .as("%s with %s: %s", route, name, response.body())
                        .isNotEqualTo(500);
                if (!route.pattern().startsWith("/api/")) {
                    assertThat(response.body()).as("%s", route).doesNotContain("<img src=x>");
                }
            }
        }
    }

    @Test
    void noOtherSiteCanPost() throws Exception {
        List<List<String>> foreign = List.of(
                List.of("Sec-Fetch-Site", "same-site"),
                List.of("Sec-Fetch-Site", "cross-site"),
                List.of("Origin", "http://127.0.0.1:1"),
                List.of("Origin", "null"));
        for (Route route :
                routes().stream().filter(route -> !route.method().equals("GET")).toList()) {
            assertThat(route.access()).isEqualTo(Access.CHANGE);
            for (List<String> header : foreign) {
                HttpResponse<String> response =
                        send(request(Access.CHANGE, route, EXISTING, "x").header(header.get(0), header.get(1)));

                assertThat(response.body())
                        .as("%s with %s", route, header)
                        .contains("another site has sent this request");
            }
        }
        var own = console.request("/users")
                .header("Origin", console.url(Access.CHANGE))
                .POST(TestConsole.form("user", "ann"));
        assertThat(send(own).statusCode()).isEqualTo(200);
    }

    @Test
    void aReboundHostNameGetsNothing() throws Exception {
        for (String host : List.of("evil.example", "localhost.evil.example:9400", "127.0.0.1.evil.example", "")) {
            assertThat(get("/", host)).as(host).startsWith("HTTP/1.1 403").doesNotContain("orders");
        }
        for (String host : List.of("localhost:1", "Console.Example", "10.0.0.1:9400", "[::1]:9400")) {
            assertThat(get("/", host)).as(host).startsWith("HTTP/1.1 200");
        }
    }

    @Test
    void malformedRequestsAreRefused() throws Exception {
        for (String path : List.of(
                "/assets/../Exchange.class", "/assets/Exchange.class", "/assets/x.css", "/nothing", "/users/a/b/c/d")) {
            assertThat(get(path, "localhost")).as(path).startsWith("HTTP/1.1 404");
        }
        assertThat(send(console.request("/users").POST(HttpRequest.BodyPublishers.ofString("user=%zz")))
                        .statusCode())
                .isEqualTo(400);
        var tooLarge = HttpRequest.BodyPublishers.ofByteArray(new byte[WebServer.MAX_BODY_BYTES + 1]);
        assertThat(send(console.request("/api/nothing").POST(tooLarge)).statusCode())
                .isEqualTo(413);
    }

    @Test
    void aRequestCannotMultiplyItsSize() throws Exception {
        String manyNames = IntStream.range(0, 20_000).mapToObj(i -> "a" + i).collect(Collectors.joining("&"));
        byte[] invalid = new byte[200_000];
        Arrays.fill(invalid, (byte) 0xff);

        assertThat(send(console.request("/users").POST(HttpRequest.BodyPublishers.ofString(manyNames)))
                        .body())
                .contains("more than 5000 parameters");
        assertThat(send(console.request("/topics").method("GET", HttpRequest.BodyPublishers.ofByteArray(invalid)))
                        .statusCode())
                .isEqualTo(200);
        assertThat(console.get("/topics?x=" + "%FF".repeat(30_000)).body())
                .contains("too long")
                .hasSizeLessThan(200_000);
    }

    @Test
    void aConnectionOutlivesARequestWhoseBodyIsIgnored() throws Exception {
        URI server = URI.create(console.url(Access.CHANGE));
        String head = "GET /topics HTTP/1.1\r\nHost: localhost\r\n";
        String requests =
                head + "Content-Length: 200000\r\n\r\n" + "x".repeat(200_000) + head + "Connection: close\r\n\r\n";
        try (var socket = new Socket(server.getHost(), server.getPort())) {
            socket.getOutputStream().write(requests.getBytes(UTF_8));

            assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
                    .containsSubsequence("HTTP/1.1 200", "</html>", "HTTP/1.1 200", "</html>");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "\u0016",
                "GET / HTTP/1.1\r\nHo",
                "POST /users HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nx",
                "GET /assets/htmx.js HTTP/1.1\r\nHost: localhost\r\n\r\n"
            })
    void idleAndSlowConnectionsGiveWay(String sent) throws Exception {
        URI server = URI.create(console.url(Access.CHANGE));
        List<Socket> stalled = new ArrayList<>();
        try {
            for (int i = 0; i < 300; i++) {
                stalled.add(new Socket(server.getHost(), server.getPort()));
                stalled.get(i).getOutputStream().write(sent.getBytes(UTF_8));
            }

            assertThat(get("/topics", "localhost")).startsWith("HTTP/1.1 200");
        } finally {
            for (Socket socket : stalled) {
                socket.close();
            }
        }
    }

    @Test
    void aClientThatSendsWithoutReadingIsCutOff() throws Exception {
        URI server = URI.create(console.url(Access.CHANGE));
        byte[] requests =
                "GET / HTTP/1.1\r\nExpect: 100-continue\r\n\r\n".repeat(1_000).getBytes(UTF_8);
        try (var socket = new Socket(server.getHost(), server.getPort())) {
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 1_000; i++) {
                            socket.getOutputStream().write(requests);
                        }
                    })
                    .isInstanceOf(IOException.class);
        }
    }

    private static String get(String path, String host) throws IOException {
        URI server = URI.create(console.url(Access.CHANGE));
        try (var socket = new Socket(server.getHost(), server.getPort())) {
            socket.getOutputStream()
                    .write(("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n")
                            .getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @Test
    void everyAssetOfAPageIsServed() throws Exception {
        List<String> assets = Pattern.compile("/assets/[^\"#]+")
                .matcher(console.page("/"))
                .results()
                .map(found -> found.group())
                .distinct()
                .toList();

        assertThat(assets).contains("/assets/htmx.js");
        for (String asset : assets) {
            assertThat(console.page(asset)).isNotEmpty();
        }
    }

    @Test
    void noTemplateBypassesEscapingOrThePolicy() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("../console/src/main/jte"))) {
            assertThat(files.filter(Files::isRegularFile))
                    .isNotEmpty()
                    .allSatisfy(file -> assertThat(Files.readString(file))
                            .as("%s", file)
                            .doesNotContain("$unsafe", " style=", "<style", "hx-on"));
        }
    }

    @Test
    void theOverviewShowsHealthAndTopics() {
        TestCluster.eventually()
                .untilAsserted(() -> assertThat(text(console.page("/"))).contains("Healthy · 1/1 nodes", "orders"));
    }

    @Test
    void aUserAndItsRulesChangeOnlyWhenThePlanIsApplied() throws Exception {
        var security = console.client.admin().security();

        assertThat(text(console.post("/users", "user", "shop", "writes", "orders.*")
                        .body()))
                .contains("allow write topic orders.*");
        assertThat(security.listUsers().get()).isEmpty();
        console.post("/users", "user", "shop", "writes", "orders.*", "apply", "true");
        assertThat(security.listUsers().get()).extracting(UserListing::name).containsExactly("shop");

        console.post(
                "/users/shop/acls/add",
                "permission",
                "deny",
                "operation",
                "write",
                "type",
                "topic",
                "name",
                "orders.eu",
                "apply",
                "true");
        assertThat(console.page("/users/shop?operation=write&type=topic&name=orders.eu"))
                .contains("Denied.", "<option selected>write<", "value=\"orders.eu\" placeholder");
        assertThat(text(console.page("/users/shop?operation=write&type=topic&name=orders.us")))
                .contains("Allowed.");
        console.post(
                "/users/shop/acls/remove",
                "permission",
                "deny",
                "operation",
                "write",
                "type",
                "topic",
                "name",
                "orders.eu",
                "apply",
                "true");
        assertThat(security.listAcls().get()).hasSize(1).noneMatch(Acl::denies);

        assertThat(console.post("/users/shop/delete", "apply", "true", "confirm", "shoe")
                        .statusCode())
                .isEqualTo(400);
        assertThat(security.listUsers().get()).hasSize(1);
        assertThat(console.post("/users/shop/delete", "apply", "true", "confirm", "shop")
                        .statusCode())
                .isEqualTo(303);
        assertThat(security.listUsers().get()).isEmpty();
    }
}
