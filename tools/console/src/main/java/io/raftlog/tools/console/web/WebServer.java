package io.raftlog.tools.console.web;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.common.DaemonThreads;
import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The console's HTTP server. It has threads of its own, and its connections, threads and bodies are bounded. So a
 * hostile caller can keep the console busy, but not the node that runs it.
 *
 * <p>Thread-safe.
 */
public final class WebServer implements AutoCloseable {
    public static final int MAX_BODY_BYTES = 1 << 20;
    private static final int MAX_THREADS = 12;

    /** The JDK's server reads its limits once, from system properties. Times are in seconds. */
    private static final Map<String, String> LIMITS = Map.of(
            "jdk.httpserver.maxConnections", "256",
            "sun.net.httpserver.maxReqHeaderSize", "131072",
            "sun.net.httpserver.maxReqTime", "30",
            "sun.net.httpserver.maxRspTime", "120",
            "sun.net.httpserver.nodelay", "true");

    /**
     * @param listen the port may be 0
     * @param hosts the accepted values of the Host header, besides {@code localhost} and IP addresses
     * @param peers other consoles of the cluster, with the same scheme. This one may be among them
     * @param tls null for plain HTTP
     * @param needsLogin asked for each request, because a running cluster can be secured
     * @param cluster called for each new session. Its TLS is used only with a login, and its credentials never
     */
    public record Settings(
            NodeAddress listen,
            Access access,
            Set<String> hosts,
            List<NodeAddress> peers,
            @Nullable SSLContext tls,
            BooleanSupplier needsLogin,
            Supplier<ClientConfig> cluster) {
        String scheme() {
            return tls == null ? "http://" : "https://";
        }
    }

    private final Settings settings;
    private final HttpServer server;
    private final Sessions sessions;
    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
            MAX_THREADS,
            MAX_THREADS,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            DaemonThreads.numbered("raftlog-console"));
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raftlog-console-sessions"));

    /**
     * Starts to serve. The cluster need not be running.
     *
     * @param connector usually {@link RaftlogClient#connect(ClientConfig)}
     * @throws IOException if the address cannot be bound
     */
    public WebServer(Settings settings, List<Section> sections, Function<ClientConfig, RaftlogClient> connector)
            throws IOException {
        LIMITS.forEach(System.getProperties()::putIfAbsent);
        this.settings = settings;
        this.server = bind(settings);
        this.sessions = new Sessions(settings.cluster(), connector, InstantSource.system());
        threads.allowCoreThreadTimeOut(true);
        timer.scheduleWithFixedDelay(sessions::endIdle, 1, 1, TimeUnit.MINUTES);
        var site = new Exchange.Site(settings, sections, sessions, new Guard(settings.hosts()));
        server.createContext("/", http -> {
            try (http) {
                new Exchange(site, http).serve();
            }
        });
        server.setExecutor(threads);
        server.start();
    }

    private static HttpServer bind(Settings settings) throws IOException {
        var address = new InetSocketAddress(
                settings.listen().host(), settings.listen().port());
        if (settings.tls() == null) {
            return HttpServer.create(address, 0);
        }
        HttpsServer server = HttpsServer.create(address, 0);
        server.setHttpsConfigurator(new HttpsConfigurator(settings.tls()));
        return server;
    }

    /** Such as {@code http://127.0.0.1:9400}, with the bound port. */
    public String url() {
        return url(settings.listen().host());
    }

    /** Like {@link #url()}, with another name of this machine. */
    public String url(String host) {
        return settings.scheme() + new NodeAddress(host, server.getAddress().getPort());
    }

    @Override
    public void close() {
        server.stop(0);
        timer.shutdownNow();
        threads.shutdownNow();
        sessions.close();
    }
}
