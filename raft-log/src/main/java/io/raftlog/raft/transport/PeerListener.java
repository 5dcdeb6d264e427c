package io.raftlog.raft.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.eventloop.BoundedAcceptor;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.model.NodeAddress;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.com.google.common.base.Ascii;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections from other nodes and serves their calls. A new connection has a thread until its handshakes are
 * complete, and a stream keeps that thread. Calls are read on an event loop.
 *
 * <p>Thread-safe.
 */
final class PeerListener implements Closeable {
    /** Admits or refuses new connections. */
    @FunctionalInterface
    interface Handshakes {
        /**
         * Performs the handshake, and returns the handler of the connection's calls. An exception closes the
         * connection.
         */
        Calls accept(FrameSocket socket) throws IOException;
    }

    /** Handles the incoming calls of one connection. */
    @FunctionalInterface
    interface Calls {
        /** Handles a call on the connection's event loop, in order of arrival. Must not block. */
        CompletableFuture<Frame.Payload> handle(FrameKind kind, ByteString payload) throws IOException;

        /** Whether the next call must stay unread. The handler calls {@link FrameSocket#resume} when that ends. */
        default boolean isBusy() {
            return false;
        }

        /**
         * Whether the caller claims the id of a node of the cluster. The connections of other callers are evicted
         * first.
         */
        default boolean isKnownNode() {
            return true;
        }

        /** Serves a stream on a thread of its own, and returns when the stream has ended. */
        default void serveStream(ByteString method, FrameSocket socket) throws IOException {
            throw new IOException("this node serves no streams");
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(PeerListener.class);

    /** The limit on all handshakes of a connection. Read timeouts alone would not stop a caller that sends slowly. */
    private static final Duration HANDSHAKES_TIMEOUT = Duration.ofSeconds(15);

    /**
     * The timeout of each read and write of a stream. It is long because a receiver may pause reading while it writes
     * to its disk.
     */
    private static final Duration STREAM_TIMEOUT = Duration.ofMinutes(1);

    /**
     * Limits the text of a failure reply, because the text may quote a large request and is not charged to any memory
     * budget.
     */
    private static final int MAX_REASON_LENGTH = 2_000;

    /** An unanswered call's memory lease is released after this multiple of the RPC timeout, so that a stuck handler cannot exhaust the pool. */
    private static final int ABANDONED_AFTER_TIMEOUTS = 10;

    /** A connection's unsent replies, and since when they have not shrunk. */
    private record Backlog(long bytes, long sinceNanos) {}

    private final PeerTls tls;
    private final Handshakes handshakes;
    private final NodeBudgets budgets;
    private final EventLoops loops;
    private final Channel listener;

    /** The threads have a limit of their own, because that of an evicted connection may still wait for another node, or for a handler. */
    private final AtomicInteger threads = new AtomicInteger();

    private final Set<FrameSocket> connections = ConcurrentHashMap.newKeySet();

    /** The connections whose handshakes are not complete, and the time of their start in nanoseconds. */
    private final Map<FrameSocket, Long> unidentified = new ConcurrentHashMap<>();

    /** The connections that carry calls. */
    private final Map<FrameSocket, Backlog> backlogs = new ConcurrentHashMap<>();

    /** The lease of each call in progress, and the time of its start in nanoseconds. */
    private final Map<Lease, Long> unanswered = new ConcurrentHashMap<>();

    private volatile boolean closed;

    private PeerListener(
            InetSocketAddress address, PeerTls tls, Handshakes handshakes, NodeBudgets budgets, EventLoops loops)
            throws IOException {
        this.budgets = budgets;
        this.tls = tls;
        this.handshakes = handshakes;
        this.loops = loops;
        this.listener = BoundedAcceptor.bind(
                new NodeAddress(address.getHostString(), address.getPort()),
                loops.peers(),
                budgets.peerConnections(),
                this::accept);
    }

    static PeerListener open(
            InetSocketAddress address, PeerTls tls, Handshakes handshakes, NodeBudgets budgets, EventLoops loops)
            throws IOException {
        try {
            return new PeerListener(address, tls, handshakes, budgets, loops);
        } catch (IOException e) {
            throw new IOException("cannot listen on " + address + ": " + e.getMessage(), e);
        }
    }

    InetSocketAddress address() {
        return (InetSocketAddress) listener.localAddress();
    }

    private void accept(Channel channel, Slot slot) {
        var socket = new FrameSocket(channel);
        ConnectionBudget budget = socket.limitBy(slot, budgets.peerFrames());
        channel.pipeline().addLast(new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel registered) {
                connections.add(socket);
                socket.onClose(() -> {
                    connections.remove(socket);
                    backlogs.remove(socket);
                });
                if (closed || threads.get() >= 2 * budgets.peerConnections().limit()) {
                    socket.close();
                } else {
                    threads.incrementAndGet();
                    DaemonThreads.start("raft-calls-" + socket.remoteAddress().getPort(), () -> serve(socket, budget));
                }
            }
        });
    }

