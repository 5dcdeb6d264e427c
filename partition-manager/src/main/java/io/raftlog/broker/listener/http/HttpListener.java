package io.raftlog.broker.listener.http;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftlog.broker.listener.network.HeaderLogin;
import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.broker.listener.network.Transport;
import io.raftlog.broker.login.Session;
import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.eventloop.BoundedAcceptor;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves short documents to {@code GET} requests. Callers cannot change anything, and log in only for restricted pages.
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
    private final Map<String, PageAccess> restricted = new ConcurrentHashMap<>();
    /** Filters the restricted pages for their callers, one at a time. */
    private final KeyedExecutor filters = new KeyedExecutor(renderers);

    private final NodeAddress listen;
    private final Channel server;
    /** Null while the node is starting. */
    private volatile @Nullable HeaderLogin logins;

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
            if (failure instanceof TimeoutException || Futures.cause(failure) instanceof CancellationException) {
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

    private HttpListener(NodeAddress listen, NodeBudgets budgets, ServerTls tls) throws IOException {
        this.listen = listen;
        try {
            this.server = BoundedAcceptor.bind(listen, network, budgets.httpConnections(), (connection, slot) -> {
                HttpConnection.addTo(connection, slot, budgets.responses(), new Requests());
                tls.addTo(connection, ServerTls.Protocol.HTTP);
            });
        } catch (IOException e) {
            network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw e;
        }
    }

    /** @throws IOException if the address cannot be bound */
    public static HttpListener start(NodeAddress listen, NodeBudgets budgets, ServerTls tls) throws IOException {
        return new HttpListener(listen, budgets, tls);
    }

    /**
     * Serves a path from now on, replacing an earlier page.
     *
     * @param page called on a thread of this listener; its future may complete on any thread
     */
    public void serve(String path, Supplier<CompletableFuture<HttpPage>> page) {
        pages.put(path, new Page(path, page));
    }

    /** Like {@link #serve}, but callers must pass {@code checks}, and see only what {@code access} lets them. */
    public void serveRestricted(
            String path, Supplier<CompletableFuture<HttpPage>> page, HeaderLogin checks, PageAccess access) {
        logins = checks;
        restricted.put(path, access);
        serve(path, page);
    }

    private final class Requests implements HttpConnection.Pages {
        @Override
        public CompletableFuture<HttpPage> render(
                String path, Channel connection, Transport transport, @Nullable String authorization) {
            Page page = pages.get(path);
            if (page == null) {
                return CompletableFuture.completedFuture(HttpPage.text(
                        404, "not found; available paths: " + String.join(" ", new TreeSet<>(pages.keySet()))));
            }
            PageAccess access = restricted.get(path);
            if (access == null) {
                return page.render();
            }
            HeaderLogin checks = Objects.requireNonNull(logins);
            var response = new CompletableFuture<HttpPage>();
            checks.login(checks.stranger(connection, transport), transport, authorization)
                    .thenComposeAsync(session -> renderFor(session, page, access, response), network)
                    .exceptionally(failure -> RequestException.find(failure)
                            .map(refused -> refusal(refused.refusal()))
                            .orElseGet(() -> page.failed(failure)))
                    .thenAcceptAsync(response::complete, network);
            return response;
        }

        /** @param response cancelled if the caller leaves; nothing is then done for that caller */
        private CompletableFuture<HttpPage> renderFor(
                Session session, Page page, PageAccess access, CompletableFuture<HttpPage> response) {
            response.whenComplete((sent, cancelled) -> session.close());
            Optional<Refusal> refused = access.refusal(session.caller());
            if (refused.isPresent()) {
                return CompletableFuture.completedFuture(refusal(refused.get()));
            }
            CompletableFuture<HttpPage> whole = page.render();
            response.whenComplete((sent, cancelled) -> whole.cancel(false));
            return whole.thenCompose(rendered -> filters.supply(
                    page, () -> response.isDone() ? rendered : access.visibleTo(session.caller(), rendered)));
        }

        @Override
        public void handshakeFailed(Channel connection, Transport.Refused refused) {
            HeaderLogin checks = logins;
            if (checks != null) {
                checks.report(connection, refused);
            }
        }
    }

    private static HttpPage refusal(Refusal refusal) {
        return switch (refusal.code()) {
            // A challenge would make a browser send the password without TLS.
            case TLS_REQUIRED -> HttpPage.text(403, refusal.code().label() + " this page needs https and a login");
            case NOT_AUTHORIZED -> HttpPage.text(403, refusal.toString());
            default -> HttpPage.text(refusal.code().retriable() ? 503 : 401, refusal.toString());
        };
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
