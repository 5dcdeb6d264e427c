package io.raftlog.broker.listener.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.model.NodeAddress;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@Slow("waits for the timeouts of real connections")
class HttpListenerTest {
    private static final int TIMEOUT_MS = 30_000;
    private static final String GOOD = "GET /page HTTP/1.1\r\nHost: n\r\nConnection: close\r\n\r\n";

    private final HttpClient client = HttpClient.newHttpClient();
    private final NodeBudgets budgets = NodeBudgets.of(384 << 20, Integer.MAX_VALUE, NodeBudgets.Settings.DEFAULT);
    private HttpListener listener;

    @BeforeEach
    void start() throws IOException {
        listener = HttpListener.start(new NodeAddress("127.0.0.1", 0), budgets, ServerTls.off());
        listener.serve("/page", () -> CompletableFuture.completedFuture(HttpPage.text(200, "hello")));
    }

    @AfterEach
    void stop() {
        listener.close();
    }

    @Test
    void aPageIsServed() throws Exception {
        HttpResponse<String> response = call("GET", "/page?any=thing");

        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.body()).isEqualTo("hello\n");
    }

    @Test
    void anUnknownPathGetsTheListOfPages() throws Exception {
        HttpResponse<String> response = call("GET", "/page/below");

        assertThat(response.statusCode()).isEqualTo(404);
        assertThat(response.body()).contains("/page");
    }

    @Test
    void postIsNotAllowed() throws Exception {
        HttpResponse<String> response = call("POST", "/page");

        assertThat(response.statusCode()).isEqualTo(405);
        assertThat(response.headers().firstValue("Allow")).contains("GET, HEAD");
    }

    @Test
    void aHeadRequestGetsNoBody() throws Exception {
        HttpResponse<String> response = call("HEAD", "/page");

        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.body()).isEmpty();
    }

    @Test
    void aFailingPageGetsStatus500() throws Exception {
        listener.serve("/broken", () -> {
            throw new IllegalStateException("broken");
        });

        assertThat(call("GET", "/broken").statusCode()).isEqualTo(500);
    }

    @Test
    void slowPagesDoNotDelayOtherRequests() throws Exception {
        CompletableFuture<HttpPage> never = new CompletableFuture<>();
        listener.serve("/waits", () -> never);
        List<CompletableFuture<HttpResponse<String>>> waiting = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            waiting.add(client.sendAsync(request("GET", "/waits"), HttpResponse.BodyHandlers.ofString()));
        }

        assertThat(call("GET", "/page").statusCode()).isEqualTo(200);

        never.complete(HttpPage.text(503, "late"));
        assertThat(waiting)
                .allSatisfy(response -> assertThat(response.join().statusCode()).isEqualTo(503));
    }

    @Test
    void aCallerThatHasClosedItsSideStillGetsTheResponse() throws Exception {
        var page = new CompletableFuture<HttpPage>();
        listener.serve("/late", () -> page);
        try (Socket socket = new Socket("127.0.0.1", listener.address().port())) {
            socket.setSoTimeout(TIMEOUT_MS);
            socket.getOutputStream().write("GET /late HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
            socket.shutdownOutput();
            // The listener has only one event loop, so once this request is served, the listener has seen the
            // half-close above.
            send(GOOD);

            page.complete(HttpPage.text(200, "late"));

            assertThat(read(socket)).endsWith("late\n");
        }
    }

    @Test
    void aTokenWithHundredsOfGroupsFitsIntoARequest() throws Exception {
        assertThat(send("GET /page HTTP/1.1\r\nAuthorization: Bearer " + "x".repeat(15_000) + "\r\n\r\n"))
                .endsWith("hello\n");
    }

    @Test
    void malformedAndOversizedRequestsAreRefused() throws Exception {
        assertThat(send("\0\1\2\3 nonsense\r\n\r\n")).startsWith("HTTP/1.1 400");
        assertThat(send("GET /page HTTP/1.1\r\nLong: " + "x".repeat(100_000) + "\r\n\r\n"))
                .doesNotContain("hello");
        assertThat(send("GET /page HTTP/1.1\r\n" + "A: b\r\n".repeat(1_000) + "\r\n"))
                .doesNotContain("hello");
        assertThat(send(GOOD)).startsWith("HTTP/1.1 200").endsWith("hello\n");
    }

    @Test
    void aPageThatBlocksTakesOneThreadAndDelaysNoOther() throws Exception {
        var renders = new AtomicInteger();
        var blocked = new CompletableFuture<HttpPage>();
        listener.serve("/blocks", () -> {
            renders.incrementAndGet();
            return CompletableFuture.completedFuture(blocked.join());
        });
        for (int i = 0; i < 20; i++) {
            client.sendAsync(request("GET", "/blocks"), HttpResponse.BodyHandlers.ofString());
        }
        await().until(() -> budgets.httpConnections().usage().open() == 20 && renders.get() > 0);

        assertThat(send(GOOD)).startsWith("HTTP/1.1 200");
        assertThat(renders).hasValue(1);
        blocked.complete(HttpPage.text(200, "late"));
    }

    @Test
    void slowCallersAreClosedToAdmitOthers() throws Exception {
        var requested = new CompletableFuture<Void>();
        var page = new CompletableFuture<HttpPage>();
        listener.serve("/slow", () -> {
            requested.complete(null);
            return page;
        });
        List<Socket> open = new ArrayList<>();
        try (Socket waiting = new Socket("127.0.0.1", listener.address().port())) {
            waiting.setSoTimeout(TIMEOUT_MS);
            waiting.getOutputStream().write(GOOD.replace("/page", "/slow").getBytes(US_ASCII));
            requested.join();
            for (int i = 0; i < 300; i++) {
                open.add(new Socket("127.0.0.1", listener.address().port()));
                open.get(i).getOutputStream().write('G');
            }

            assertThat(send(GOOD)).startsWith("HTTP/1.1 200");
            assertThat(budgets.httpConnections().usage().evicted()).isPositive();
            open.get(0).setSoTimeout(TIMEOUT_MS);
            assertThat(read(open.get(0))).isEmpty();
            page.complete(HttpPage.text(200, "late"));
            assertThat(read(waiting)).endsWith("late\n");
        } finally {
            for (Socket socket : open) {
                socket.close();
            }
        }
    }

    @Test
    void anUnreadResponseIsCountedUntilItsConnectionCloses() throws Exception {
        listener.serve("/large", () -> CompletableFuture.completedFuture(HttpPage.text(200, "x".repeat(16 << 20))));

        try (Socket socket = new Socket("127.0.0.1", listener.address().port())) {
            socket.getOutputStream().write(GOOD.replace("/page", "/large").getBytes(US_ASCII));
            await().until(() -> budgets.responses().usedBytes() >= 16 << 20);
        }

        await().until(() -> budgets.responses().usedBytes() == 0);
    }

    @Test
    void callersOfOnePageDoNotHoldAllTheirCopiesAtOnce() throws Exception {
        // The pool never checks for stalled leases, so a slow machine causes no other evictions.
        var responses = new MemoryPool(9 << 20, 0, check -> {});
        listener.close();
        listener = HttpListener.start(new NodeAddress("127.0.0.1", 0), withResponses(responses), ServerTls.off());
        var page = new CompletableFuture<HttpPage>();
        listener.serve("/large", () -> page);
        var peakBytes = new AtomicLong();
        List<Socket> open = new ArrayList<>();
        try {
            for (int i = 0; i < 8; i++) {
                open.add(new Socket("127.0.0.1", listener.address().port()));
                open.get(i)
                        .getOutputStream()
                        .write(GOOD.replace("/page", "/large").getBytes(US_ASCII));
            }
            send(GOOD);

            page.complete(HttpPage.text(200, "x".repeat(8 << 20)));

            await().pollInterval(Duration.ofMillis(1)).until(() -> {
                peakBytes.accumulateAndGet(responses.usedBytes(), Math::max);
                return responses.usage().evicted() >= 6;
            });
            assertThat(peakBytes.get()).isLessThan(17 << 20);
        } finally {
            for (Socket socket : open) {
                socket.close();
            }
        }
    }

    @Test
    void anIncompleteRequestTimesOut() throws Exception {
        assertThat(send("GET /page HTTP/1.1\r\nHost:")).isEmpty();
    }

    private NodeBudgets withResponses(MemoryPool responses) {
        return new NodeBudgets(
                budgets.requests(),
                responses,
                budgets.peerFrames(),
                budgets.kafkaConnections(),
                budgets.grpcConnections(),
                budgets.grpcCalls(),
                budgets.peerConnections(),
                budgets.httpConnections(),
                budgets.tlsHandshakes());
    }

    private HttpResponse<String> call(String method, String path) throws Exception {
        return client.send(request(method, path), HttpResponse.BodyHandlers.ofString());
    }

    private HttpRequest request(String method, String path) {
        return HttpRequest.newBuilder(URI.create("http://" + listener.address() + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
    }

    /** Sends a raw request, and returns everything received until the listener closes the connection. */
    private String send(String raw) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", listener.address().port())) {
            socket.setSoTimeout(TIMEOUT_MS);
            try {
                socket.getOutputStream().write(raw.getBytes(US_ASCII));
            } catch (SocketException closedMeanwhile) {
                return "";
            }
            return read(socket);
        }
    }

    private static String read(Socket socket) throws IOException {
        try (InputStream in = socket.getInputStream()) {
            return new String(in.readAllBytes(), US_ASCII);
        } catch (SocketException reset) {
            return "";
        }
    }
}
