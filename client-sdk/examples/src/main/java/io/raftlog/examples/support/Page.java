package io.raftlog.examples.support;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.function.Supplier;

/** Serves a web page on the loopback address, and at {@code /state} the JSON that the page polls. */
public final class Page implements AutoCloseable {
    private final HttpServer server;

    /**
     * Starts serving, and prints the address.
     *
     * @param port 0 for any free port
     * @param state called on the server's thread
     */
    public Page(String resource, int port, Supplier<?> state) throws IOException {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        } catch (BindException e) {
            throw Cluster.exit("port " + port + " is taken; name another one after the addresses of the cluster");
        }
        file("/", resource, "text/html");
        file("/page.css", "page.css", "text/css");
        file("/page.js", "page.js", "text/javascript");
        server.createContext("/state", request -> {
            try {
                respond(request, 200, "application/json", Json.write(state.get()));
            } catch (RuntimeException e) {
                respond(
                        request,
                        503,
                        "application/json",
                        Json.write(Map.of("problem", String.valueOf(e.getMessage()))));
            }
        });
        server.start();
        System.out.println("open http://127.0.0.1:" + server.getAddress().getPort());
    }

    private void file(String path, String resource, String type) {
        server.createContext(path, request -> {
            try (var file = Page.class.getResourceAsStream("/" + resource)) {
                respond(request, 200, type, file.readAllBytes());
            }
        });
    }

    private static void respond(HttpExchange request, int status, String type, byte[] body) throws IOException {
        request.getResponseHeaders().set("Content-Type", type + "; charset=utf-8");
        request.sendResponseHeaders(status, body.length);
        try (var out = request.getResponseBody()) {
            out.write(body);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
