package io.raftlog.eventloop;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftlog.budget.SlotPool;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Takes a slot from a {@link SlotPool} for each accepted connection, and closes the connections that the pool evicts.
 * Accepting pauses while too many evicted connections still hold their file descriptors.
 *
 * <p>Confined to the event loop of the server channel.
 */
public final class BoundedAcceptor extends ChannelInboundHandlerAdapter {
    /**
     * A long backlog delays a newcomer's first request beyond its timeout during a flood. The client then reconnects at
     * the end of the queue. With a short backlog TCP retries the connection, before any request timeout has started.
     */
    private static final int BACKLOG = 128;

    /** How many connections are accepted between two checks of {@link SlotPool#maxClosing}. */
    private static final int ACCEPTS_PER_TURN = 4;

    private final SlotPool slots;
    private final BiConsumer<Channel, Slot> setUp;

    private BoundedAcceptor(SlotPool slots, BiConsumer<Channel, Slot> setUp) {
        this.slots = slots;
        this.setUp = setUp;
    }

    /**
     * Returns the event loop for a server channel, which shuts down after {@code network}. On one of the loops that
     * serve requests, a busy node would accept too slowly, and a newcomer would wait in the backlog behind a flood.
     */
    public static EventLoopGroup newEventLoop(EventLoopGroup network) {
        var acceptor = new MultiThreadIoEventLoopGroup(
                1, new DefaultThreadFactory("raftlog-acceptor", true), NioIoHandler.newFactory());
        network.terminationFuture().addListener(done -> acceptor.shutdownGracefully(0, 0, TimeUnit.SECONDS));
        return acceptor;
    }

    /** @param setUp adds the handlers of an admitted connection, before it is registered with its event loop */
    public static ServerChannel newChannel(SlotPool slots, BiConsumer<Channel, Slot> setUp) {
        var server = new NioServerSocketChannel();
        server.config()
                .setBacklog(BACKLOG)
                .<MaxMessagesRecvByteBufAllocator>getRecvByteBufAllocator()
                .maxMessagesPerRead(ACCEPTS_PER_TURN);
        server.pipeline().addLast(new BoundedAcceptor(slots, setUp));
        return server;
    }

    /**
     * Binds a {@link #newChannel}.
     *
     * @throws IOException if the address cannot be bound
     */
    public static Channel bind(
            NodeAddress listen, EventLoopGroup network, SlotPool slots, BiConsumer<Channel, Slot> setUp)
            throws IOException {
        EventLoopGroup acceptor = newEventLoop(network);
        try {
            return new ServerBootstrap()
                    .group(acceptor, network)
                    .channelFactory(() -> newChannel(slots, setUp))
                    .childOption(ChannelOption.TCP_NODELAY, true)
                    .childHandler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel connection) {}
                    })
                    .bind(new InetSocketAddress(listen.host(), listen.port()))
                    .syncUninterruptibly()
                    .channel();
        } catch (Throwable e) { // Netty throws the IOException without declaring it.
            acceptor.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw e instanceof IOException io ? io : new IOException("cannot listen on " + listen, e);
        }
    }

    /** Closes a channel of {@link #bind}, and waits until its port is free. The selector holds the socket open until its loop has ended. */
    public static void close(Channel server) {
        server.eventLoop().shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    /**
     * Closes a connection from any thread. The close bypasses the pipeline, because the HTTP/2 handler would wait for
     * open calls to finish.
     */
    public static void abort(Channel connection) {
        if (connection.isOpen()) {
            connection.eventLoop().execute(() -> {
                if (connection.eventLoop().inEventLoop()) {
                    connection.unsafe().close(connection.newPromise());
                } else {
                    // The connection has moved to another loop meanwhile.
                    abort(connection);
                }
            });
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        Channel connection = (Channel) accepted;
        var evicted = new CompletableFuture<Void>();
        // The address is null if the client has closed the connection already.
        Optional<Slot> slot = connection.remoteAddress() instanceof InetSocketAddress remote
                ? slots.admit(remote.getAddress(), () -> evicted.complete(null))
                : Optional.empty();
        if (slot.isEmpty()) {
            connection.unsafe().closeForcibly();
            return;
        }
        try {
            setUp.accept(connection, slot.get());
        } catch (RuntimeException | Error e) {
            connection.unsafe().closeForcibly();
            slot.get().release();
            throw e;
        }
        context.fireChannelRead(connection);
        connection.closeFuture().addListener(closed -> slot.get().release());
        // Another listener of the pool may evict the connection before it has an event loop that could close it.
        evicted.thenRun(() -> abort(connection));
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        updateAutoRead(context);
        context.fireChannelReadComplete();
    }

    private void updateAutoRead(ChannelHandlerContext context) {
        boolean paused = slots.closing() > slots.maxClosing();
        context.channel().config().setAutoRead(!paused);
        if (paused && context.channel().isOpen()) {
            context.executor().schedule(() -> updateAutoRead(context), 1, TimeUnit.MILLISECONDS);
        }
    }
}
