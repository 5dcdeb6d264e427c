package io.raftlog.raft.transport;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.common.DaemonThreads;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the Raft port with misbehaving clients. */
@Slow("waits for the timeouts of real connections")
class PeerListenerTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Frame.Payload LARGE = new Frame.Payload.Bytes(ByteString.copyFrom(new byte[64 << 10]));
    private static final int MANY_CALLS = 1_000_000;
    private final NodeBudgets budgets = NodeBudgets.of(384 << 20, Integer.MAX_VALUE, NodeBudgets.Settings.DEFAULT);
    private final ExecutorService slow = Executors.newFixedThreadPool(4);
    private final AtomicInteger handled = new AtomicInteger();
    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable closeable : opened) {
            closeable.close();
        }
        slow.shutdownNow();
    }

    @Test
    void aClientThatReadsNoRepliesIsPausedAndThenDisconnected() throws Exception {
        var inFlight = new Semaphore(8);
        PeerListener listener = listen((kind, payload) -> {
            inFlight.acquireUninterruptibly();
            handled.incrementAndGet();
            return CompletableFuture.supplyAsync(
                    () -> {
                        inFlight.release();
                        return LARGE;
                    },
                    slow);
        });
        Socket client = connect(listener);
        Thread caller = new Thread(() -> sendCalls(client, MANY_CALLS));
        caller.start();

        await().until(() -> {
            listener.closeStuckFor(TimeUnit.SECONDS.toNanos(1));
            return !caller.isAlive();
        });

        // The listener stops reading once the socket buffers are full and some replies are queued.
        assertThat(handled.get()).isLessThan(1_000);
        assertThat(slow.invokeAll(Collections.nCopies(4, () -> "free"), DEADLINE.toSeconds(), TimeUnit.SECONDS))
                .allMatch(Future::isDone)
                .noneMatch(Future::isCancelled);
    }

    @Test
    void aClientThatReadsItsRepliesMayCallWithoutLimit() throws Exception {
        PeerListener listener = listen((kind, payload) -> CompletableFuture.supplyAsync(() -> LARGE, slow));
        PeerConnection caller = PeerConnection.to(listener.address(), "n2", FakeServer.PLAIN);
        opened.add(() -> caller.close(new IOException("the test is over")));

        List<CompletableFuture<ByteString>> replies = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            replies.add(caller.call(FrameKind.PROBE, new Frame.Payload.Bytes(ByteString.EMPTY)));
        }

        for (CompletableFuture<ByteString> reply : replies) {
            assertThat(reply.get(DEADLINE.toSeconds(), TimeUnit.SECONDS).size()).isEqualTo(LARGE.size());
        }
    }

    @Test
    void idleConnectionsAreClosedToAdmitANodeAndNeverDisplaceOne() throws Exception {
        PeerListener listener = listen((kind, payload) -> CompletableFuture.completedFuture(LARGE));
        PeerConnection established = node(listener);
        assertThat(established.call(FrameKind.PROBE, LARGE)).succeedsWithin(DEADLINE);

        for (int i = 0; i < 2 * budgets.peerConnections().limit(); i++) {
            connect(listener);
        }

        assertThat(node(listener).call(FrameKind.PROBE, LARGE)).succeedsWithin(DEADLINE);
        assertThat(established.call(FrameKind.PROBE, LARGE)).succeedsWithin(DEADLINE);
        assertThat(budgets.peerConnections().usage().evicted()).isPositive();
    }

    /**
     * The real node's connection must survive, although it is the least recently active and its address has the most
     * connections.
     */
    @Test
    void theCallsOfUnknownCallersDoNotProtectTheirConnections() throws Exception {
        var known = new AtomicBoolean(true);
        var listener = PeerListener.open(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                FakeServer.PLAIN,
                socket -> new PeerListener.Calls() {
                    private final boolean knownNode = known.get();

                    @Override
                    public CompletableFuture<Frame.Payload> handle(FrameKind kind, ByteString payload) {
                        return CompletableFuture.completedFuture(zeros(0));
                    }

                    @Override
                    public boolean isKnownNode() {
                        return knownNode;
                    }
                },
                budgets);
        opened.add(listener);
        PeerConnection established = node(listener);
        assertThat(established.call(FrameKind.PROBE, zeros(0))).succeedsWithin(DEADLINE);

        known.set(false);
        for (int i = 0; i < 2 * budgets.peerConnections().limit(); i++) {
            assertThat(node(listener).call(FrameKind.PROBE, zeros(0))).succeedsWithin(DEADLINE);
        }

        assertThat(established.call(FrameKind.PROBE, zeros(0))).succeedsWithin(DEADLINE);
    }

    @Test
    void unfinishedFramesStayWithinTheBudgetAndGiveWayToANode() throws Exception {
        var peakBytes = new AtomicLong();
        PeerListener listener = listen((kind, payload) -> {
            peakBytes.accumulateAndGet(budgets.peerFrames().usedBytes(), Math::max);
            return CompletableFuture.completedFuture(LARGE);
        });
        PeerConnection node = node(listener);
        assertThat(node.call(FrameKind.PROBE, LARGE)).succeedsWithin(DEADLINE);
        byte[] unfinished = ByteBuffer.allocate(16 << 20)
                .putInt(Frame.MAX_BYTES)
                .put(FrameKind.APPEND.id())
                .array();

        for (int i = 0; i < 12; i++) {
            Socket stalled = connect(listener);
            DaemonThreads.start("stalled", () -> {
                try {
                    stalled.getOutputStream().write(unfinished);
                } catch (IOException evicted) {
                    assertThat(evicted).isNotNull();
                }
            });
        }
        await().until(() -> budgets.peerFrames().usage().refused() > 0);

        for (int bytes : new int[] {100, 2 << 20, 17 << 20}) {
            // Retry a refused append, as a real leader does.
            await().atMost(DEADLINE)
                    .ignoreException(ExecutionException.class)
                    .until(() -> node.call(FrameKind.APPEND, zeros(bytes)).get() != null);
        }
        assertThat(peakBytes.get()).isLessThan(budgets.peerFrames().capacity() + Frame.MAX_BYTES + (1 << 20));
        await().until(() -> budgets.peerFrames().usage().evicted() > 0);
    }

    @Test
    void votesAndHeartbeatsPassTheAppendsThatFindNoMemory() throws Exception {
        int entryBytes = 1_000;
        PeerListener listener = listen((kind, payload) ->
                payload.size() == entryBytes ? new CompletableFuture<>() : CompletableFuture.completedFuture(zeros(0)));
        PeerConnection node = node(listener);
        MemoryPool memory = budgets.peerFrames();
        assertThat(memory.lease(this).reserve(memory.capacity(), 0, () -> {}))
                .as("the overdraft")
                .isTrue();
        memory.lease(this).resize(memory.capacity());

        CompletableFuture<ByteString> large = node.call(FrameKind.APPEND, LARGE);
        CompletableFuture<ByteString> groupHeartbeat = node.call(FrameKind.APPEND, zeros(300));
        for (int i = 0; i < 100; i++) {
            node.call(FrameKind.APPEND, zeros(entryBytes));
        }

        assertThat(node.call(FrameKind.VOTE, zeros(100))).succeedsWithin(DEADLINE);
        assertThat(node.call(FrameKind.HEARTBEAT, zeros(24_000))).succeedsWithin(DEADLINE);
        assertThat(groupHeartbeat).succeedsWithin(DEADLINE);
        assertThat(large).failsWithin(DEADLINE).withThrowableThat().withMessageContaining("no memory");
        assertThat(memory.usedBytes()).isLessThanOrEqualTo(2 * memory.capacity() + MemoryPool.SMALL_BYTES);
    }

    @Test
    void evictedConnectionsThatKeepTheirThreadsPauseAccepting() throws Exception {
        var blocked = new CompletableFuture<Void>();
        opened.add(() -> blocked.complete(null));
        PeerListener listener = listen((kind, payload) -> {
            handled.incrementAndGet();
            blocked.join();
            return CompletableFuture.completedFuture(zeros(0));
        });
        int limit = budgets.peerConnections().limit();
        int threads = limit + limit / 2 + 1;
        for (int i = 1; i <= threads; i++) {
            int calls = i;
            sendCalls(connect(listener), 1);
            await().pollInterval(Duration.ofMillis(1)).until(() -> handled.get() == calls);
        }

        CompletableFuture<ByteString> waiting = node(listener).call(FrameKind.PROBE, zeros(0));

        await().during(Duration.ofMillis(100)).until(() -> handled.get() == threads);
        blocked.complete(null);
        assertThat(waiting).succeedsWithin(DEADLINE);
    }

    @Test
    void aFailureQuotesLittleOfItsRequest() throws Exception {
        PeerListener listener = listen((kind, payload) -> {
            throw new IOException(payload.toStringUtf8());
        });

        assertThat(node(listener).call(FrameKind.PROBE, LARGE))
                .failsWithin(DEADLINE)
                .withThrowableThat()
                .matches(failure -> failure.toString().length() < 4_000);
    }

    private static Frame.Payload zeros(int bytes) {
        return new Frame.Payload.Bytes(ByteString.copyFrom(new byte[bytes]));
    }

    @Test
    void aCallThatIsNeverAnsweredDoesNotKeepItsMemory() throws Exception {
        PeerListener listener = listen((kind, payload) ->
                kind == FrameKind.APPEND ? new CompletableFuture<>() : CompletableFuture.completedFuture(LARGE));
        PeerConnection node = node(listener);
        node.call(FrameKind.APPEND, LARGE);
        assertThat(node.call(FrameKind.PROBE, LARGE)).succeedsWithin(DEADLINE);

        listener.closeStuckFor(DEADLINE.toNanos());
        assertThat(budgets.peerFrames().usedBytes()).isPositive();

        listener.closeStuckFor(0);
        assertThat(budgets.peerFrames().usedBytes()).isZero();
    }

    @Test
    void aLargeFrameInPlaceOfTheHandshakeClosesTheConnectionUnread() throws Exception {
        var listener = PeerListener.open(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                FakeServer.PLAIN,
                socket -> {
                    throw new IllegalStateException("has read " + socket.read());
                },
                budgets);
        opened.add(listener);
        Socket stranger = connect(listener);
        stranger.setSoTimeout(10_000);

        stranger.getOutputStream()
                .write(ByteBuffer.allocate(13)
                        .putInt(Frame.MAX_BYTES)
                        .put(FrameKind.IDENTIFY.id())
                        .array());

        assertThat(stranger.getInputStream().read()).isEqualTo(-1);
    }

    private PeerConnection node(PeerListener listener) throws IOException {
        PeerConnection node = PeerConnection.to(listener.address(), "n2", FakeServer.PLAIN);
        opened.add(() -> node.close(new IOException("the test is over")));
        return node;
    }

    /** Sends calls until the connection is closed. */
    private static void sendCalls(Socket socket, int times) {
        ByteBuffer call = ByteBuffer.allocate(13).putInt(9).put(FrameKind.PROBE.id());
        try {
            OutputStream out = socket.getOutputStream();
            for (int i = 0; i < times; i++) {
                out.write(call.putLong(5, i).array());
            }
        } catch (IOException cutOff) {
            assertThat(cutOff).isNotNull();
        }
    }

    private PeerListener listen(PeerListener.Calls calls) throws IOException {
        var listener = PeerListener.open(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), FakeServer.PLAIN, socket -> calls, budgets);
        opened.add(listener);
        return listener;
    }

    private Socket connect(PeerListener listener) throws IOException {
        var socket =
                new Socket(InetAddress.getLoopbackAddress(), listener.address().getPort());
        opened.add(socket);
        Preamble.write(socket.getOutputStream());
        return socket;
    }
}
