package io.raftlog.raft.transport;

import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import java.io.Closeable;
import java.io.DataInputStream;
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
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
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
    /** Handles incoming calls from other nodes. */
    @FunctionalInterface
    interface Calls {
        /** Handles a call on the connection's reader thread, in order of arrival. Must not block. */
        CompletableFuture<Frame.Payload> handle(FrameKind kind, ByteString payload) throws IOException;

        /** Serves a stream on the connection's reading thread, and returns when the stream has ended. */
        default void serveStream(ByteString method, FrameSocket socket) throws IOException {
            throw new IOException("this node serves no streams");
        }
    }

    private static final FrameWriter UNIDENTIFIED = new FrameWriter(OutputStream.nullOutputStream(), failure -> {});
    private static final Logger LOG = LoggerFactory.getLogger(PeerListener.class);
    private static final int BACKLOG = 128;
    /** A connection is closed if its preamble does not arrive within this timeout. */
    private static final int PREAMBLE_TIMEOUT_MS = 5_000;

    /** The timeout of each read and write of a stream. A receiver may pause reading while it writes to its disk. */
    private static final Duration STREAM_TIMEOUT = Duration.ofMinutes(1);

    private static final int MAX_CONNECTIONS = 256;
    private static final long ACCEPTOR_JOIN_TIMEOUT_MS = 1_000;
    private static final long ACCEPT_BACKOFF_NANOS = 100_000_000;
    /**
     * The maximum total size of the calls in progress. It is several times the senders' in-flight limit, because a call
     * that has timed out at the sender may still be running on this node.
     */
    private static final long MAX_IN_FLIGHT_BYTES = 64 << 20;

    /** Reading from a connection pauses while its unwritten replies exceed this size. */
    private static final long MAX_UNREAD_BYTES = 4 << 20;

    private static final long BACKPRESSURE_POLL_NANOS = 1_000_000;
    private static final long WARN_INTERVAL_NANOS = 60_000_000_000L;

    private final ServerSocket listener;
    private final Calls calls;
    /** The writer of each connection; {@link #UNIDENTIFIED} until its preamble was read. */
    private final Map<Socket, FrameWriter> connections = new ConcurrentHashMap<>();

    /** The connections that carry a stream instead of calls. */
    private final Set<Socket> streams = ConcurrentHashMap.newKeySet();

    /** The total size of Raft's calls in progress. */
    private final AtomicLong raftBytes = new AtomicLong();

    /**
     * The total size of {@link PeerMethods} calls in progress, limited separately so that appends cannot stall them.
     */
    private final AtomicLong methodBytes = new AtomicLong();

    /** The number of refused connections. This field and {@link #warnedAtNanos} are confined to the acceptor thread. */
    private long refused;

    private long warnedAtNanos = System.nanoTime() - WARN_INTERVAL_NANOS;
    private volatile boolean closed;
    private @Nullable Thread acceptor;

    private PeerListener(ServerSocket listener, Calls calls) {
        this.listener = listener;
        this.calls = calls;
    }

    static PeerListener open(InetSocketAddress address, Calls calls) throws IOException {
        var listener = new ServerSocket();
        try {
            listener.setReuseAddress(true);
            listener.bind(address, BACKLOG);
        } catch (IOException | RuntimeException e) {
            listener.close();
            throw new IOException("cannot listen on " + address + ": " + e.getMessage(), e);
        }
        var peers = new PeerListener(listener, calls);
        peers.acceptor = DaemonThreads.start("raft-accept-" + address.getPort(), peers::accept);
        return peers;
    }

    InetSocketAddress address() {
        return (InetSocketAddress) listener.getLocalSocketAddress();
    }

    private void accept() {
        while (!closed) {
            try {
                Socket socket = listener.accept();
                if (!tryMakeRoom()) {
                    logRefusedConnection(socket);
                    socket.close();
                    continue;
                }
                connections.put(socket, UNIDENTIFIED);
                DaemonThreads.start("raft-calls-" + socket.getPort(), () -> serve(socket));
                if (closed) {
                    closeQuietly(socket);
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

    /**
     * Returns whether another connection can be accepted. At the limit, evicts a connection that has not sent its
     * preamble.
     */
    private boolean tryMakeRoom() {
        if (connections.size() < MAX_CONNECTIONS) {
            return true;
        }
        Optional<Socket> unidentified = connections.entrySet().stream()
                .filter(connection -> connection.getValue() == UNIDENTIFIED)
                .map(Map.Entry::getKey)
                .findAny();
        unidentified.ifPresent(socket -> {
            connections.remove(socket);
            closeQuietly(socket);
        });
        return unidentified.isPresent();
    }

    /** Logs a refused connection at most once a minute, so that a reconnecting client cannot flood the log. */
    private void logRefusedConnection(Socket socket) {
        refused++;
        if (System.nanoTime() - warnedAtNanos >= WARN_INTERVAL_NANOS) {
            warnedAtNanos = System.nanoTime();
            LOG.warn(
                    "reached the limit of {} peer connections; refusing the connection from {} ({} refused so far)",
                    MAX_CONNECTIONS,
                    socket.getRemoteSocketAddress(),
                    refused);
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            socket.setSoTimeout(PREAMBLE_TIMEOUT_MS);
            Preamble.check(new DataInputStream(socket.getInputStream()));
            socket.setSoTimeout(0);
            var frames = new FrameSocket(socket);
            FrameWriter replies = frames.writer();
            connections.put(socket, replies);
            while (!closed && !socket.isClosed()) {
                if (replies.unwrittenBytes() > MAX_UNREAD_BYTES) {
                    LockSupport.parkNanos(BACKPRESSURE_POLL_NANOS);
                    continue;
                }
                Frame request = frames.read();
                if (request.kind() == FrameKind.STREAM) {
                    streams.add(socket);
                    serveStream(request, frames);
                    return;
                }
                AtomicLong inFlightBytes = request.kind() == FrameKind.CALL ? methodBytes : raftBytes;
                dispatch(request, replies, inFlightBytes);
                while (inFlightBytes.get() > MAX_IN_FLIGHT_BYTES && !closed && !socket.isClosed()) {
                    LockSupport.parkNanos(BACKPRESSURE_POLL_NANOS);
                }
            }
        } catch (IOException e) {
            if (!closed) {
                LOG.debug("connection from {} ended: {}", socket.getRemoteSocketAddress(), e.toString());
            }
        } catch (RuntimeException | Error e) {
            LOG.error("closing the connection from {} after an error", socket.getRemoteSocketAddress(), e);
        } finally {
            connections.remove(socket);
            streams.remove(socket);
        }
    }

    private void serveStream(Frame request, FrameSocket frames) throws IOException {
        try {
            frames.setReadTimeout(STREAM_TIMEOUT);
            calls.serveStream(request.bytes(), frames);
        } catch (IOException | RuntimeException e) {
            frames.writer().write(failed(request.call(), e.toString()));
            throw e;
        }
    }

    private void dispatch(Frame request, FrameWriter replies, AtomicLong inFlightBytes) {
        CompletableFuture<Frame.Payload> reply;
        int bytes = request.weight();
        inFlightBytes.addAndGet(bytes);
        try {
            reply = calls.handle(request.kind(), request.bytes());
        } catch (IOException | RuntimeException e) {
            reply = CompletableFuture.failedFuture(e);
        }
        long call = request.call();
        reply.whenComplete((payload, failure) -> {
            inFlightBytes.addAndGet(-bytes);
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
        return Frame.ofText(FrameKind.FAILED, call, reason);
    }

    /** Closes connections whose peer has stopped reading, because writing to them blocks shared threads. */
    void closeStuckFor(long nanos) {
        connections.forEach((socket, replies) -> {
            if (replies.busyNanos() > (streams.contains(socket) ? STREAM_TIMEOUT.toNanos() : nanos)) {
                LOG.debug(
                        "closing the connection from {}: it does not read its replies",
                        socket.getRemoteSocketAddress());
                closeQuietly(socket);
            }
        });
    }

    /** Closes the listener and all connections. Calls in progress are not interrupted. */
    @Override
    public void close() throws IOException {
        closed = true;
        listener.close();
        joinAcceptor();
        connections.keySet().forEach(PeerListener::closeQuietly);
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

    private static void closeQuietly(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("closing a connection", e);
        }
    }
}
