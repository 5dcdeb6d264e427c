package io.raftlog.tools.cli.local;

import io.raftlog.broker.Node;
import io.raftlog.broker.TestCluster;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.Tls;
import io.raftlog.common.OwnerOnly;
import io.raftlog.model.NodeAddress;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tools.console.web.WebServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Nodes in this process that enforce security, for tests with the SDK and with commands. Confined to the test's thread. */
public final class SecuredNodes implements AutoCloseable {

    public final ClusterAuthority authority = ClusterAuthority.create(Instant.now());
    private final Path folder;
    private final TestCluster nodes;

    final List<WebServer> consoles = new ArrayList<>();
    final List<Map<String, String>> settings = new ArrayList<>();

    public SecuredNodes(Path folder) {
        this.folder = folder;
        this.nodes = new TestCluster(folder, 1);
    }

    /** Writes {@code cluster.pem} to the folder, starts the nodes, and waits until they are ready. */
    public void start(int count, IntFunction<Map<String, String>> overrides) throws Exception {
        Path file = folder.resolve("cluster.pem");
        OwnerOnly.write(file, authority.toPem());
        String founders = IntStream.rangeClosed(1, count)
                .mapToObj(id -> id + "@" + address("raft", id))
                .collect(Collectors.joining(","));
        for (int id = 1; id <= count; id++) {
            Map<String, String> settings = nodes.settings(id);
            settings.put("cluster.nodes", founders);
            settings.put("listen", address("default", id).toString());
            settings.put("security.file", file.toString());
            settings.putAll(overrides.apply(id));
            this.settings.add(settings);
            NodeConfig config = NodeConfig.of(settings);
            Node node = nodes.launch(id, settings);
            node.serveClusterHealth(new ClusterCheck(node, config)::check);
            Optional.ofNullable(NodeConsole.start(node, config)).ifPresent(consoles::add);
        }
        nodes.start();
    }

    Node node(int id) {
        return nodes.node(id);
    }

    void stop(int id) {
        nodes.stop(id);
    }

    /** Starts a stopped node again, and does not wait until it is ready. */
    void launch(int id) throws Exception {
        nodes.launch(id, settings.get(id - 1));
    }

    /** Gets a page of node 1's HTTP port; without a login if the user is empty. */
    HttpResponse<String> get(String scheme, String path, String user, String password) throws Exception {
        KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
        authorities.load(null, null);
        authorities.setCertificateEntry("ca", authority.certificates().get(0));
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(authorities);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create(scheme + "://" + nodes.node(1).httpAddress().orElseThrow() + path))
                .timeout(TestCluster.TIMEOUT);
        if (!user.isEmpty()) {
            byte[] pair = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
            request.header("Authorization", "Basic " + Base64.getEncoder().encodeToString(pair));
        }
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(tls)
                .build()
                .send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    /** Returns a free loopback address, which stays the same for this listener of the node. */
    public NodeAddress address(String listener, int id) {
        return new NodeAddress("127.0.0.1", nodes.port(listener, id));
    }

    /** A client of node 1's default listener that trusts the cluster's CA, and has no credentials. */
    ClientConfig withoutLogin() {
        return ClientConfig.of(List.of(address("default", 1))).withTls(Tls.trusting(authority.certificates()));
    }

    ClientConfig admin() {
        return withoutLogin()
                .withCredentials(Credentials.certificate(() -> entry(authority.issueAdmin(Instant.now()))));
    }

    static KeyStore.PrivateKeyEntry entry(CertifiedKey key) {
        return new KeyStore.PrivateKeyEntry(key.key(), key.chain().toArray(X509Certificate[]::new));
    }

    @Override
    public void close() {
        consoles.forEach(WebServer::close);
        nodes.close();
    }
}
