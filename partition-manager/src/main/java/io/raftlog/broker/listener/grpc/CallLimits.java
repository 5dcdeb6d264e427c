package io.raftlog.broker.listener.grpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.raftlog.broker.api.ClientQuotas;
import io.raftlog.broker.api.ClientQuotas.Direction;
import io.raftlog.broker.api.ClientQuotas.Pacer;
import io.raftlog.broker.listener.network.HeaderLogin;
import io.raftlog.broker.listener.network.LimitedReads;
import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.broker.listener.network.Transport;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.eventloop.BoundedAcceptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies the node's budgets to gRPC's connections. This class works on the HTTP/2 frames below gRPC, because gRPC
 * cannot pause a connection, and reports a message only once the application has requested it. Each call has a
 * {@link CallBudget}. If a pool evicts a call, the whole connection is closed.
 *
 * <p>Thread-safe.
 */
final class CallLimits {
    /**
     * The size of a socket read while memory is scarce. It is small, because a pause takes effect only after all bytes
     * of the current read are decoded.
     */
    private static final int SCARCE_READ_BYTES = 8 << 10;

    /**
     * After starting this many calls, a connection yields the event loop, so that a flood of calls barely delays other
     * connections.
     */
    private static final int CALLS_PER_TURN = 16;

    /**
     * The smaller size of socket reads for a connection that started {@link #CALLS_PER_TURN} calls in its last turn on
     * the event loop.
     */
    private static final int FLOOD_READ_BYTES = 2 << 10;

    /**
     * The budget of the call whose headers gRPC is handling on this thread. The budget is also the call's stream
     * tracer. This field passes it to the tracer factory, which gRPC calls while it handles the headers.
     */
    private static final ThreadLocal<@Nullable CallBudget> STARTING = new ThreadLocal<>();

    private final NodeBudgets budgets;
    private final ClientQuotas quotas;
    private final Set<String> streamingPaths;
    private final Duration timeout;
    private final ServerTls tls;
    private final HeaderLogin logins;

    /** @param timeout the time limit of a unary call, including the time that the caller takes to send and to read */
    CallLimits(
            NodeBudgets budgets,
            ClientQuotas quotas,
            List<ServerServiceDefinition> services,
            Duration timeout,
            ServerTls tls,
            HeaderLogin logins) {
        this.tls = tls;
        this.logins = logins;
        this.budgets = budgets;
        this.quotas = quotas;
        this.timeout = timeout;
        this.streamingPaths = services.stream()
                .flatMap(service -> service.getMethods().stream())
                .map(ServerMethodDefinition::getMethodDescriptor)
                .filter(method -> method.getType() != MethodDescriptor.MethodType.UNARY)
                .map(method -> "/" + method.getFullMethodName())
                .collect(Collectors.toSet());
    }

