package io.raftlog.broker.listener.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.raftlog.broker.api.ClientQuotas;
import io.raftlog.broker.listener.network.HeaderLogin;
import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.hostile.AnyMethod;
import io.raftlog.tier.Slow;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the call limits with a server that returns any requested number of bytes, and clients that never read them. */
@Slow("holds real calls open")
class CallLimitsTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);
    private static final Duration LONG_TIMEOUT = Duration.ofHours(1);
    private static final String UNARY = "test.Service/Ask";
    private static final String ECHO = "test.Service/Echo";
    private static final String APPEND = "test.Service/Append";
    private static final int RESPONSE_BYTES = 100_000;

    private final Queue<Runnable> checks = new ConcurrentLinkedQueue<>();
    private final NodeBudgets slots = NodeBudgets.of(64 << 20, Integer.MAX_VALUE, NodeBudgets.Settings.DEFAULT);
    private final NodeBudgets budgets = new NodeBudgets(
            new MemoryPool(4_000_000, 8_000_000, checks::add),
            new MemoryPool(1_000_000, 8_000_000, checks::add),
            slots.peerFrames(),
            slots.kafkaConnections(),
            slots.grpcConnections(),
            slots.grpcCalls(),
            slots.peerConnections(),
            slots.httpConnections(),
            slots.tlsHandshakes());

    /** Completes when the first message of an {@link #APPEND} call is handled. */
    private final CompletableFuture<Void> appending = new CompletableFuture<>();

    private final CompletableFuture<Void> quorum = new CompletableFuture<>();

    private final EventLoopGroup network = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private @Nullable Server server;

    /** Runs on the handler's thread when a response is counted, before it is passed to the event loop. */
    private volatile Runnable beforeWrite = () -> {};

    @AfterEach
    void stop() throws Exception {
        if (server != null) {
            server.shutdownNow().awaitTermination();
        }
        network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @Test
    void aCallWhoseResponseIsNotReadIsCancelled() throws Exception {
        serve(SHORT_TIMEOUT);
        try (RawHttp2 caller = connect(0)) {
            caller.call(1, UNARY, number(RESPONSE_BYTES));

            assertThat(caller.next(RawHttp2.RST_STREAM).stream()).isEqualTo(1);
            awaitNothingHeld();
        }
    }

    @Test
    void anIncompleteRequestTimesOut() throws Exception {
        serve(SHORT_TIMEOUT);
        try (RawHttp2 caller = connect(1 << 20)) {
            caller.begin(1, UNARY);
            caller.send(RawHttp2.DATA, 0, 1, beginningOf(1 << 20));

            assertThat(caller.next(RawHttp2.RST_STREAM).stream()).isEqualTo(1);
            awaitNothingHeld();
        }
    }

    @Test
    void unreadResponsesCloseTheirConnectionWhileAnotherIsServed() throws Exception {
        serve(LONG_TIMEOUT);
        try (RawHttp2 stalled = connect(0)) {
            for (int call = 0; call < 30; call++) {
                stalled.call(1 + 2 * call, UNARY, number(RESPONSE_BYTES));
            }

            await().atMost(DEADLINE).until(() -> budgets.responses().usedBytes() > 30L * RESPONSE_BYTES);
            assertServed(4);
            runChecks();
            assertThatThrownBy(() -> stalled.next(RawHttp2.DATA))
                    .isInstanceOfAny(EOFException.class, SocketException.class);
        }
        awaitNothingHeld();
    }

    @Test
    void partialRequestsPauseTheirConnectionsAndGiveWayToOthers() throws Exception {
        serve(LONG_TIMEOUT);
        List<RawHttp2> stalled = new ArrayList<>();
        byte[] part = ByteBuffer.allocate(16_000).putInt(1, 1_500_000).array();
        for (int i = 0; i < 10; i++) {
            stalled.add(connect(1 << 20));
            for (int call = 0; call < 3; call++) {
                stalled.get(i).begin(1 + 2 * call, ECHO);
                stalled.get(i).send(RawHttp2.DATA, 0, 1 + 2 * call, part);
            }
        }
        await().atMost(DEADLINE).until(() -> budgets.requests().usedBytes() >= 30L * 2 * (part.length - 5));
        Lease rest = budgets.requests().lease(this);
        rest.resize(2_000_000);
        for (RawHttp2 connection : stalled) {
            connection.begin(7, ECHO);
            connection.send(RawHttp2.DATA, 0, 7, part);
        }
        await().atMost(DEADLINE).until(() -> budgets.requests().usage().waiting() == stalled.size() - 1);
        rest.release();

        await().atMost(DEADLINE).until(() -> {
            runChecks();
            return budgets.requests().usedBytes() <= budgets.requests().capacity() / 4;
        });

        assertServed(1_200_000);

        for (RawHttp2 connection : stalled) {
            connection.close();
        }
        awaitNothingHeld();
    }

    @Test
    void aConnectionIsNotReadWhileItWaitsForMemory() throws Exception {
        serve(LONG_TIMEOUT);
        List<Lease> held =
                List.of(budgets.requests().lease(this), budgets.requests().lease(this));
        held.forEach(lease -> lease.reserve(3_500_000, 3_500_000, () -> {}));
        try (RawHttp2 caller = connect(1 << 20)) {
            caller.begin(1, ECHO);
            caller.send(RawHttp2.DATA, 0, 1, beginningOf(1 << 20));
            await().atMost(DEADLINE).until(() -> budgets.requests().usage().waiting() == 1);
            caller.begin(3, ECHO);

            // The server has only one event loop, so once this call is served, the server has also read the call above.
            assertServed(4);
            await().atMost(DEADLINE).until(() -> budgets.grpcCalls().usage().open() == 1);
            held.forEach(Lease::release);
            await().atMost(DEADLINE).until(() -> budgets.grpcCalls().usage().open() == 2);
        }
        awaitNothingHeld();
    }

    @Test
    void aStreamIsNotStalledWhileItsBatchWaitsForAQuorum() throws Exception {
        serve(LONG_TIMEOUT);
        MemoryPool memory = budgets.requests();
        memory.lease(this).resize(2_100_000);
        try (RawHttp2 producer = connect(1 << 20)) {
            producer.begin(1, APPEND);
            producer.send(RawHttp2.DATA, 0, 1, RawHttp2.message(number(7)));
            producer.send(RawHttp2.DATA, 0, 1, beginningOf(1_200_000));
            assertThat(appending).succeedsWithin(DEADLINE);
            await().atMost(DEADLINE).until(() -> memory.usedBytes() > 3_300_000);

            assertThat(evictionsAfterARefusal()).isZero();
            quorum.complete(null);
            assertThat(evictionsAfterARefusal()).isOne();
        }
    }

    @Test
    void aPausedConnectionIsNotStalledWhileThePoolWaitsForAQuorum() throws Exception {
        serve(LONG_TIMEOUT);
        Lease batches = budgets.requests().lease(this);
        batches.resize(2_100_000);
        batches.pin();
        try (RawHttp2 producer = connect(1 << 20)) {
            for (int stream : new int[] {1, 3, 5}) {
                producer.begin(stream, APPEND);
                producer.send(RawHttp2.DATA, 0, stream, beginningOf(1_200_000));
            }
            await().atMost(DEADLINE).until(() -> budgets.requests().usage().waiting() == 1);

            assertThat(evictionsAfterARefusal()).isZero();
            batches.unpin();
            assertThat(evictionsAfterARefusal()).isPositive();
        }
    }

    @Test
    void aBatchIsNotEvictedAndKeepsItsMemoryAfterADisconnect() throws Exception {
        serve(LONG_TIMEOUT);
        Lease rest = budgets.requests().lease(this);
        rest.resize(budgets.requests().capacity());
        try (RawHttp2 producer = connect(1 << 20)) {
            producer.begin(1, APPEND);
            producer.send(RawHttp2.DATA, 0, 1, RawHttp2.message(number(7)));
            assertThat(appending).succeedsWithin(DEADLINE);
        }
        await().atMost(DEADLINE).until(() -> budgets.grpcCalls().usage().open() == 0);

        assertThat(evictionsAfterARefusal()).isZero();
        rest.release();
        assertThat(budgets.requests().usedBytes()).isPositive();
        quorum.complete(null);
        awaitNothingHeld();
    }

    @Test
    void aSlowCallerThatMakesProgressIsNotEvicted() throws Exception {
        serve(LONG_TIMEOUT);
        MemoryPool memory = budgets.requests();
        memory.lease(this).resize(2_100_000);
        try (RawHttp2 caller = connect(1 << 20)) {
            // The server's larger flow-control window applies only once it is acknowledged.
            caller.next(RawHttp2.SETTINGS);
            caller.send(RawHttp2.SETTINGS, RawHttp2.ACK, 0, new byte[0]);
            caller.begin(1, ECHO);
            caller.send(RawHttp2.DATA, 0, 1, beginningOf(1_200_000));
            for (int check = 0; check < 7; check++) {
                for (int i = 0; i < 8; i++) {
                    caller.send(RawHttp2.DATA, 0, 1, new byte[16_000]);
                }
                // The response shows that the server has read the earlier frames.
                caller.call(3 + 2 * check, UNARY, number(1));
                caller.next(RawHttp2.DATA);
                assertThat(memory.lease(this).tryAcquire(memory.capacity())).isFalse();
                checks.remove().run();
            }

            assertThat(memory.usage().evicted()).isZero();
            assertThat(memory.usedBytes()).isGreaterThan(3_300_000);
        }
    }

    @Test
    void aControlRequestDoesNotPauseItsConnection() throws Exception {
        serve(LONG_TIMEOUT);
        MemoryPool memory = budgets.requests();
        assertThat(memory.lease(this).reserve(memory.capacity(), 0, () -> {}))
                .as("the overdraft")
                .isTrue();
        memory.lease(this).resize(memory.capacity());
        try (RawHttp2 caller = connect(1 << 20)) {
            caller.begin(1, UNARY);
            caller.send(RawHttp2.DATA, 0, 1, beginningOf(NodeBudgets.CONTROL_REQUEST_BYTES));

            await().atMost(DEADLINE).until(() -> memory.usedBytes() > 2 * memory.capacity());
            assertThat(memory.usage().waiting()).isZero();
        }
    }

    @Test
    void theResponsesOfAStreamAreCountedUntilTheyAreRead() throws Exception {
        serve(LONG_TIMEOUT);
        try (RawHttp2 caller = connect(0)) {
            caller.begin(1, ECHO);
            byte[] message = RawHttp2.message(number(7));
            for (int i = 0; i < 3; i++) {
                var serialized = new CompletableFuture<Void>();
                var flushed = new CompletableFuture<Void>();
                beforeWrite = () -> {
                    beforeWrite = () -> {};
                    serialized.complete(null);
                    flushed.orTimeout(DEADLINE.toSeconds(), TimeUnit.SECONDS).join();
                };
                caller.send(RawHttp2.DATA, 0, 1, message);
                assertThat(serialized).succeedsWithin(DEADLINE);
                // Start a call that is refused. The refusal makes the server flush the connection before the first
                // response is written.
                caller.begin(3 + 2 * i, "test.Service/Unknown");
                endOf(3 + 2 * i, caller);
                flushed.complete(null);

                await().atMost(DEADLINE).until(() -> budgets.responses().usedBytes() == message.length);
                caller.send(RawHttp2.WINDOW_UPDATE, 0, 1, number(message.length));
                await().atMost(DEADLINE).until(() -> budgets.responses().usedBytes() == 0);
            }
        }
    }

    private long evictionsAfterARefusal() {
        MemoryPool memory = budgets.requests();
        assertThat(memory.lease(this).tryAcquire(memory.capacity())).isFalse();
        runChecks();
        return memory.usage().evicted();
    }

    private void runChecks() {
        for (int i = 0; i < 10 && !checks.isEmpty(); i++) {
            checks.remove().run();
        }
    }

    private static byte[] beginningOf(int messageBytes) {
        return ByteBuffer.allocate(16).putInt(1, messageBytes).array();
    }

    @Test
    void tinyFramesCountWithTheirOverhead() throws Exception {
        serve(LONG_TIMEOUT);
        try (RawHttp2 caller = connect(1 << 20)) {
            caller.begin(1, UNARY);
            caller.send(
                    RawHttp2.DATA, 0, 1, ByteBuffer.allocate(5).putInt(1, 2_000).array());
            for (int i = 0; i < 900; i++) {
                caller.send(RawHttp2.DATA, 0, 1, new byte[1]);
            }

            await().atMost(DEADLINE).until(() -> budgets.requests().usedBytes() > 100_000);
        }
        awaitNothingHeld();
    }

    @Test
    void aFloodOfCallsClosesItsConnection() throws Exception {
        serve(LONG_TIMEOUT);
        try (RawHttp2 flood = connect(1 << 20)) {
            for (int call = 0; call < budgets.grpcCalls().limit(); call++) {
                flood.begin(1 + 2 * call, ECHO);
            }
            await().atMost(DEADLINE)
                    .until(() -> budgets.grpcCalls().usage().open()
                            == budgets.grpcCalls().limit());

            assertServed(4);
            assertThatThrownBy(() -> flood.next(RawHttp2.DATA))
                    .isInstanceOfAny(EOFException.class, SocketException.class);
        }
        awaitNothingHeld();
    }

    private void assertServed(int requestBytes) {
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1", Objects.requireNonNull(server).getPort())
                .usePlaintext()
                .build();
        try {
            assertThat(ClientCalls.blockingUnaryCall(
                            channel,
                            AnyMethod.of(UNARY, MethodDescriptor.MethodType.UNARY),
                            CallOptions.DEFAULT.withDeadlineAfter(DEADLINE),
                            ByteBuffer.allocate(requestBytes).putInt(7).array()))
                    .hasSize(7);
        } finally {
            channel.shutdownNow();
        }
    }

    private void awaitNothingHeld() {
        await().atMost(DEADLINE)
                .until(() -> budgets.requests().usedBytes() == 0
                        && budgets.responses().usedBytes() == 0
                        && budgets.grpcCalls().usage().open() == 0);
    }

    @Test
    void streamsHaveNoTimeout() throws Exception {
        serve(SHORT_TIMEOUT);
        try (RawHttp2 caller = connect(1 << 20)) {
            caller.begin(1, ECHO);
            // The unary call gets no message and times out. The streaming call began earlier, and must survive.
            caller.begin(5, UNARY);
            assertThat(endOf(5, caller).type()).isEqualTo(RawHttp2.RST_STREAM);

            caller.send(RawHttp2.DATA, 0, 1, RawHttp2.message(number(7)));
            assertThat(caller.next(RawHttp2.DATA).stream()).isEqualTo(1);
        }
    }

    private static RawHttp2.Frame endOf(int stream, RawHttp2 caller) throws IOException {
        RawHttp2.Frame frame = caller.next();
        while (frame.stream() != stream
                || (frame.type() != RawHttp2.RST_STREAM && (frame.flags() & RawHttp2.END_STREAM) == 0)) {
            frame = caller.next();
        }
        return frame;
    }

    private void serve(Duration timeout) throws IOException {
        ServerServiceDefinition service = ServerServiceDefinition.builder("test.Service")
                .addMethod(AnyMethod.of(UNARY, MethodDescriptor.MethodType.UNARY), respond())
                .addMethod(
                        AnyMethod.of(ECHO, MethodDescriptor.MethodType.BIDI_STREAMING),
                        ServerCalls.asyncBidiStreamingCall(out -> stream(out, out::onNext)))
                .addMethod(
                        AnyMethod.of(APPEND, MethodDescriptor.MethodType.BIDI_STREAMING),
                        ServerCalls.asyncBidiStreamingCall(out -> stream(out, batch -> {
                            CallBudget.current().retainRequestUntil(quorum);
                            appending.complete(null);
                        })))
                .build();
        server = new CallLimits(
                        budgets,
                        ClientQuotas.NONE,
                        List.of(service),
                        timeout,
                        ServerTls.off(),
                        new HeaderLogin("default", Optional.empty()))
                .install(NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)))
                .bossEventLoopGroup(network)
                .workerEventLoopGroup(network)
                .addStreamTracerFactory(new ServerStreamTracer.Factory() {
                    @Override
                    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                        return new ServerStreamTracer() {
                            @Override
                            public void outboundWireSize(long bytes) {
                                beforeWrite.run();
                            }
                        };
                    }
                })
                .addService(service)
                .build()
                .start();
    }

    private static ServerCallHandler<byte[], byte[]> respond() {
        return ServerCalls.asyncUnaryCall((request, out) -> {
            out.onNext(new byte[ByteBuffer.wrap(request).getInt()]);
            out.onCompleted();
        });
    }

    private static StreamObserver<byte[]> stream(StreamObserver<byte[]> out, Consumer<byte[]> handler) {
        return new StreamObserver<>() {
            @Override
            public void onNext(byte[] message) {
                handler.accept(message);
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {
                out.onCompleted();
            }
        };
    }

    private RawHttp2 connect(int window) throws IOException {
        if (server == null) {
            throw new IllegalStateException("nothing is served");
        }
        return RawHttp2.connect(server.getPort(), window);
    }

    private static byte[] number(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }
}
