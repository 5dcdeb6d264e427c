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
import io.raftlog.broker.listener.network.BoundedAcceptor;
import io.raftlog.broker.listener.network.LimitedReads;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool.Slot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies the node's budgets to gRPC's connections. gRPC reports a message only once the application has requested it,
 * and cannot pause a connection, so this class observes the HTTP/2 frames below gRPC. Each call has a {@link
 * CallBudget}. An eviction closes the whole connection.
 *
 * <p>Thread-safe.
 */
final class CallLimits {
    /**
     * The size of a socket read while memory is scarce. It is small, because a pause takes effect only after all bytes
     * of the current read are decoded.
     */
    private static final int SCARCE_READ_BYTES = 8 << 10;

    /** A connection that starts this many calls ends its turn on the event loop, so that a flood delays others little. */
    private static final int CALLS_PER_TURN = 16;

    /** The size of the socket reads after a turn that reached {@link #CALLS_PER_TURN}. */
    private static final int FLOOD_READ_BYTES = 2 << 10;

    /** Passes a call to gRPC, which asks for its tracer while it handles the call's headers. */
    private static final ThreadLocal<@Nullable CallBudget> STARTING = new ThreadLocal<>();

    private final NodeBudgets budgets;
    private final Set<String> streamingPaths;
    private final Duration timeout;

    /** @param timeout the time limit of a unary call, including the time that the caller takes to send and to read */
    CallLimits(NodeBudgets budgets, List<ServerServiceDefinition> services, Duration timeout) {
        this.budgets = budgets;
        this.timeout = timeout;
        this.streamingPaths = services.stream()
                .flatMap(service -> service.getMethods().stream())
                .map(ServerMethodDefinition::getMethodDescriptor)
                .filter(method -> method.getType() != MethodDescriptor.MethodType.UNARY)
                .map(method -> "/" + method.getFullMethodName())
                .collect(Collectors.toSet());
    }

    NettyServerBuilder install(NettyServerBuilder server) {
        return server.channelFactory(() -> BoundedAcceptor.newChannel(
                        budgets.grpcConnections(),
                        (channel, slot) -> channel.pipeline().addFirst(new Connection(channel, slot))))
                .addStreamTracerFactory(new ServerStreamTracer.Factory() {
                    @Override
                    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                        return Objects.requireNonNull(STARTING.get(), "a call has bypassed its connection's limits");
                    }
                });
    }

    /** The first handler of a connection's pipeline. Confined to the connection's event loop. */
    private final class Connection extends ChannelDuplexHandler implements CallBudget.Connection {
        private final Channel channel;
        private final Slot slot;
        private final Map<Integer, CallBudget> calls = new HashMap<>();

        /** The lease for outbound frames that do not fit into the socket buffer, such as the acks of a ping flood. */
        private final Lease backlog;

        private @Nullable Http2Connection http2;
        /** Whether the socket is not read, because a message waits for memory. The pools read this on any thread. */
        private volatile boolean paused;

        private long writtenSinceFlush;
        private int callsInTurn;
        private boolean flooding;

        Connection(Channel channel, Slot slot) {
            this.channel = channel;
            this.slot = slot;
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
            // gRPC adds its HTTP/2 handler only after protocol negotiation, so each read looks for it until it exists.
            Http2ConnectionHandler grpc = http2 == null ? context.pipeline().get(Http2ConnectionHandler.class) : null;
            if (grpc != null) {
                http2 = grpc.connection();
                grpc.decoder().frameListener(new Frames(grpc.decoder().frameListener()));
                http2.addListener(new Http2ConnectionAdapter() {
                    @Override
                    public void onStreamClosed(Http2Stream stream) {
                        end(stream.id());
                    }
                });
            }
            context.fireChannelRead(bytes);
        }

        private void start(int stream, boolean streaming) throws Http2Exception {
            callsInTurn++;
            if (calls.containsKey(stream)) {
                throw Http2Exception.streamError(stream, Http2Error.PROTOCOL_ERROR, "a request has no trailers");
            }
            var call = new CallBudget(
                    this,
                    budgets.grpcCalls()
                            .admit(slot.address(), this::abort)
                            .orElseThrow(() ->
                                    Http2Exception.streamError(stream, Http2Error.REFUSED_STREAM, "too many calls")),
                    budgets.responses().lease(slot.address(), this::abort, this::isPausedByQuorum),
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
         * Whether the connection is paused while batches that wait for a quorum hold much of the memory. Such a pause
         * ends by itself, so the connection's calls do not count as stalled. Any other pause may be a deadlock between
         * paused connections, which only an eviction resolves.
         */
        private boolean isPausedByQuorum() {
            return paused && budgets.requests().isBackedUp();
        }

        @Override
        public void reserve(Lease lease, long received, long total) {
            if (paused) {
                // These bytes came with the read that paused the connection.
                lease.resize(Math.max(lease.bytes(), received));
            } else if (!lease.reserve(received, total, () -> channel.eventLoop().execute(this::resume))) {
                paused = true;
                channel.config().setAutoRead(false);
            }
        }

        private void resume() {
            paused = false;
            channel.config().setAutoRead(true);
        }

        @Override
        public void markActive() {
            slot.markActive(true);
        }

        /** Netty's HTTP/2 handler requests another read after each one, even if auto-read is off. */
        @Override
        public void read(ChannelHandlerContext context) {
            if (!paused) {
                context.read();
            }
        }

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            writtenSinceFlush += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
            context.write(message, promise);
        }

        /** Counts only what remains after the flush, so a caller that reads promptly takes no lease. */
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
        }

        /** Sees the frames before gRPC does. */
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
