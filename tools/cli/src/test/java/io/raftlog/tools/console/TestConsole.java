package io.raftlog.tools.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.Node;
import io.raftlog.broker.TestCluster;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.model.NodeAddress;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.cli.ShellWords;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.WebServer;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;

/**
 * One node in this process, and its console without a browser. Every command that a page shows must parse.
 *
 * <p>Thread-safe.
 */
public final class TestConsole implements AutoCloseable {
    /** The commands demo and verify are in a later module, where {@code CommandModelRules} checks that they exist. */
    private static final Pattern COMMAND = Pattern.compile("<code data-command>(raftlog (?!demo|verify)[^<]*)</code>");

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** The names of the methods of {@link Admin} that the console has called. */
    public final Queue<String> adminCalls = new ConcurrentLinkedQueue<>();

    public final RaftlogClient client;
    private final TestCluster cluster;
    private final Node node;
    private final List<WebServer> servers = new ArrayList<>();

    public TestConsole(Path folder) throws Exception {
        this(folder, Map.of());
    }

    public TestConsole(Path folder, Map<String, String> overrides) throws Exception {
        cluster = new TestCluster(folder, 1)
                .withKafka()
                .with(Map.of("default.replication.factor", "1"))
                .with(overrides)
                .start();
        node = cluster.node(1);
        ClientConfig config = ClientConfig.of(List.of(node.address()));
        client = RaftlogClient.connect(config);
        for (Access access : Access.values()) {
            servers.add(new WebServer(
                    new WebServer.Settings(
                            new NodeAddress("127.0.0.1", 0),
                            access,
                            Set.of("console.example"),
                            List.of(),
                            null,
                            false,
                            () -> false,
                            () -> config),
                    Console.sections(RecordDecoder.of(
                            overrides.getOrDefault("console.schema.registry.url", ""), Optional.empty())),
                    each -> recording(RaftlogClient.class, RaftlogClient.connect(each))));
        }
    }

    private <T> T recording(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (type == Admin.class) {
                        adminCalls.add(method.getName());
                    }
                    try {
                        Object result = method.invoke(target, arguments);
                        return result instanceof Admin admin ? recording(Admin.class, admin) : result;
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                }));
    }

    public String kafkaServers() {
        return node.kafkaAddress().orElseThrow().toString();
    }

    public String bootstrapServers() {
        return node.address().toString();
    }

    /** The address of the console that has this access. */
    public String url(Access access) {
        return servers.get(List.of(Access.values()).indexOf(access)).url();
    }

    public HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(url(Access.CHANGE) + path));
    }

    /** Returns a page, which must have the status 200. */
    public String page(String path) throws IOException, InterruptedException {
        HttpResponse<String> response = get(path);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.body();
    }

    public HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return send(request(path));
    }

    /** Posts a form of names and values. A redirect is not followed. */
    public HttpResponse<String> post(String path, String... fields) throws IOException, InterruptedException {
        return send(request(path).POST(form(fields)));
    }

    public static HttpRequest.BodyPublisher form(String... fields) {
        var form = new StringJoiner("&");
        for (int i = 0; i < fields.length; i += 2) {
            form.add(fields[i] + "=" + URLEncoder.encode(fields[i + 1], UTF_8));
        }
        return HttpRequest.BodyPublishers.ofString(form.toString());
    }

    public static HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response =
                HTTP.send(request.timeout(TestCluster.TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
        for (var command = COMMAND.matcher(response.body()); command.find(); ) {
            ShellWords.assertParses(unescape(command.group(1)));
        }
        return response;
    }

    /** Returns the words of a page as a reader sees them. */
    public static String text(String html) {
        return unescape(html.replaceAll("<[^>]*>", " ").replaceAll("\\s+", " "));
    }

    static String unescape(String html) {
        return html.replace("&lt;", "<")
                .replace("&gt;", ">")
                .replace("&#34;", "\"")
                .replace("&#39;", "'")
                .replace("&amp;", "&");
    }

    @Override
    public void close() {
        servers.forEach(WebServer::close);
        client.close();
        cluster.close();
    }
}
