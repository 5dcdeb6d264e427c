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
 * A port that answers {@code GET} with short documents. Callers are not authenticated, and can change nothing.
 *
 * <p>It has threads of its own: a node that is busy or stuck still says so.
 *
 * <p>Thread-safe.
 */
public final class HttpFront implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HttpFront.class);
    private static final int THREADS = 8;
    private static final int BACKLOG = 64;

    // The JDK's server takes its limits from system properties alone, when the first one is made. What a user has set
    // holds.
    static {
        limit("jdk.httpserver.maxConnections", 200);
        limit("sun.net.httpserver.maxIdleConnections", 50);
        limit("sun.net.httpserver.maxReqHeaders", 100);
        limit("sun.net.httpserver.maxReqHeaderSize", 16 * 1024);
        // Seconds.
        limit("sun.net.httpserver.maxReqTime", 5);
        limit("sun.net.httpserver.maxRspTime", 30);
    }

    private final HttpServer server;
    private final NodeAddress listen;
    private final ExecutorService executor;
    private final Map<String, Supplier<CompletableFuture<HttpAnswer>>> pages = new ConcurrentHashMap<>();

    private HttpFront(HttpServer server, NodeAddress listen) {
        this.server = server;
        this.listen = listen;
        this.executor = Executors.newFixedThreadPool(THREADS, DaemonThreads.numbered("raftlog-http"));
    }

    /** @throws IOException if the address cannot be bound */
    public static HttpFront start(NodeAddress listen) throws IOException {
        HttpFront front =
                new HttpFront(HttpServer.create(new InetSocketAddress(listen.host(), listen.port()), BACKLOG), listen);
        front.server.setExecutor(front.executor);
        front.server.createContext("/", front::handle);
        front.server.start();
        return front;
    }

    /**
     * Answers a path from now on.
     *
     * @param page makes the answer, on one of the front's threads; its future may complete on any
     */
    public void serve(String path, Supplier<CompletableFuture<HttpAnswer>> page) {
        pages.put(path, page);
    }

    /** The address it listens on, with the bound port if port 0 was requested. */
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
        answer(exchange)
                .whenCompleteAsync(
                        (answer, failure) -> {
                            if (failure != null) {
                                LOG.error("cannot answer {}", path, failure);
                            }
                            send(
                                    exchange,
                                    answer != null ? answer : HttpAnswer.text(500, "failed: see the node's log"));
                        },
                        executor); // A slow caller must hold up no other thread.
    }

    private CompletableFuture<HttpAnswer> answer(HttpExchange exchange) {
        if (!Set.of("GET", "HEAD").contains(exchange.getRequestMethod())) {
            exchange.getResponseHeaders().set("Allow", "GET, HEAD");
            return CompletableFuture.completedFuture(HttpAnswer.text(405, "only GET is answered here"));
        }
        Supplier<CompletableFuture<HttpAnswer>> page =
                pages.get(exchange.getRequestURI().getPath());
        if (page == null) {
            return CompletableFuture.completedFuture(
                    HttpAnswer.text(404, "nothing here; there is " + String.join(" ", new TreeSet<>(pages.keySet()))));
        }
        try {
            return page.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static void send(HttpExchange exchange, HttpAnswer answer) {
        byte[] body = answer.body().getBytes(StandardCharsets.UTF_8);
        boolean asked = !exchange.getRequestMethod().equals("HEAD");
        exchange.getResponseHeaders().set("Content-Type", answer.type());
        try (exchange) {
            exchange.sendResponseHeaders(answer.status(), asked ? body.length : -1);
            if (asked) {
                try (OutputStream out = exchange.getResponseBody()) {
                    out.write(body);
                }
            }
        } catch (IOException e) {
            LOG.debug("{} has gone before its answer", exchange.getRemoteAddress(), e);
        }
    }

    private static void limit(String property, int value) {
        if (System.getProperty(property) == null) {
            System.setProperty(property, Integer.toString(value));
        }
    }
}
