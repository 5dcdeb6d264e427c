package io.raftlog.tools.proxy;

import io.raftlog.tools.proxy.Flow.End;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * One connection through the proxy. It consists of the accepted client socket and a socket to the target. The target
 * socket is not opened while a simulated fault cuts either direction.
 *
 * <p>Confined to the event loop.
 */
final class Bridge {
    private static final int CHUNK_BYTES = 32 << 10;

    private final ProxyLoop loop;
    private final Relay relay;
    private final SocketAddress target;
    private final Side client;
    private final Flow forward;
    private final Flow reverse;
    private final ByteBuffer scratch = ByteBuffer.allocateDirect(CHUNK_BYTES);
    private @Nullable Side server;
    private boolean connected;
    private boolean closed;
    private long wakeNanos = Long.MAX_VALUE;

    /**
     * Creates the bridge for an accepted connection.
     *
     * @param forward the simulated network path from the client to the target
     */
    Bridge(ProxyLoop loop, Relay relay, SocketChannel accepted, SocketAddress target, Lane forward, Lane reverse)
            throws IOException {
        this.loop = loop;
        this.relay = relay;
        this.target = target;
        this.forward = new Flow(forward);
        this.reverse = new Flow(reverse);
        this.client = new Side(accepted, SelectionKey.OP_READ);
    }

    /** One of the two sockets. */
    private final class Side {
        final SocketChannel channel;
        final SelectionKey key;
        /** Whether the socket has reached the end of its input stream. */
        boolean ended;

        boolean dead;

        Side(SocketChannel channel, int operations) throws IOException {
            this.channel = channel;
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
            this.key = loop.register(channel, operations, ready -> Bridge.this.ready());
        }

        /**
         * Closes the socket.
         *
         * @param reset whether to close with a TCP reset, as when a process dies, instead of a FIN
         */
        void close(boolean reset) {
            if (dead) {
                return;
            }
            dead = true;
            try {
                if (reset) {
                    channel.setOption(StandardSocketOptions.SO_LINGER, 0);
                }
                channel.close();
            } catch (IOException e) {
                // The connection is closed either way.
                key.cancel();
            }
        }
    }

    /** Connects, reads and writes as far as possible without blocking. Called on every event. */
    void ready() {
        if (closed) {
            return;
        }
        connect();
        if (closed) {
            return;
        }
        if (connected) {
            forward.applyCondition();
            reverse.applyCondition();
            if (forward.mustReset() || reverse.mustReset()) {
                abort();
                return;
            }
        }
        read(client, forward);
        if (server != null && connected) {
            read(server, reverse);
            write(forward, server);
            write(reverse, client);
        }
        finishOrWait();
    }

    private void connect() {
        try {
            if (server == null && forward.lane().isOpen() && reverse.lane().isOpen()) {
                SocketChannel channel = SocketChannel.open();
                server = new Side(channel, 0);
                connected = channel.connect(target);
            } else if (server != null && !connected) {
                connected = server.channel.finishConnect();
            }
        } catch (IOException refused) {
            relay.refuse();
            abort();
        }
    }

    private void read(Side from, Flow flow) {
        try {
            while (!from.ended && flow.hasCapacity()) {
                scratch.clear();
                int count = from.channel.read(scratch);
                if (count < 0) {
                    end(from, flow, End.FINISHED);
                    return;
                }
                if (count == 0) {
                    return;
                }
                flow.enqueue(copy(), System.nanoTime());
                if (connected) {
                    flow.applyCondition();
                }
            }
        } catch (IOException e) {
            end(from, flow, End.BROKEN);
            from.close(true);
        }
    }

    private ByteBuffer copy() {
        scratch.flip();
        ByteBuffer copy = ByteBuffer.allocate(scratch.remaining());
        copy.put(scratch).flip();
        return copy;
    }

    private void end(Side from, Flow flow, End how) {
        if (from.ended) {
            return;
        }
        from.ended = true;
        if (from == client || !lanesOpen()) {
            flow.ended(how, System.nanoTime());
            return;
        }
        relay.serverClosed(() -> {
            flow.ended(how, System.nanoTime());
            ready();
        });
    }

    private void write(Flow flow, Side to) {
        try {
            for (ByteBuffer due = flow.due(System.nanoTime()); due != null; due = flow.due(System.nanoTime())) {
                int count = to.dead ? discard(due) : to.channel.write(due);
                flow.delivered(count);
                if (due.hasRemaining()) {
                    return;
                }
            }
            End end = flow.takeEnd(System.nanoTime());
            if (end == End.BROKEN) {
                to.close(true);
            } else if (end == End.FINISHED && !to.dead) {
                to.channel.shutdownOutput();
            }
        } catch (IOException e) {
            // A failed write means that the socket is broken, so also end the opposite flow, which reads from that
            // socket.
            end(to, flow == forward ? reverse : forward, End.BROKEN);
            to.close(true);
        }
    }

    private static int discard(ByteBuffer bytes) {
        int count = bytes.remaining();
        bytes.position(bytes.limit());
        return count;
    }

    private void finishOrWait() {
        Side other = server;
        boolean gone = client.dead && (other == null || other.dead);
        boolean abandoned = !connected && client.ended && !lanesOpen();
        if (gone || abandoned || (forward.isFinished() && reverse.isFinished())) {
            close(false);
            return;
        }
        watch(client, forward, reverse, SelectionKey.OP_READ);
        if (other != null) {
            watch(other, reverse, forward, connected ? SelectionKey.OP_READ : SelectionKey.OP_CONNECT);
        }
        wakeAt(Math.min(forward.nextDueNanos(), reverse.nextDueNanos()));
    }

    private void watch(Side side, Flow from, Flow to, int reading) {
        if (side.dead) {
            return;
        }
        boolean blocked = connected && to.due(System.nanoTime()) != null;
        side.key.interestOps((!side.ended && from.hasCapacity() ? reading : 0) | (blocked ? SelectionKey.OP_WRITE : 0));
    }

    private void wakeAt(long nanos) {
        long now = System.nanoTime();
        if (!connected || nanos == Long.MAX_VALUE || wakeNanos == nanos) {
            return;
        }
        wakeNanos = nanos;
        loop.after(Math.max(0, nanos - now), this::ready);
    }

    private boolean lanesOpen() {
        return forward.lane().isOpen() && reverse.lane().isOpen();
    }

    /**
     * Half-closes the connection. The receiver of the given direction reads the end of the stream, but can still send.
     */
    void halfClose(Lane direction) {
        Flow flow = direction == forward.lane() ? forward : reverse;
        flow.ended(End.FINISHED, System.nanoTime());
        ready();
    }

    /** Resets both sides, like a firewall that has dropped the connection. */
    void abort() {
        close(true);
    }

    private void close(boolean reset) {
        if (closed) {
            return;
        }
        closed = true;
        client.close(reset);
        if (server != null) {
            server.close(reset);
        }
        relay.closed(this);
    }
}
