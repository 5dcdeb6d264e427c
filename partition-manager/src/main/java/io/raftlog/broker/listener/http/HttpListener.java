package io.raftlog.broker.listener.http;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftlog.broker.listener.network.BoundedAcceptor;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.common.DaemonThreads;
import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves short documents to {@code GET} requests. Callers are not authenticated, and cannot change anything.
 *
 * <p>The listener has its own threads, so that a busy or stuck node can still report its state. One thread serves all
 * connections. Each page is rendered by at most one other thread, and concurrent callers share the result. So neither
 * slow callers nor a flood of requests for another page can delay a health check.
 *
 * <p>Thread-safe.
 */
public final class HttpListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HttpListener.class);

    private final Map<String, Page> pages = new ConcurrentHashMap<>();
    private final ExecutorService renderers = Executors.newCachedThreadPool(DaemonThreads.numbered("raftlog-pages"));
    private final EventLoopGroup network = new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("raftlog-http", true), NioIoHandler.newFactory());
    private final NodeAddress listen;
    private final Channel server;

    /** The page at one path. Concurrent requests for it share one rendering. Confined to the event loop. */
    private final class Page {
        private final String path;
        private final Supplier<CompletableFuture<HttpPage>> source;
        private final Map<Object, CompletableFuture<HttpPage>> callers = new HashMap<>();
        private boolean rendering;

        Page(String path, Supplier<CompletableFuture<HttpPage>> source) {
            this.path = path;
            this.source = source;
        }

        /**
         * Starts rendering, or joins the rendering in progress. If the caller cancels the returned future, the page
         * forgets that caller at once.
         */
        CompletableFuture<HttpPage> render() {
            var caller = new CompletableFuture<HttpPage>();
            var key = new Object();
            callers.put(key, caller);
            caller.whenComplete((page, cancelled) -> callers.remove(key));
            if (!rendering) {
                rendering = true;
                CompletableFuture.supplyAsync(source, renderers)
                        .thenCompose(page -> page)
                        .orTimeout(HttpConnection.RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .exceptionally(this::failed)
                        .thenAcceptAsync(this::rendered, network);
            }
            return caller;
        }

        private HttpPage failed(Throwable failure) {
            if (failure instanceof TimeoutException) {
                return HttpPage.text(503, "timed out");
            }
            LOG.error("cannot serve {}", path, failure);
            return HttpPage.text(500, "failed: see the node's log");
        }

        private void rendered(HttpPage page) {
            rendering = false;
            List.copyOf(callers.values()).forEach(caller -> caller.complete(page));
        }
    }

    private HttpListener(NodeAddress listen, NodeBudgets budgets) throws IOException {
        this.listen = listen;
        this.server = BoundedAcceptor.bind(
                listen,
                network,
                budgets.httpConnections(),
                (connection, slot) -> HttpConnection.addTo(connection, slot, budgets.responses(), this::render));
    }

    /** @throws IOException if the address cannot be bound */
    public static HttpListener start(NodeAddress listen, NodeBudgets budgets) throws IOException {
        return new HttpListener(listen, budgets);
    }

    /**
     * Serves a path from now on, replacing an earlier page.
     *
     * @param page called on a thread of this listener; its future may complete on any thread
     */
    public void serve(String path, Supplier<CompletableFuture<HttpPage>> page) {
        pages.put(path, new Page(path, page));
    }

    private CompletableFuture<HttpPage> render(String path) {
        Page page = pages.get(path);
        return page != null
                ? page.render()
                : CompletableFuture.completedFuture(HttpPage.text(
                        404, "not found; available paths: " + String.join(" ", new TreeSet<>(pages.keySet()))));
    }

    /** The address that this server listens on, with the bound port if port 0 was requested. */
    public NodeAddress address() {
        return new NodeAddress(listen.host(), ((InetSocketAddress) server.localAddress()).getPort());
    }

    @Override
    public void close() {
        server.close().syncUninterruptibly();
        network.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
        renderers.shutdownNow();
    }
}
