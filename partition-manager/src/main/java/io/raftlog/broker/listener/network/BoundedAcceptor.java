package io.raftlog.broker.listener.network;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.raftlog.budget.SlotPool;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Takes a slot from a {@link SlotPool} for each accepted connection, and closes the connections that the pool evicts.
 *
 * <p>Confined to the event loop of the server channel.
 */
public final class BoundedAcceptor extends ChannelInboundHandlerAdapter {
    private static final int BACKLOG = 1_024;

    /** Accepting pauses while more evicted connections than this still hold their file descriptors. */
    private static final int MAX_CLOSING = 4;

    private static final int ACCEPTS_PER_TURN = 4;

    private final SlotPool slots;
    private final BiConsumer<Channel, Slot> setUp;

    private BoundedAcceptor(SlotPool slots, BiConsumer<Channel, Slot> setUp) {
        this.slots = slots;
        this.setUp = setUp;
    }

    /** @param setUp adds the handlers of an admitted connection, before it is registered with its event loop */
    public static ServerChannel newChannel(SlotPool slots, BiConsumer<Channel, Slot> setUp) {
        var server = new NioServerSocketChannel();
        server.config()
                .<MaxMessagesRecvByteBufAllocator>getRecvByteBufAllocator()
                .maxMessagesPerRead(ACCEPTS_PER_TURN);
        server.pipeline().addLast(new BoundedAcceptor(slots, setUp));
        return server;
    }

    /**
     * Binds a {@link #newChannel}.
     *
     * @throws IOException if the address cannot be bound; {@code network} is then shut down
     */
    public static Channel bind(
            NodeAddress listen, EventLoopGroup network, SlotPool slots, BiConsumer<Channel, Slot> setUp)
            throws IOException {
        try {
            return new ServerBootstrap()
                    .group(network)
                    .channelFactory(() -> newChannel(slots, setUp))
                    .option(ChannelOption.SO_BACKLOG, BACKLOG)
                    .childOption(ChannelOption.TCP_NODELAY, true)
                    .childHandler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel connection) {}
                    })
                    .bind(new InetSocketAddress(listen.host(), listen.port()))
                    .syncUninterruptibly()
                    .channel();
        } catch (Throwable e) { // Netty throws the IOException without declaring it.
            network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw e instanceof IOException io ? io : new IOException("cannot listen on " + listen, e);
        }
    }

    /**
     * Closes a connection from any thread. The close bypasses the pipeline, because the HTTP/2 handler would wait for
     * open calls to finish.
     */
    public static void abort(Channel connection) {
        if (connection.isOpen()) {
            connection.eventLoop().execute(() -> connection.unsafe().close(connection.newPromise()));
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        Channel connection = (Channel) accepted;
        // The address is null if the client has closed the connection already.
        Optional<Slot> slot = connection.remoteAddress() instanceof InetSocketAddress remote
                ? slots.admit(remote.getAddress(), () -> abort(connection))
                : Optional.empty();
        if (slot.isEmpty()) {
            connection.unsafe().closeForcibly();
            return;
        }
        setUp.accept(connection, slot.get());
        context.fireChannelRead(connection);
        connection.closeFuture().addListener(closed -> slot.get().release());
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (slots.closing() > MAX_CLOSING) {
            context.channel().config().setAutoRead(false);
            context.executor().schedule(() -> context.channel().config().setAutoRead(true), 1, TimeUnit.MILLISECONDS);
        }
        context.fireChannelReadComplete();
    }
}
