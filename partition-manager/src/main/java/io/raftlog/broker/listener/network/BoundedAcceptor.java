package io.raftlog.broker.listener.network;

import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the number of open connections, in total and per client address, so that clients cannot exhaust the file
 * descriptors that logs and peer connections need. Excess connections are closed immediately, before any memory is
 * allocated for them.
 *
 * <p>Thread-safe.
 */
public final class BoundedAcceptor extends NioServerSocketChannel {
    private static final Logger LOG = LoggerFactory.getLogger(BoundedAcceptor.class);
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final int maxConnections;
    private final int maxPerIp;
    private final String hint;
    private final Map<InetAddress, Integer> open = new HashMap<>();
    private int totalOpen;
    private long refused;
    private long warnedAtNanos = System.nanoTime() - WARNING_INTERVAL_NANOS;

    /** @param hint how to avoid refused connections, for the log */
    public BoundedAcceptor(int maxConnections, int maxPerIp, String hint) {
        this.hint = hint;
        this.maxConnections = maxConnections;
        this.maxPerIp = maxPerIp;
    }

    @Override
    protected int doReadMessages(List<Object> accepted) throws Exception {
        int before = accepted.size();
        int result = super.doReadMessages(accepted);
        for (int i = accepted.size() - 1; i >= before; i--) {
            if (accepted.get(i) instanceof NioSocketChannel connection && !admit(connection)) {
                accepted.remove(i);
                connection.unsafe().closeForcibly();
            }
        }
        return result;
    }

    private synchronized boolean admit(NioSocketChannel connection) {
        if (connection.remoteAddress() == null) {
            // The client has closed the connection already.
            return false;
        }
        InetAddress address = connection.remoteAddress().getAddress();
        int fromAddress = open.getOrDefault(address, 0);
        if (totalOpen >= maxConnections || fromAddress >= maxPerIp) {
            warn(address, fromAddress);
            return false;
        }
        open.put(address, fromAddress + 1);
        totalOpen++;
        connection.closeFuture().addListener(closed -> release(address));
        return true;
    }

    private synchronized void release(InetAddress address) {
        totalOpen--;
        open.computeIfPresent(address, (key, count) -> count == 1 ? null : count - 1);
    }

    private void warn(InetAddress address, int fromAddress) {
        refused++;
        if (System.nanoTime() - warnedAtNanos >= WARNING_INTERVAL_NANOS) {
            warnedAtNanos = System.nanoTime();
            LOG.warn(
                    "a connection from {} is refused: {} are open, {} of them from that address; {} were refused so"
                            + " far ({})",
                    address.getHostAddress(),
                    totalOpen,
                    fromAddress,
                    refused,
                    hint);
        }
    }
}
