package io.raftlog.raft.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslHandler;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.eventloop.BoundedAcceptor;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * A TCP connection between two nodes that carries frames, opened by {@link PeerTls}. Its handshakes, and a stream, read and write with
 * blocking calls from a thread of their own. Calls and their replies are {@linkplain #listen handled} on its event loop.
 *
 * <p>One thread reads. Any thread may write or close.
 */
final class FrameSocket implements Closeable {
    static final int CONNECT_TIMEOUT_MS = 1000;

    /** Above the upper mark, no more calls are read, because their replies would pile up. */
    private static final WriteBufferWaterMark UNWRITTEN_BYTES = new WriteBufferWaterMark(16 << 10, 32 << 10);

    /** The buffer for one read grows to this while reads fill it. */
    private static final int MAX_READ_BYTES = 256 << 10;

    /** Consumes received bytes on the event loop. */
    interface Reader<T> {
        /** Returns null to be called again, when bytes have arrived or after {@link #resume}. */
        @Nullable
        T read(ByteBuf unread) throws IOException;
    }

    private record Demand<T>(Reader<T> reader, CompletableFuture<T> result) {
        boolean trySatisfy(ByteBuf unread) {
            try {
                T value = reader.read(unread);
                if (value != null) {
                    result.complete(value);
                }
            } catch (IOException | RuntimeException | Error e) {
                result.completeExceptionally(e);
            }
            return result.isDone();
        }
    }

    private final Channel channel;
    private final Inbound inbound = new Inbound();
    private final FrameDecoder decoder = new FrameDecoder();
    private volatile @Nullable ConnectionBudget budget;
    private volatile OptionalInt certifiedNode = OptionalInt.empty();
    private volatile Duration timeout = Duration.ZERO;
    private volatile boolean closedHere;

    /** A closed channel may no longer know it. */
    private volatile @Nullable InetSocketAddress remote;

    /** @param channel not registered yet */
    FrameSocket(Channel channel) {
        this.channel = channel;
        this.remote = (InetSocketAddress) channel.remoteAddress();
        channel.config()
                .setWriteBufferWaterMark(UNWRITTEN_BYTES)
                .setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(1 << 10, 4 << 10, MAX_READ_BYTES))
                .setOption(ChannelOption.TCP_NODELAY, true);
        // The frames of one iteration of the loop leave with one system call.
        channel.pipeline()
                .addLast(
                        new FlushConsolidationHandler(
                                FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true),
                        inbound);
    }

    /** Blocks for at most {@link #CONNECT_TIMEOUT_MS}. A {@link java.net.ConnectException} means that no process listens there. */
    static FrameSocket connect(InetSocketAddress resolved, EventLoop loop) throws IOException {
        Channel channel;
        try {
            channel = new NioSocketChannel();
        } catch (ChannelException e) {
            throw new IOException(e.getMessage(), e);
        }
        var socket = new FrameSocket(channel);
        socket.remote = resolved;
        channel.config().setConnectTimeoutMillis(CONNECT_TIMEOUT_MS);
        try {
            socket.await(socket.register(loop));
            socket.await(completion(channel.connect(resolved)));
            return socket;
        } catch (IOException e) {
            socket.close();
            // Netty's timeout is a ConnectException, although the process may only be unreachable.
            throw e instanceof ConnectTimeoutException ? new SocketTimeoutException("Connect timed out") : e;
        }
    }

    private CompletableFuture<@Nullable Void> register(EventLoop loop) {
        if (loop.isShuttingDown()) {
            channel.unsafe().closeForcibly();
            return CompletableFuture.failedFuture(new IOException("this node is stopping"));
        }
        return completion(loop.register(channel));
    }

    /** Continues on another event loop. No read or write may be in progress. */
    void moveTo(EventLoop loop) throws IOException {
        // The old loop hands the channel over itself, so that it cannot be closing it meanwhile.
        await(CompletableFuture.completedFuture(loop).thenComposeAsync(this::handOver, channel.eventLoop()));
    }

    private CompletableFuture<@Nullable Void> handOver(EventLoop next) {
        return completion(channel.deregister()).thenCompose(deregistered -> {
            // Netty tells no handler of a close between two loops.
            inbound.unpool();
            return channel.isOpen() ? register(next) : CompletableFuture.failedFuture(new ClosedChannelException());
        });
    }

    /** Charges the frames of an accepted connection to a budget. */
    ConnectionBudget limitBy(Slot slot, MemoryPool memory) {
        var limits = new ConnectionBudget(slot, memory, this);
        budget = limits;
        return limits;
    }

    InetSocketAddress remoteAddress() {
        return Objects.requireNonNull(remote);
    }

    /** Returns the node that the other end's certificate names; empty if the connection is plain. */
    OptionalInt certifiedNode() {
        return certifiedNode;
    }

    void certify(int nodeId) {
        certifiedNode = OptionalInt.of(nodeId);
    }

    /** @param limit for each blocking call; zero for none */
    void setTimeout(Duration limit) {
        timeout = limit;
    }

    /** Begins TLS, and blocks until its handshake is complete. Bytes that are received and unread belong to that handshake. */
    void startTls(SSLEngine engine) throws IOException {
        // The computations of a handshake take milliseconds, and must not delay the loop.
        var tls = new SslHandler(engine, Thread::startVirtualThread);
        tls.setHandshakeTimeoutMillis(0);
        await(onLoop(() -> {
            if (!channel.isActive()) {
                // The handler would miss the end of the connection, and wait.
                throw new CompletionException(new ClosedChannelException());
            }
            ByteBuf early = inbound.unread;
            inbound.unread = Unpooled.EMPTY_BUFFER;
            channel.config().setAutoRead(true);
            channel.pipeline().addFirst(tls).fireChannelRead(early).fireChannelReadComplete();
        }));
        await(completion(tls.handshakeFuture()));
    }

    /** Blocks until the reader has a result. It may leave fewer than {@link Frame#PREFIX_BYTES} unread while it waits for more. */
    <T> T read(Reader<T> reader) throws IOException {
        return await(demand(reader));
    }

    /** Blocks until a whole frame is read. */
    Frame read() throws IOException {
        ConnectionBudget limits = budget;
        if (limits == null) {
            return read(unread -> decoder.next(unread, FrameDecoder.Memory.UNLIMITED));
        }
        // A handshake takes no lease, so that unidentified callers cannot compete with nodes for the memory pool.
        FrameDecoder.Memory memory = limits.isUsed() ? limits : FrameSocket::checkHandshakeSize;
        return read(unread -> {
            Frame frame = decoder.next(unread, memory);
            if (frame != null) {
                limits.takeLease().release();
            }
            return frame;
        });
    }

    private static FrameDecoder.Grant checkHandshakeSize(FrameKind kind, int bytes, int total) throws IOException {
        if (total > Handshake.MAX_BYTES) {
            throw new IOException("a handshake of " + total + " bytes exceeds " + Handshake.MAX_BYTES);
        }
        return FrameDecoder.Grant.GRANTED;
    }

    /** Blocks until the next frame begins, and returns its kind. The frame stays unread. */
    FrameKind peekKind() throws IOException {
        return read(FrameDecoder::peekKind);
    }

    /** Handles the frames that a connection receives. */
    interface Listener {
        /** Called on the event loop. Consumes frames until the decoder has none, or until it wants to pause. */
        void read(FrameDecoder decoder, ByteBuf unread) throws IOException;
    }

    /** Passes all further bytes to a listener. The result fails when the connection has ended, or the listener has thrown. */
    CompletableFuture<?> listen(Listener listener) {
        return demand(unread -> {
            listener.read(decoder, unread);
            return null;
        });
    }

    private <T> CompletableFuture<T> demand(Reader<T> reader) {
        var demand = new Demand<>(reader, new CompletableFuture<>());
        onLoop(() -> {
                    inbound.demand = demand;
                    inbound.serve();
                })
                .exceptionally(failure -> {
                    demand.result().completeExceptionally(failure);
                    return null;
                });
        return demand.result();
    }

    /** Calls the current reader again soon. */
    void resume() {
        onLoop(inbound::serve);
    }

    /** Like {@link #resume}, after a delay. Call it on the event loop. */
    void resumeAfter(long nanos) {
        channel.eventLoop().schedule(this::resume, nanos, TimeUnit.NANOSECONDS);
    }

    /** Queues a frame, without blocking. A failed write closes the connection. The frames of one thread keep their order. */
    void send(Frame frame) {
        try {
            if (channel.isOpen()) {
                channel.writeAndFlush(frame.encode(channel.alloc()), channel.voidPromise());
            }
        } catch (OutOfMemoryError e) {
            // Frames for peers that do not read can fill the direct memory. Thrown into a replica's step, that would
            // halt the node.
            channel.pipeline().fireExceptionCaught(e);
        }
    }

    /** Blocks until the operating system has the whole frame. */
    void write(Frame frame) throws IOException {
        write(frame.encode(channel.alloc()));
        Optional.ofNullable(budget).ifPresent(ConnectionBudget::markActive);
    }

    void write(ByteBuf bytes) throws IOException {
        if (!channel.isOpen()) {
            bytes.release();
            throw new SocketException("the connection is closed");
        }
        await(completion(channel.writeAndFlush(bytes)));
    }

    /** The bytes that must leave before the connection takes more without piling them up; 0 if it does, or is closed. */
    long backlogBytes() {
        long bytes = channel.bytesBeforeWritable();
        return bytes == Long.MAX_VALUE ? 0 : bytes;
    }

    boolean isClosed() {
        return closedHere || !channel.isOpen();
    }

    /** Runs an action on the event loop once the connection is closed. */
    void onClose(Runnable action) {
        channel.closeFuture().addListener(closed -> action.run());
    }

    /** Drops the frames that are queued or unread. */
    @Override
    public void close() {
        closedHere = true;
        try {
            BoundedAcceptor.abort(channel);
        } catch (RejectedExecutionException ended) {
            // The loop has closed its channels.
        }
    }

    private CompletableFuture<@Nullable Void> onLoop(Runnable task) {
        try {
            return CompletableFuture.runAsync(task, channel.eventLoop());
        } catch (RejectedExecutionException ended) {
            return CompletableFuture.failedFuture(new IOException("this node is stopping"));
        }
    }

    private static CompletableFuture<@Nullable Void> completion(io.netty.util.concurrent.Future<?> operation) {
        var done = new CompletableFuture<@Nullable Void>();
        operation.addListener(ended -> {
            if (ended.isSuccess()) {
                done.complete(null);
            } else {
                done.completeExceptionally(ended.cause());
            }
        });
        return done;
    }

    private <T> T await(CompletableFuture<T> result) throws IOException {
        try {
            return result.get(timeout.isZero() ? Long.MAX_VALUE : timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for another node");
        } catch (TimeoutException e) {
            throw new SocketTimeoutException("Read timed out");
        } catch (ExecutionException e) {
            throw asIoException(Objects.requireNonNull(e.getCause()));
        }
    }

    private static IOException asIoException(Throwable failure) {
        Throwable cause =
                failure instanceof DecoderException && failure.getCause() != null ? failure.getCause() : failure;
        return switch (cause) {
            case ClosedChannelException withoutMessage -> new SocketException("the connection is closed");
            case IOException io -> io;
            default -> new IOException(cause);
        };
    }

    /** Keeps the received bytes until a reader takes them. Confined to the event loop. */
    private final class Inbound extends ChannelInboundHandlerAdapter {
        private ByteBuf unread = Unpooled.EMPTY_BUFFER;
        private @Nullable Demand<?> demand;

        /** Why no more bytes come; null while the connection is open. */
        private @Nullable IOException end;

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            unread = ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(context.alloc(), unread, (ByteBuf) bytes);
            serve();
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            if (channel.isWritable()) {
                resume();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            end = end == null ? asIoException(cause) : end;
            BoundedAcceptor.abort(channel);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            end = end == null ? new EOFException("the connection was closed") : end;
            // The last frames may still be read, but nobody is bound to release their pooled buffer.
            unpool();
            serve();
        }

        void unpool() {
            ByteBuf pooled = unread;
            unread = Unpooled.wrappedBuffer(ByteBufUtil.getBytes(pooled));
            pooled.release();
        }

        void serve() {
            Demand<?> current = demand;
            if (current != null && !closedHere && current.trySatisfy(unread)) {
                demand = null;
            } else if (current != null && (closedHere || end != null)) {
                demand = null;
                current.result()
                        .completeExceptionally(closedHere ? new SocketException("the connection is closed") : end);
            }
            if (end != null) {
                // A frame that is left incomplete must not keep its memory.
                Optional.ofNullable(budget)
                        .ifPresent(limits -> limits.takeLease().release());
            } else if (!unread.isReadable()) {
                unread.release();
                unread = Unpooled.EMPTY_BUFFER;
            } else if (unread.readableBytes() < Frame.PREFIX_BYTES) {
                unread.discardReadBytes();
            }
            channel.config().setAutoRead(unread.readableBytes() < Frame.PREFIX_BYTES);
        }
    }
}
