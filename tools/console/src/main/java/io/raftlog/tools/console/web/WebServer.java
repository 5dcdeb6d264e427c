package io.raftlog.tools.console.web;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.SlotPool;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.common.DaemonThreads;
import io.raftlog.eventloop.BoundedAcceptor;
import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.List;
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
import org.slf4j.LoggerFactory;

/**
 * The console's HTTP server. It has threads of its own, and its connections, threads and bodies are bounded. So a
 * hostile caller can keep the console busy, but not the node that runs it. Idle and slow connections give way to new
 * ones.
 *
 * <p>Thread-safe.
 */
public final class WebServer implements AutoCloseable {
    public static final int MAX_BODY_BYTES = 1 << 20;
    private static final int MAX_THREADS = 12;

    private static final int MAX_CONNECTIONS = 256;

    /** The memory for requests that are arriving or waiting, and for responses that their clients have not read. */
    private static final int BUFFER_BYTES = 8 << 20;

    /**
     * @param listen the port may be 0
     * @param hosts the accepted values of the Host header, besides {@code localhost} and IP addresses
     * @param peers other consoles of the cluster, with the same scheme. This one may be among them
     * @param tls null for plain HTTP
     * @param behindProxy whether browsers connect with HTTPS to a proxy, which adds {@code X-Forwarded-For}
     * @param needsLogin asked for each request, because a running cluster can be secured
     * @param cluster called for each new session. Its TLS is used only with a login, and its credentials never
     */
    public record Settings(
            NodeAddress listen,
            Access access,
            Set<String> hosts,
            List<NodeAddress> peers,
            @Nullable SSLContext tls,
            boolean behindProxy,
            BooleanSupplier needsLogin,
            Supplier<ClientConfig> cluster) {
        boolean browsersUseTls() {
            return tls != null || behindProxy;
        }

        String scheme() {
            return browsersUseTls() ? "https://" : "http://";
        }
    }

    private final Settings settings;
    private final EventLoopGroup network = new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("raftlog-console-network", true), NioIoHandler.newFactory());
    private final Channel server;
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
        this.settings = settings;
        this.sessions = new Sessions(settings.cluster(), connector, InstantSource.system());
        threads.allowCoreThreadTimeOut(true);
        var failedLogins = new FailedLogins(LoggerFactory.getLogger(FailedLogins.class)::warn, System::nanoTime);
        var site = new Exchange.Site(settings, sections, sessions, failedLogins, new Guard(settings.hosts()));
        var slots = new SlotPool("connections of the console", MAX_CONNECTIONS, Integer.MAX_VALUE, System::nanoTime);
        var memory = new MemoryPool(BUFFER_BYTES);
        try {
            this.server = BoundedAcceptor.bind(
                    settings.listen(),
                    network,
                    slots,
                    (connection, slot) -> WebConnection.addTo(connection, slot, memory, threads, site));
        } catch (IOException e) {
            network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw e;
        }
        timer.scheduleWithFixedDelay(sessions::endIdle, 1, 1, TimeUnit.MINUTES);
    }

    /** Such as {@code http://127.0.0.1:9400}, with the bound port. */
    public String url() {
        return url(settings.listen().host());
    }

    /** Like {@link #url()}, with another name of this machine. */
    public String url(String host) {
        return (settings.tls() == null ? "http://" : "https://")
                + new NodeAddress(host, ((InetSocketAddress) server.localAddress()).getPort());
    }

    @Override
    public void close() {
        if (server.isOpen()) {
            server.close().syncUninterruptibly();
        }
        network.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
        timer.shutdownNow();
        threads.shutdownNow();
        sessions.close();
    }
}