    private void serve(FrameSocket socket, ConnectionBudget budget) {
        try {
            unidentified.put(socket, System.nanoTime());
            tls.accept(socket);
            Calls calls = handshakes.accept(socket);
            unidentified.remove(socket);
            FrameKind first = socket.peekKind();
            if (first == FrameKind.STREAM) {
                serveStream(calls, socket, budget);
                socket.close();
                return;
            }
            // A node sends its calls of methods and Raft's messages on separate connections.
            if (first != FrameKind.CALL) {
                socket.moveTo(loops.data().next());
            }
            backlogs.put(socket, new Backlog(0, System.nanoTime()));
            socket.listen((decoder, unread) -> read(calls, socket, budget, decoder, unread))
                    .whenComplete((never, failure) -> end(socket, failure));
        } catch (IOException | RuntimeException | Error e) {
            end(socket, e);
        } finally {
            unidentified.remove(socket);
            threads.decrementAndGet();
        }
    }

    private void end(FrameSocket socket, Throwable cause) {
        socket.close();
        backlogs.remove(socket);
        if (!(cause instanceof IOException)) {
            LOG.error("closing the connection from {} after an error", socket.remoteAddress(), cause);
        } else if (!closed) {
            LOG.debug("connection from {} ended: {}", socket.remoteAddress(), cause.toString());
        }
    }

    private static void serveStream(Calls calls, FrameSocket socket, ConnectionBudget budget) throws IOException {
        socket.setTimeout(STREAM_TIMEOUT);
        Frame request = socket.read();
        budget.markUsed(calls.isKnownNode());
        try {
            calls.serveStream(request.bytes(), socket);
        } catch (IOException | RuntimeException e) {
            socket.setTimeout(Duration.ofMillis(FrameSocket.CONNECT_TIMEOUT_MS));
            try {
                socket.write(failed(request.call(), e.toString()));
            } catch (IOException broken) {
                e.addSuppressed(broken);
            }
            throw e;
        }
    }

    /** Pauses while the caller does not read its replies, or the handler is busy. */
    private void read(Calls calls, FrameSocket socket, ConnectionBudget budget, FrameDecoder decoder, ByteBuf unread)
            throws IOException {
        while (!socket.isClosed() && socket.backlogBytes() == 0 && !calls.isBusy()) {
            try {
                Frame request = decoder.next(unread, budget);
                if (request == null) {
                    return;
                }
                budget.markUsed(calls.isKnownNode());
                dispatch(calls, request, socket, budget.takeLease());
            } catch (FrameDecoder.SkippedException e) {
                socket.send(failed(e.call(), e.toString()));
            }
        }
    }

    private void dispatch(Calls calls, Frame request, FrameSocket replies, Lease memory) {
        CompletableFuture<Frame.Payload> reply;
        memory.pin();
        try {
            reply = calls.handle(request.kind(), request.bytes());
        } catch (IOException | RuntimeException e) {
            reply = CompletableFuture.failedFuture(e);
        }
        long call = request.call();
        unanswered.put(memory, System.nanoTime());
        reply.whenComplete((payload, failure) -> {
            unanswered.remove(memory);
            memory.release();
            replies.send(
                    failure == null
                            ? reply(call, payload)
                            : failed(call, Futures.cause(failure).toString()));
        });
    }

    /**
     * Creates the reply frame, or a failure frame if the payload is too large. An oversized frame would make the caller
     * close the connection, which all groups share.
     */
    private static Frame reply(long call, Frame.Payload payload) {
        return payload.size() <= Frame.MAX_PAYLOAD_BYTES
                ? new Frame(FrameKind.REPLY, call, payload)
                : failed(call, "the reply has " + payload.size() + " bytes, more than the frame limit");
    }

    private static Frame failed(long call, String reason) {
        return Frame.ofText(FrameKind.FAILED, call, Ascii.truncate(reason, MAX_REASON_LENGTH, "..."));
    }

    /**
     * Closes connections whose peer has stopped reading, because their replies hold memory. Also ends
     * slow handshakes, and releases the memory of abandoned calls.
     */
    void closeStuckFor(long nanos) {
        unanswered.forEach((memory, startNanos) -> {
            if (System.nanoTime() - startNanos >= ABANDONED_AFTER_TIMEOUTS * nanos) {
                unanswered.remove(memory);
                memory.release();
            }
        });
        unidentified.forEach((socket, startNanos) -> {
            if (System.nanoTime() - startNanos > HANDSHAKES_TIMEOUT.toNanos()) {
                socket.close();
            }
        });
        backlogs.replaceAll((socket, before) -> {
            long bytes = socket.backlogBytes();
            boolean shrinks = bytes == 0 || before.bytes() == 0 || bytes < before.bytes();
            if (!shrinks && System.nanoTime() - before.sinceNanos() > nanos) {
                LOG.debug("closing the connection from {}: it does not read its replies", socket.remoteAddress());
                socket.close();
            }
            return new Backlog(bytes, shrinks ? System.nanoTime() : before.sinceNanos());
        });
    }

    /** Closes the listener and all connections. Calls in progress are not interrupted. */
    @Override
    public void close() {
        closed = true;
        // The listener ends first, so that a node which reconnects finds that this one is stopping.
        BoundedAcceptor.close(listener);
        connections.forEach(FrameSocket::close);
    }
}
