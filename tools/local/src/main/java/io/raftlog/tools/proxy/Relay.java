package io.raftlog.tools.proxy;

import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A listening port that forwards connections from one node to one address of another node.
 *
 * <p>The relay refuses connections while the target refuses them, so that a crashed node looks the same as without the
 * proxy. While either direction of the link is cut, the relay never refuses, because a network partition causes
 * timeouts rather than refusals.
 *
 * <p>Confined to the event loop.
 */
final class Relay {
    private static final Logger LOG = LoggerFactory.getLogger(Relay.class);
    private static final long RETRY_INTERVAL_NANOS = Duration.ofMillis(30).toNanos();
    private static final int BACKLOG = 64;

    private final ProxyLoop loop;
    private final SocketAddress target;
    private final Lane forward;
    private final Lane reverse;
    private final Set<Bridge> bridges = new LinkedHashSet<>();
    private final InetSocketAddress address;
    private @Nullable ServerSocketChannel listener;
    private boolean closed;

    /**
     * Opens the relay.
     *
     * @param host the address to listen at; the port is chosen by the system
     */
    Relay(ProxyLoop loop, String host, NodeAddress target, Lane forward, Lane reverse) throws IOException {
        this.loop = loop;
        this.target = new InetSocketAddress(target.host(), target.port());
        this.forward = forward;
        this.reverse = reverse;
        this.address = listen(new InetSocketAddress(host, 0));
    }

    NodeAddress address() {
        return new NodeAddress(address.getHostString(), address.getPort());
    }

    int connections() {
        return bridges.size();
    }

    private InetSocketAddress listen(InetSocketAddress at) throws IOException {
        ServerSocketChannel opened = ServerSocketChannel.open();
        try {
            opened.bind(at, BACKLOG);
            loop.register(opened, SelectionKey.OP_ACCEPT, key -> accept(opened));
            listener = opened;
            return (InetSocketAddress) opened.getLocalAddress();
        } catch (IOException e) {
            opened.close();
            throw e;
        }
    }

    private void accept(ServerSocketChannel from) {
        try {
            // Check isOpen in each iteration, because bridge.ready() closes the listener if the target refuses the
            // connection.
            for (SocketChannel client = from.accept(); client != null; client = from.isOpen() ? from.accept() : null) {
                Bridge bridge = new Bridge(loop, this, client, target, forward, reverse);
                bridges.add(bridge);
                bridge.ready();
            }
        } catch (IOException e) {
            LOG.warn("a connection to {} failed while it was accepted", target, e);
        }
    }

    /**
     * Called when the target has closed a connection. Runs the callback after probing whether the target is still
     * listening.
     */
    void serverClosed(Runnable callback) {
        probe(listening -> {
            if (!listening && forward.isOpen() && reverse.isOpen()) {
                refuse();
            }
            callback.run();
        });
    }

    void closed(Bridge bridge) {
        bridges.remove(bridge);
    }

    /** Stops listening, because the target refuses connections. */
    void refuse() {
        if (listener != null) {
            closeQuietly(listener);
            listener = null;
            loop.after(RETRY_INTERVAL_NANOS, this::checkTarget);
        }
    }

    /**
     * Reopens the listener if the target accepts connections again, or if either direction of the link is cut. Across a
     * cut link, a client could not see that the target refuses connections.
     */
    private void checkTarget() {
        if (closed || listener != null) {
            return;
        }
        if (!forward.isOpen() || !reverse.isOpen()) {
            reopen();
        } else {
            probe(listening -> {
                if (listening) {
                    reopen();
                } else {
                    loop.after(RETRY_INTERVAL_NANOS, this::checkTarget);
                }
            });
        }
    }

    private void reopen() {
        if (closed || listener != null) {
            return;
        }
        try {
            listen(address);
        } catch (IOException e) {
            LOG.debug("cannot listen on {} yet", address, e);
            loop.after(RETRY_INTERVAL_NANOS, this::checkTarget);
        }
    }

    /** Finds out whether the target accepts connections. */
    private void probe(Consumer<Boolean> callback) {
        try {
            SocketChannel channel = SocketChannel.open();
            SelectionKey key = loop.register(channel, 0, ready -> finishProbe(channel, callback));
            if (channel.connect(target)) {
                finishProbe(channel, callback);
            } else {
                key.interestOps(SelectionKey.OP_CONNECT);
            }
        } catch (IOException e) {
            callback.accept(false);
        }
    }

    private static void finishProbe(SocketChannel channel, Consumer<Boolean> callback) {
        boolean connected;
        try {
            connected = channel.finishConnect();
        } catch (IOException refused) {
            connected = false;
        }
        closeQuietly(channel);
        callback.accept(connected);
    }

    /** Applies a changed lane condition to the listener and to all connections. */
    void applyCondition() {
        if (listener == null) {
            checkTarget();
        }
        List.copyOf(bridges).forEach(Bridge::ready);
    }

    void breakConnections() {
        List.copyOf(bridges).forEach(Bridge::abort);
    }

    void halfClose(Lane direction) {
        List.copyOf(bridges).forEach(bridge -> bridge.halfClose(direction));
    }

    void close() {
        closed = true;
        if (listener != null) {
            closeQuietly(listener);
            listener = null;
        }
        breakConnections();
    }

    private static void closeQuietly(AutoCloseable channel) {
        try {
            channel.close();
        } catch (Exception e) {
            LOG.debug("closing {}", channel, e);
        }
    }
}
