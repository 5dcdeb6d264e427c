package io.raftlog.raft.transport;

import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.thirdparty.com.google.common.base.Ascii;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections from other nodes and serves their calls. Each connection has a reader thread that invokes {@link
 * Calls}. A reply is written by the thread that completes it.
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
        /** Handles a call on the connection's reader thread, in order of arrival. Must not block. */
        CompletableFuture<Frame.Payload> handle(FrameKind kind, ByteString payload) throws IOException;

        /**
         * Whether the caller claims the id of a node of the cluster. The connections of other callers are evicted
         * first.
         */
        default boolean isKnownNode() {
            return true;
        }

        /** Serves a stream on the connection's reading thread, and returns when the stream has ended. */
        default void serveStream(ByteString method, FrameSocket socket) throws IOException {
            throw new IOException("this node serves no streams");
        }
    }

    private static final FrameWriter UNIDENTIFIED = new FrameWriter(OutputStream.nullOutputStream(), failure -> {});
    private static final Logger LOG = LoggerFactory.getLogger(PeerListener.class);
    private static final int BACKLOG = 128;
    /** The limit on all handshakes of a connection. Read timeouts alone would not stop a caller that sends slowly. */
    private static final Duration HANDSHAKES_TIMEOUT = Duration.ofSeconds(15);

    /**
     * The timeout of each read and write of a stream. It is long because a receiver may pause reading while it writes
     * to its disk.
     */
    private static final Duration STREAM_TIMEOUT = Duration.ofMinutes(1);

    private static final long ACCEPTOR_JOIN_TIMEOUT_MS = 1_000;
    private static final long ACCEPT_BACKOFF_NANOS = 100_000_000;
    /** Reading from a connection pauses while its unwritten replies exceed this size. */
    private static final long MAX_UNREAD_BYTES = 32 << 10;

    /**
     * Limits the text of a failure reply, because the text may quote a large request and is not charged to any memory
     * budget.
     */
    private static final int MAX_REASON_LENGTH = 2_000;

    private static final long BACKPRESSURE_POLL_NANOS = 1_000_000;

    /**
     * An unanswered call's memory lease is released after this multiple of the RPC timeout. Ratis never answers the
     * appends that are still queued when their group closes, so their leases would leak and exhaust the pool.
     */
    private static final int ABANDONED_AFTER_TIMEOUTS = 10;

    private final ServerSocket listener;
    private final PeerTls tls;
    private final Handshakes handshakes;
    private final NodeBudgets budgets;
    /** The writer of each connection; {@link #UNIDENTIFIED} until its handshake is complete. */
    private final Map<Socket, FrameWriter> connections = new ConcurrentHashMap<>();

    /** The connections whose handshakes are not complete, and the time of their start in nanoseconds. */
    private final Map<Socket, Long> unidentified = new ConcurrentHashMap<>();

    /** The connections that carry a stream instead of calls. */
    private final Set<Socket> streams = ConcurrentHashMap.newKeySet();

    /** The lease of each call in progress, and the time of its start in nanoseconds. */
    private final Map<Lease, Long> unanswered = new ConcurrentHashMap<>();

    private volatile boolean closed;
    private @Nullable Thread acceptor;

    private PeerListener(ServerSocket listener, PeerTls tls, Handshakes handshakes, NodeBudgets budgets) {
        this.budgets = budgets;
        this.listener = listener;
        this.tls = tls;
        this.handshakes = handshakes;
    }

    static PeerListener open(InetSocketAddress address, PeerTls tls, Handshakes handshakes, NodeBudgets budgets)
            throws IOException {
        var listener = new ServerSocket();
        try {
            listener.setReuseAddress(true);
            listener.bind(address, BACKLOG);
        } catch (IOException | RuntimeException e) {
            listener.close();
            throw new IOException("cannot listen on " + address + ": " + e.getMessage(), e);
        }
        var peers = new PeerListener(listener, tls, handshakes, budgets);
        peers.acceptor = DaemonThreads.start("raft-accept-" + address.getPort(), peers::accept);
        return peers;
    }

    InetSocketAddress address() {
        return (InetSocketAddress) listener.getLocalSocketAddress();
    }

    private void accept() {
        SlotPool slots = budgets.peerConnections();
        while (!closed) {
            // Stop accepting while many evicted connections are still closing. Each keeps its thread and its buffers
            // while it waits for memory or for a handler.
            if (slots.closing() > slots.limit() / 2) {
                LockSupport.parkNanos(BACKPRESSURE_POLL_NANOS);
                continue;
            }
            try {
                Socket socket = listener.accept();
                Runnable close = () -> FrameSocket.close(socket);
                Optional<Slot> slot = slots.admit(socket.getInetAddress(), close);
                if (slot.isEmpty()) {
                    socket.close();
                    continue;
                }
                connections.put(socket, UNIDENTIFIED);
                var budget = new ConnectionBudget(slot.get(), budgets.peerFrames(), close);
                DaemonThreads.start("raft-calls-" + socket.getPort(), () -> serve(socket, budget));
                if (closed) {
                    FrameSocket.close(socket);
                }
            } catch (IOException e) {
                if (!closed) {
                    LOG.warn("accepting a connection from another node failed", e);
                    // Errors such as too many open files persist for a while, so back off.
                    LockSupport.parkNanos(ACCEPT_BACKOFF_NANOS);
                }
            }
        }
    }

    private void serve(Socket socket, ConnectionBudget budget) {
        try (socket) {
            unidentified.put(socket, System.nanoTime());
            FrameSocket frames = tls.accept(socket, budget);
            Calls calls = handshakes.accept(frames);
            unidentified.remove(socket);
            FrameWriter replies = frames.writer();
            connections.put(socket, replies);
            while (!closed && !socket.isClosed()) {
                if (replies.unwrittenBytes() > MAX_UNREAD_BYTES) {
                    LockSupport.parkNanos(BACKPRESSURE_POLL_NANOS);
                    continue;
                }
                Frame request;
                try {
                    request = frames.read(budget);
                } catch (Frame.SkippedException e) {
                    replies.write(failed(e.call(), e.toString()));
                    continue;
                }
                budget.markUsed(calls.isKnownNode());
                if (request.kind() == FrameKind.STREAM) {
                    budget.takeLease().release();
                    streams.add(socket);
                    serveStream(calls, request, frames);
                    return;
                }
                dispatch(calls, request, replies, budget.takeLease());
            }
        } catch (IOException e) {
            if (!closed) {
                LOG.debug("connection from {} ended: {}", socket.getRemoteSocketAddress(), e.toString());
            }
        } catch (RuntimeException | Error e) {
            LOG.error("closing the connection from {} after an error", socket.getRemoteSocketAddress(), e);
        } finally {
            connections.remove(socket);
            unidentified.remove(socket);
            streams.remove(socket);
            budget.release();
        }
    }

    private static void serveStream(Calls calls, Frame request, FrameSocket frames) throws IOException {
        try {
            frames.setReadTimeout(STREAM_TIMEOUT);
            calls.serveStream(request.bytes(), frames);
        } catch (IOException | RuntimeException e) {
            frames.writer().write(failed(request.call(), e.toString()));
            throw e;
        }
    }

    private void dispatch(Calls calls, Frame request, FrameWriter replies, Lease memory) {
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
            replies.write(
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
     * Closes connections whose peer has stopped reading, because writing to them blocks shared threads. Also ends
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
                FrameSocket.close(socket);
            }
        });
        connections.forEach((socket, replies) -> {
            if (replies.busyNanos() > (streams.contains(socket) ? STREAM_TIMEOUT.toNanos() : nanos)) {
                LOG.debug(
                        "closing the connection from {}: it does not read its replies",
                        socket.getRemoteSocketAddress());
                FrameSocket.close(socket);
            }
        });
    }

    /** Closes the listener and all connections. Calls in progress are not interrupted. */
    @Override
    public void close() throws IOException {
        closed = true;
        listener.close();
        joinAcceptor();
        connections.keySet().forEach(FrameSocket::close);
    }

    /**
     * Waits for the accepting thread to end, because until then the operating system still accepts connections. A node
     * that reconnected meanwhile would not notice that this node is stopping.
     */
    private void joinAcceptor() {
        Thread thread = acceptor;
        if (thread != null) {
            try {
                thread.join(ACCEPTOR_JOIN_TIMEOUT_MS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
