package io.raftlog.tools.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.io.ByteSource;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.raftlog.objectstore.DirectoryStore;
import io.raftlog.objectstore.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Serves a directory as an S3 bucket of any name, so that its clients can share it with nodes that use the directory itself.
 *
 * <p>Thread-safe.
 */
final class DirectoryServer implements AutoCloseable {
    /** System properties with which AWS's SDK looks no further for credentials or a region. */
    static final Map<String, String> LOGIN = Map.of(
            "aws.accessKeyId", "search",
            "aws.secretAccessKey", "search",
            "aws.region", "us-east-1",
            "aws.disableEc2Metadata", "true");

    private static final Pattern RANGE = Pattern.compile("bytes=(\\d+)-(\\d*)");

    /** Learns of each change before it happens, on a thread of the server. */
    interface Observer {
        default void beforePut(String key) throws IOException {}

        default void beforeDelete(String key) throws IOException {}
    }

    private final ObjectStore store;
    private final Observer observer;
    private final HttpServer server;

    DirectoryServer(Path directory, Observer observer) throws IOException {
        this.store = new DirectoryStore(directory);
        this.observer = observer;
        this.server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::serve);
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.start();
    }

    String endpoint() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void serve(HttpExchange exchange) throws IOException {
        String key = exchange.getRequestURI().getPath().replaceFirst("^/[^/]*/?", "");
        try (exchange) {
            try {
                switch (exchange.getRequestMethod()) {
                    case "PUT" -> {
                        byte[] content = exchange.getRequestBody().readAllBytes();
                        observer.beforePut(key);
                        store.put(key, ByteSource.wrap(content));
                        exchange.sendResponseHeaders(200, -1);
                    }
                    case "DELETE" -> {
                        observer.beforeDelete(key);
                        store.delete(key);
                        exchange.sendResponseHeaders(204, -1);
                    }
                    case "GET" -> {
                        if (key.isEmpty()) {
                            list(exchange);
                        } else {
                            get(exchange, key);
                        }
                    }
                    default -> refuse(exchange, 501, "NotImplemented");
                }
            } catch (NoSuchFileException e) {
                refuse(exchange, 404, "NoSuchKey");
            } catch (IOException e) {
                refuse(exchange, 503, "ServiceUnavailable");
            }
        }
    }

    private void get(HttpExchange exchange, String key) throws IOException {
        Matcher range =
                RANGE.matcher(String.valueOf(exchange.getRequestHeaders().getFirst("Range")));
        boolean partial = range.matches();
        long position = partial ? Long.parseLong(range.group(1)) : 0;
        long end = partial && !range.group(2).isEmpty() ? Long.parseLong(range.group(2)) + 1 : Long.MAX_VALUE;
        try (InputStream in = store.get(key, position, end)) {
            byte[] content = in.readAllBytes();
            if (partial && content.length == 0) {
                refuse(exchange, 416, "InvalidRange");
                return;
            }
            if (partial) {
                exchange.getResponseHeaders()
                        .set("Content-Range", "bytes " + position + "-" + (position + content.length - 1) + "/*");
            }
            respond(exchange, partial ? 206 : 200, content);
        }
    }

    /** ListObjectsV2, in one page. No key has a character that needs an escape. */
    private void list(HttpExchange exchange) throws IOException {
        Map<String, String> query = Splitter.on('&')
                .withKeyValueSeparator('=')
                .split(exchange.getRequestURI().getQuery());
        String prefix = query.getOrDefault("prefix", "");
        List<String> entries = store.list(prefix).entrySet().stream()
                .map(object -> {
                    String key = object.getKey();
                    int slash = query.containsKey("delimiter") ? key.indexOf('/', prefix.length()) : -1;
                    return slash >= 0
                            ? "<CommonPrefixes><Prefix>" + key.substring(0, slash + 1) + "</Prefix></CommonPrefixes>"
                            : "<Contents><Key>" + key + "</Key><Size>"
                                    + object.getValue().bytes()
                                    + "</Size><LastModified>"
                                    + object.getValue().modified()
                                    + "</LastModified></Contents>";
                })
                .distinct()
                .toList();
        String xml =
                "<ListBucketResult><IsTruncated>false</IsTruncated>" + String.join("", entries) + "</ListBucketResult>";
        respond(exchange, 200, xml.getBytes(UTF_8));
    }

    private static void refuse(HttpExchange exchange, int status, String code) throws IOException {
        respond(exchange, status, ("<Error><Code>" + code + "</Code></Error>").getBytes(UTF_8));
    }

    private static void respond(HttpExchange exchange, int status, byte[] body) throws IOException {
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
