package io.raftlog.objectstore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.URLDecoder;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * The bucket {@code archive} as Amazon documents it, on a port of loopback. The port takes TLS and plain HTTP. It also acts as a proxy,
 * which answers for every host itself, and never opens a connection. No library serves it, because the tests need control of the answer
 * to {@code Expect: 100-continue}. Signatures are not checked.
 *
 * <p>Thread-safe.
 */
final class FakeAmazon implements AutoCloseable {
    static final String HOME = "eu-west-1";
    static final int PAGE_SIZE = 10;

    private static final int TLS_HANDSHAKE = 0x16;
    private static final Pattern RANGE = Pattern.compile("bytes=(\\d+)-(\\d*)");

    /** The head of a request. The names of its headers are in lower case. */
    record Request(String method, URI target, Map<String, String> headers) {
        String header(String name) {
            return headers.getOrDefault(name, "");
        }

        String host() {
            return header("host").replaceFirst(":\\d+$", "");
        }

        String key() {
            return target.getPath().replaceFirst(host().startsWith("archive.") ? "^/" : "^/archive/?", "");
        }

        String parameter(String name) {
            return Arrays.stream(Objects.toString(target.getRawQuery(), "").split("&"))
                    .filter(pair -> pair.startsWith(name + "="))
                    .map(pair -> URLDecoder.decode(pair.substring(name.length() + 1), UTF_8))
                    .findAny()
                    .orElse("");
        }

        boolean isListing() {
            return !parameter("list-type").isEmpty();
        }
    }

    /** What the server does instead of serving a request. It has not read the body. */
    sealed interface Fault {}

    /** Sends these bytes, and closes the connection. */
    record Answer(String bytes) implements Fault {}

    /** Asks for the body, never reads it, and keeps the connection. */
    record Stall() implements Fault {}

    interface Faults {
        @Nullable
        Fault of(Request request);
    }

    final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    final List<Request> requests = new CopyOnWriteArrayList<>();
    final List<Request> tunnels = new CopyOnWriteArrayList<>();
    final ClusterAuthority authority = ClusterAuthority.create(Instant.now());
    volatile Faults faults = _ -> null;

    private final ServerSocket listener = new ServerSocket();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final CertifiedKey key = authority.issueServer(
            List.of(
                    "*.s3.amazonaws.com",
                    "*.s3.us-east-1.amazonaws.com",
                    "*.s3." + HOME + ".amazonaws.com",
                    "sts.us-east-1.amazonaws.com",
                    "store.test",
                    "*.store.test"),
            Instant.now());
    private final SSLSocketFactory tls;

    FakeAmazon() throws IOException, GeneralSecurityException {
        KeyStore keys = KeyStore.getInstance("JKS");
        keys.load(null, null);
        keys.setKeyEntry("server", key.key(), new char[0], key.chain().toArray(Certificate[]::new));
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(keys, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        tls = context.getSocketFactory();
        // With a small buffer, a stall blocks the client's write.
        listener.setReceiveBufferSize(256 << 10);
        listener.bind(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0));
        Thread.ofVirtual().start(this::accept);
    }

    int port() {
        return listener.getLocalPort();
    }

    /** An error as Amazon sends it: in chunks, and before the body of the request. */
    static Answer error(int status, String code, String message, String... headers) {
        String xml = "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, message);
        return new Answer(
                "HTTP/1.1 %d Refused\r\n%sConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n"
                        .formatted(status, lines(headers), xml.length(), xml));
    }

    static Answer answer(String status, String body, String... headers) {
        return new Answer(response(status, body, headers).replaceFirst("\r\n", "\r\nConnection: close\r\n"));
    }

    private static String response(String status, String body, String... headers) {
        return "HTTP/1.1 " + status + "\r\n" + lines(headers) + "Content-Length: " + body.length() + "\r\n\r\n" + body;
    }

    private static String lines(String... headers) {
        return headers.length == 0 ? "" : String.join("\r\n", headers) + "\r\n";
    }

    private void accept() {
        try {
            while (true) {
                Socket socket = listener.accept();
                socket.setTcpNoDelay(true);
                sockets.add(socket);
                Thread.ofVirtual().start(() -> serve(socket));
            }
        } catch (IOException closed) {
            // The test is over.
        }
    }

    private void serve(Socket socket) {
        try {
            var in = new PushbackInputStream(socket.getInputStream());
            int first = in.read();
            if (first == TLS_HANDSHAKE) {
                serveTls(socket, new byte[] {TLS_HANDSHAKE});
            } else {
                in.unread(first);
                serve(socket, in);
            }
        } catch (IOException closed) {
            // The client has gone.
        }
    }