    NettyServerBuilder install(NettyServerBuilder server) {
        return server.channelFactory(() -> BoundedAcceptor.newChannel(budgets.grpcConnections(), (channel, slot) -> {
                    channel.pipeline().addFirst(new Connection(channel, slot));
                    tls.addTo(channel, ServerTls.Protocol.GRPC);
                }))
                .addStreamTracerFactory(new ServerStreamTracer.Factory() {
                    @Override
                    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                        return Objects.requireNonNull(STARTING.get(), "a call has bypassed its connection's limits");
                    }
                });
    }

    /** The first handler of a connection's pipeline after TLS. Confined to the connection's event loop. */
    private final class Connection extends ChannelDuplexHandler
            implements CallBudget.Connection, ConnectionLogin.Connection {
        private final Channel channel;
        private final Slot slot;
        private final ConnectionLogin login;
        private final Map<Integer, CallBudget> calls = new HashMap<>();
        private final Pacer produce = quotas.newPacer(Direction.PRODUCE);
        private final Pacer consume = quotas.newPacer(Direction.CONSUME);

        /**
         * The lease for outbound frames that do not fit into the socket buffer, such as the replies to a flood of
         * HTTP/2 PING frames.
         */
        private final Lease backlog;

        private @Nullable Http2Connection http2;
        /**
         * Whether reading from the socket is paused, because a message waits for memory. The memory pools access this
         * field from any thread.
         */
        private volatile boolean paused;

        private boolean awaitsLogin;
        private long writtenSinceFlush;
        private int callsInTurn;
        private boolean flooding;

        Connection(Channel channel, Slot slot) {
            this.channel = channel;
            this.slot = slot;
            this.login = new ConnectionLogin(channel, this, logins);
            this.backlog = budgets.responses().lease(slot.address(), this::abort);
            channel.config()
                    .setRecvByteBufAllocator(new LimitedReads(this::maxReadBytes, () -> callsInTurn >= CALLS_PER_TURN));
        }

        private int maxReadBytes() {
            if (flooding) {
                return FLOOD_READ_BYTES;
            }
            return budgets.requests().isScarce() ? SCARCE_READ_BYTES : Integer.MAX_VALUE;
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            flooding = callsInTurn >= CALLS_PER_TURN;
            callsInTurn = 0;
            context.fireChannelReadComplete();
        }

        private void abort() {
            BoundedAcceptor.abort(channel);
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            // gRPC adds its HTTP/2 handler only after protocol negotiation, so look for that handler on each read until
            // it is found.
            Http2ConnectionHandler grpc = http2 == null ? context.pipeline().get(Http2ConnectionHandler.class) : null;
            if (grpc != null) {
                http2 = grpc.connection();
                grpc.decoder()
                        .frameListener(login.before(new Frames(grpc.decoder().frameListener()), grpc));
                http2.addListener(new Http2ConnectionAdapter() {
                    @Override
                    public void onStreamClosed(Http2Stream stream) {
                        login.onStreamClosed(stream.id());
                        end(stream.id());
                    }
                });
            }
            int size = ((ByteBuf) bytes).readableBytes();
            context.fireChannelRead(bytes);
            login.onRead(size);
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof Transport transport) {
                login.onTransport(transport);
            } else {
                context.fireUserEventTriggered(event);
            }
        }

        @Override
        public void awaitLogin(boolean waiting) {
            awaitsLogin = waiting;
            channel.config().setAutoRead(isReading());
        }

        private boolean isReading() {
            return !paused && !awaitsLogin;
        }

        @Override
        public void cancel(int stream) {
            CallBudget call = calls.get(stream);
            if (call != null) {
                call.timeOut();
            }
        }

        private void start(int stream, boolean streaming) throws Http2Exception {
            callsInTurn++;
            var call = new CallBudget(
                    this,
                    budgets.grpcCalls()
                            .admit(slot.address(), this::abort)
                            .orElseThrow(() ->
                                    Http2Exception.streamError(stream, Http2Error.REFUSED_STREAM, "too many calls")),
                    budgets.responses().lease(slot.userOrAddress(), this::abort, this::isPausedByQuorum),
                    streaming);
            if (!streaming) {
                call.expireWith(channel.eventLoop().schedule(call::timeOut, timeout.toMillis(), TimeUnit.MILLISECONDS));
            }
            calls.put(stream, call);
            STARTING.set(call);
        }

        private void end(int stream) {
            CallBudget call = calls.remove(stream);
            if (call != null) {
                call.release();
                if (call.hasMessage()) {
                    slot.markActive(!calls.isEmpty());
                }
            }
        }

        @Override
        public Lease newRequest(BooleanSupplier handlerPaused) {
            return budgets.requests()
                    .lease(slot.owner(), this::abort, () -> handlerPaused.getAsBoolean() || isPausedByQuorum());
        }

        /**
         * Whether the connection is paused because much of the request memory is held by batches that wait for a
         * quorum. Such a pause ends by itself, so the connection's calls do not count as stalled. Any other pause may
         * be a deadlock between paused connections, which only an eviction resolves.
         */
        private boolean isPausedByQuorum() {
            return paused && budgets.requests().isBackedUp();
        }

        @Override
        public void reserve(Lease lease, long received, long total) {
            if (paused) {
                // These bytes were already read from the socket when the connection was paused, so charge them without
                // waiting.
                lease.resize(Math.max(lease.bytes(), received));
            } else if (!lease.reserve(received, total, () -> channel.eventLoop().execute(this::resume))) {
                paused = true;
                channel.config().setAutoRead(false);
            }
        }

        private void resume() {
            paused = false;
            channel.config().setAutoRead(isReading());
        }

        @Override
        public void markActive() {
            slot.markActive(true);
        }

        @Override
        public void assignTo(String principal) {
            slot.assignTo(principal);
        }

        @Override
        public Pacer pacer(Direction direction) {
            return direction == Direction.PRODUCE ? produce : consume;
        }

        @Override
        public ScheduledExecutorService timer() {
            return channel.eventLoop();
        }

        /**
         * Ignores read requests while the connection is paused. Netty's HTTP/2 handler keeps requesting reads even if
         * auto-read is off.
         */
        @Override
        public void read(ChannelHandlerContext context) {
            if (isReading()) {
                context.read();
            }
        }

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            writtenSinceFlush += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
            context.write(message, promise);
        }

        /**
         * Flushes, and then charges only the response bytes that are still unsent. A caller that reads promptly
         * therefore uses none of the response budget.
         */
        @Override
        public void flush(ChannelHandlerContext context) {
            context.flush();
            if (http2 == null || !channel.isActive()) {
                return;
            }
            Http2RemoteFlowController flow = http2.remote().flowController();
            List<CallBudget> blocked = new ArrayList<>();
            for (Map.Entry<Integer, CallBudget> entry : calls.entrySet()) {
                Http2Stream stream = entry.getValue().hasResponse() ? http2.stream(entry.getKey()) : null;
                if (stream != null && flow.hasFlowControlled(stream)) {
                    blocked.add(entry.getValue());
                } else if (stream != null) {
                    entry.getValue().flushed((long) flow.windowSize(stream) - flow.initialWindowSize());
                }
            }
            blocked.forEach(call -> call.blocked(writtenSinceFlush / blocked.size()));
            backlog.progress(channel.isWritable() ? writtenSinceFlush : 0);
            backlog.resize(channel.bytesBeforeWritable());
            writtenSinceFlush = 0;
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            context.fireChannelInactive();
            List.copyOf(calls.keySet()).forEach(this::end);
            backlog.release();
            login.close();
        }

        /** Intercepts inbound HTTP/2 frames before gRPC's own listener gets them. */
        private final class Frames extends Http2FrameListenerDecorator {
            Frames(Http2FrameListener grpc) {
                super(grpc);
            }

            @Override
            public void onHeadersRead(
                    ChannelHandlerContext context,
                    int stream,
                    Http2Headers headers,
                    int dependency,
                    short weight,
                    boolean exclusive,
                    int padding,
                    boolean endOfStream)
                    throws Http2Exception {
                start(stream, streamingPaths.contains(String.valueOf(headers.path())));
                try {
                    super.onHeadersRead(context, stream, headers, dependency, weight, exclusive, padding, endOfStream);
                } finally {
                    STARTING.remove();
                }
            }

            @Override
            public void onWindowUpdateRead(ChannelHandlerContext context, int stream, int increment)
                    throws Http2Exception {
                CallBudget call = calls.get(stream);
                if (call != null) {
                    call.windowUpdated(increment);
                }
                super.onWindowUpdateRead(context, stream, increment);
            }

            /**
             * Passes gRPC a copy of the frame. gRPC keeps each frame until its message is complete, and even a slice of
             * one byte would retain the socket's whole buffer. Empty frames are dropped unless they end the stream,
             * because flow control does not limit them.
             */
            @Override
            public int onDataRead(
                    ChannelHandlerContext context, int stream, ByteBuf data, int padding, boolean endOfStream)
                    throws Http2Exception {
                if (!data.isReadable() && !endOfStream) {
                    return padding;
                }
                byte[] bytes = ByteBufUtil.getBytes(data);
                CallBudget call = calls.get(stream);
                if (call != null) {
                    call.received(bytes);
                }
                return super.onDataRead(context, stream, Unpooled.wrappedBuffer(bytes), padding, endOfStream);
            }
        }
    }
}
