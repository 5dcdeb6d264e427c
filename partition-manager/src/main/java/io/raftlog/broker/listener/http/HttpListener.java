package io.raftlog.broker.listener.http;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.raftlog.common.DaemonThreads;
import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves short documents to {@code GET} requests. Callers are not authenticated, and cannot change anything.
 *
 * <p>It has its own threads, so that a busy or stuck node can still report its state.
 *
 * <p>Thread-safe.
 */
public final class HttpListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HttpListener.class);
    private static final int THREADS = 8;
    private static final int BACKLOG = 64;

    // The JDK's server reads its limits only from system properties, when the first server is created. Values that the
    // user has set take precedence.
    static {
        limit("jdk.httpserver.maxConnections", 200);
        limit("sun.net.httpserver.maxIdleConnections", 50);
        limit("sun.net.httpserver.maxReqHeaders", 100);
        limit("sun.net.httpserver.maxReqHeaderSize", 16 * 1024);
        // The next two limits are in seconds.
        limit("sun.net.httpserver.maxReqTime", 5);
        limit("sun.net.httpserver.maxRspTime", 30);
    }

    private final HttpServer server;
    private final NodeAddress listen;
    private final ExecutorService executor;
    private final Map<String, Supplier<CompletableFuture<HttpPage>>> pages = new ConcurrentHashMap<>();

    private HttpListener(HttpServer server, NodeAddress listen) {
        this.server = server;
        this.listen = listen;
        this.executor = Executors.newFixedThreadPool(THREADS, DaemonThreads.numbered("raftlog-http"));
    }

    /** @throws IOException if the address cannot be bound */
    public static HttpListener start(NodeAddress listen) throws IOException {
        HttpListener listener = new HttpListener(
                HttpServer.create(new InetSocketAddress(listen.host(), listen.port()), BACKLOG), listen);
        listener.server.setExecutor(listener.executor);
        listener.server.createContext("/", listener::handle);
        listener.server.start();
        return listener;
    }

    /**
     * Serves a path from now on, replacing an earlier page.
     *
     * @param page called on a thread of this listener; its future may complete on any thread
     */
    public void serve(String path, Supplier<CompletableFuture<HttpPage>> page) {
        pages.put(path, page);
    }

    /** The address that this server listens on, with the bound port if port 0 was requested. */
    public NodeAddress address() {
        return new NodeAddress(listen.host(), server.getAddress().getPort());
    }

    @Override
    public void close() {
        server.stop(0);
        executor.shutdownNow();
    }

    private void handle(HttpExchange exchange) {
        String path = exchange.getRequestURI().getPath();
        respond(exchange)
                .whenCompleteAsync(
                        (response, failure) -> {
                            if (failure != null) {
                                LOG.error("cannot serve {}", path, failure);
                            }
                            send(
                                    exchange,
                                    response != null ? response : HttpPage.text(500, "failed: see the node's log"));
                        },
                        executor); // Send on the executor, so that a slow caller cannot block the page's thread.
    }

    private CompletableFuture<HttpPage> respond(HttpExchange exchange) {
        if (!Set.of("GET", "HEAD").contains(exchange.getRequestMethod())) {
            exchange.getResponseHeaders().set("Allow", "GET, HEAD");
            return CompletableFuture.completedFuture(HttpPage.text(405, "only GET and HEAD are supported"));
        }
        Supplier<CompletableFuture<HttpPage>> page =
                pages.get(exchange.getRequestURI().getPath());
        if (page == null) {
            return CompletableFuture.completedFuture(HttpPage.text(
                    404, "not found; available paths: " + String.join(" ", new TreeSet<>(pages.keySet()))));
        }
        try {
            return page.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static void send(HttpExchange exchange, HttpPage response) {
        byte[] body = response.body().getBytes(StandardCharsets.UTF_8);
        boolean hasBody = !exchange.getRequestMethod().equals("HEAD");
        exchange.getResponseHeaders().set("Content-Type", response.contentType());
        try (exchange) {
            exchange.sendResponseHeaders(response.status(), hasBody ? body.length : -1);
            if (hasBody) {
                try (OutputStream out = exchange.getResponseBody()) {
                    out.write(body);
                }
            }
        } catch (IOException e) {
            LOG.debug("{} disconnected before the response", exchange.getRemoteAddress(), e);
        }
    }

    private static void limit(String property, int value) {
        if (System.getProperty(property) == null) {
            System.setProperty(property, Integer.toString(value));
        }
    }
}