    private void serveTls(Socket socket, byte[] consumed) throws IOException {
        Socket secured = tls.createSocket(socket, new ByteArrayInputStream(consumed), true);
        serve(secured, secured.getInputStream());
    }

    private void serve(Socket socket, InputStream in) throws IOException {
        while (true) {
            Request request = head(in);
            if (request.method().equals("CONNECT")) {
                tunnels.add(request);
                send(socket, "HTTP/1.1 200 Connection established\r\n\r\n");
                serveTls(socket, new byte[0]);
                return;
            }
            requests.add(request);
            String proceed = request.header("expect").isEmpty() ? "" : "HTTP/1.1 100 Continue\r\n\r\n";
            int length = Integer.parseInt(request.headers().getOrDefault("content-length", "0"));
            switch (faults.of(request)) {
                case Answer(String bytes) -> {
                    in.skipNBytes(proceed.isEmpty() ? length : 0);
                    send(socket, bytes);
                    socket.close();
                    return;
                }
                case Stall() -> {
                    send(socket, proceed);
                    return;
                }
                // Both responses to an empty body arrive in one read.
                case null -> {
                    send(socket, length > 0 ? proceed : "");
                    send(socket, (length > 0 ? "" : proceed) + respond(request, in.readNBytes(length)));
                }
            }
        }
    }

    private static void send(Socket socket, String bytes) throws IOException {
        socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    }

    private static Request head(InputStream in) throws IOException {
        String[] start = line(in).split(" ", -1);
        Map<String, String> headers = new HashMap<>();
        for (String line = line(in); !line.isEmpty(); line = line(in)) {
            String[] header = line.split(":", 2);
            headers.put(header[0].toLowerCase(Locale.ROOT), header[1].strip());
        }
        return new Request(start[0], URI.create(start[0].equals("CONNECT") ? "//" + start[1] : start[1]), headers);
    }

    private static String line(InputStream in) throws IOException {
        var line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException();
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    private String respond(Request request, byte[] body) {
        if (request.isListing()) {
            return response("200 OK", page(request));
        } else if (request.method().equals("PUT")) {
            objects.put(request.key(), body);
            return response("200 OK", "");
        } else if (request.method().equals("DELETE")) {
            objects.remove(request.key());
            return "HTTP/1.1 204 No Content\r\n\r\n";
        }
        byte[] object = objects.get(request.key());
        if (object == null) {
            return error(404, "NoSuchKey", "The specified key does not exist.").bytes();
        }
        Matcher range = RANGE.matcher(request.header("range"));
        String content = new String(object, ISO_8859_1);
        if (!range.matches()) {
            return response("200 OK", content);
        }
        int end = range.group(2).isEmpty() ? object.length : Integer.parseInt(range.group(2)) + 1;
        return response(
                "206 Partial Content",
                content.substring(Integer.parseInt(range.group(1)), Math.min(end, object.length)));
    }

    /** Each page is followed by an empty one, as in a bucket with many delete markers. A token is its kind, and the last entry. */
    private String page(Request request) {
        String prefix = request.parameter("prefix");
        String token = request.parameter("continuation-token");
        String after = token.isEmpty() ? "" : token.substring(1);
        if (token.startsWith("0")) {
            return listing("", "1" + after);
        }
        List<String> entries = objects.keySet().stream()
                .filter(name -> name.startsWith(prefix))
                .map(name -> {
                    int slash = request.parameter("delimiter").isEmpty() ? -1 : name.indexOf('/', prefix.length());
                    return slash < 0 ? name : name.substring(0, slash + 1);
                })
                .filter(entry -> entry.compareTo(after) > 0)
                .distinct()
                .toList();
        var xml = new StringBuilder();
        for (String entry : entries.subList(0, Math.min(PAGE_SIZE, entries.size()))) {
            byte[] object = objects.get(entry);
            xml.append(
                    object == null
                            ? "<CommonPrefixes><Prefix>" + entry + "</Prefix></CommonPrefixes>"
                            : "<Contents><Key>%s</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified><Size>%d</Size></Contents>"
                                    .formatted(entry, object.length));
        }
        return listing(xml.toString(), entries.size() > PAGE_SIZE ? "0" + entries.get(PAGE_SIZE - 1) : "");
    }

    private static String listing(String entries, String token) {
        return "<ListBucketResult><Name>archive</Name><IsTruncated>" + !token.isEmpty() + "</IsTruncated>"
                + (token.isEmpty() ? "" : "<NextContinuationToken>" + token + "</NextContinuationToken>") + entries
                + "</ListBucketResult>";
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
