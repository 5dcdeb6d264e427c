package io.raftlog.raft.transport;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.common.DaemonThreads;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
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
    private final EventLoops loops = new EventLoops(1);
    private final AtomicInteger handled = new AtomicInteger();
    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable closeable : opened) {
            closeable.close();
        }
        slow.shutdownNow();
        try {
            await().alias("the release of all slots")
                    .pollDelay(Duration.ZERO)
                    .atMost(DEADLINE)
                    .until(() -> budgets.peerConnections().usage().open()
                                    + budgets.peerConnections().closing()
                            == 0);
        } finally {
            loops.release();
        }
    }

    @Test
    void aClientThatReadsNoRepliesIsPausedAndThenDisconnected() throws Exception {
        PeerListener listener = listen((kind, payload) -> {
            handled.incrementAndGet();
            return CompletableFuture.completedFuture(LARGE);
        });
        Socket client = connect(listener);
        Thread caller = new Thread(() -> sendCalls(client, MANY_CALLS));
        caller.start();
        await().until(() -> handled.get() > 0);
        assertThat(node(listener).call(FrameKind.PROBE, zeros(0)))
                .as("another node on the same loop")
                .succeedsWithin(DEADLINE);

        await().until(() -> {
            listener.closeStuckFor(TimeUnit.SECONDS.toNanos(1));
            return !caller.isAlive();
        });

        // The listener stops reading once the socket buffers are full and some replies are queued.
        assertThat(handled.get()).isLessThan(1_000);
    }

    @Test
    void aClientThatReadsItsRepliesMayCallWithoutLimit() throws Exception {
        PeerListener listener = listen((kind, payload) -> CompletableFuture.supplyAsync(() -> LARGE, slow));
        PeerConnection caller = node(listener);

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

    @Test
    void theBeginningOfAFrameDoesNotProtectAConnection() throws Exception {
        PeerListener listener = listen((kind, payload) -> CompletableFuture.completedFuture(zeros(0)));
        PeerConnection established = node(listener);
        assertThat(established.call(FrameKind.PROBE, zeros(0))).succeedsWithin(DEADLINE);
        byte[] frame = Wire.bytesOf(new Frame(FrameKind.PROBE, 1, zeros(100)));
        int others = budgets.peerConnections().limit() - 1;
        for (int i = 0; i < others; i++) {
            connect(listener).getOutputStream().write(frame, 0, frame.length - 1);
        }
        await().until(() -> budgets.peerFrames().usedBytes() == others * (100L + Frame.OVERHEAD_BYTES));

        assertThat(node(listener).call(FrameKind.PROBE, zeros(0))).succeedsWithin(DEADLINE);

        assertThat(established.call(FrameKind.PROBE, zeros(0))).succeedsWithin(DEADLINE);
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
                Wire.PLAIN,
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
                budgets,
                loops);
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
    void aFrameThatWaitsForMemoryIsReadOnceThereIsSome() throws Exception {
        PeerConnection node =
                node(listen((kind, payload) -> CompletableFuture.completedFuture(new Frame.Payload.Bytes(payload))));
        MemoryPool memory = budgets.peerFrames();

        // A wait is short, so a slow machine may need several attempts.
        await().atMost(DEADLINE).ignoreException(ExecutionException.class).until(() -> {
            MemoryPool.Lease overdraft = memory.lease(this);
            MemoryPool.Lease rest = memory.lease(this);
            assertThat(overdraft.reserve(memory.capacity(), 0, () -> {})).isTrue();
            rest.resize(memory.capacity());
            CompletableFuture<ByteString> reply = node.call(FrameKind.APPEND, zeros(2 << 20));
            await().pollInterval(Duration.ofMillis(1))
                    .until(() -> memory.usage().waiting() == 1 || reply.isDone());
            overdraft.release();
            rest.release();
            return reply.get().size() == 2 << 20;
        });

        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void aConnectionThatEndsAtAnyByteKeepsNoMemoryAndNoSlot() throws Exception {
        PeerListener listener = listen((kind, payload) -> CompletableFuture.completedFuture(zeros(0)));

        for (FrameKind kind : List.of(FrameKind.APPEND, FrameKind.CALL, FrameKind.STREAM)) {
            byte[] frame = Wire.bytesOf(new Frame(kind, 1, zeros(5)));
            for (int cut = 0; cut <= frame.length; cut++) {
                try (Socket caller = connect(listener)) {
                    caller.getOutputStream().write(frame, 0, cut);
                    caller.shutdownOutput();
                    caller.getInputStream().transferTo(OutputStream.nullOutputStream());
                }
            }
        }

        await().until(() -> budgets.peerFrames().usedBytes() == 0
                && budgets.peerConnections().usage().open() == 0);
    }

    /** The limit of connections grows with the cluster, and each node's stream of heartbeats has a thread. */
    @Test
    void evictedConnectionsKeepAtMostAsManyThreadsAsThereAreSlotsNow() throws Exception {
        var blocked = new CompletableFuture<Void>();
        opened.add(() -> blocked.complete(null));
        var listener = PeerListener.open(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                Wire.PLAIN,
                socket -> {
                    handled.incrementAndGet();
                    blocked.join();
                    return (kind, payload) -> CompletableFuture.completedFuture(zeros(0));
                },
                budgets,
                loops);
        opened.add(listener);
        budgets.admitPeers(budgets.peerConnections().limit() / 4);
        int threads = 2 * budgets.peerConnections().limit();
        for (int i = 1; i <= threads; i++) {
            int connections = i;
            connect(listener);
            await().pollInterval(Duration.ofMillis(1)).until(() -> handled.get() == connections);
        }

        assertThatThrownBy(() -> node(listener).call(FrameKind.PROBE, zeros(0)).get())
                .isInstanceOfAny(IOException.class, ExecutionException.class);

        assertThat(handled).hasValue(threads);
        blocked.complete(null);
        await().ignoreExceptions()
                .until(() ->
                        node(listener).call(FrameKind.PROBE, zeros(0)).get().isEmpty());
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
                Wire.PLAIN,
                socket -> {
                    throw new IllegalStateException("has read " + socket.read());
                },
                budgets,
                loops);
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
        PeerConnection node = PeerConnection.to(listener.address(), "n2", Wire.PLAIN, loops.peers());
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
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                Wire.PLAIN,
                socket -> calls,
                budgets,
                loops);
        opened.add(listener);
        return listener;
    }

    private Socket connect(PeerListener listener) throws IOException {
        Socket socket = Wire.connect(listener.address());
        opened.add(socket);
        return socket;
    }
}
