package io.raftlog.raft.transport;

import io.raftlog.common.DaemonThreads;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection for calls to another node. Calls are sent in the order in which a thread makes them. Replies may come in
 * any order and are handled on the connection's own thread.
 *
 * <p>If the connection breaks, all open calls fail and it cannot be used again. Thread-safe.
 */
final class PeerConnection {
    private static final Logger LOG = LoggerFactory.getLogger(PeerConnection.class);
    static final int CONNECT_TIMEOUT_MS = 1000;
    private static final int BUFFER_BYTES = 64 << 10;

    private final String name;
    private final Runnable onLost;
    private final Socket socket;
    private final FrameWriter writer;
    private final AtomicLong calls = new AtomicLong();
    private final Map<Long, CompletableFuture<ByteString>> inFlight = new ConcurrentHashMap<>();
    private final AtomicBoolean broken = new AtomicBoolean();
    private volatile boolean closedLocally;
    private volatile long lastReplyNanos = System.nanoTime();

    private PeerConnection(String name, Socket socket, Runnable onLost) throws IOException {
        this.name = name;
        this.onLost = onLost;
        this.socket = socket;
        this.writer = new FrameWriter(socket.getOutputStream(), this::end);
    }

    /**
     * Connects; blocks for at most a second.
     *
     * @param onLost called once if the other side closes the connection after it has replied to at least one call; may
     *     block
     */
    static PeerConnection to(InetSocketAddress address, String name, Runnable onLost) throws IOException {
        var socket = new Socket();
        try {
            socket.setTcpNoDelay(true);
            // Resolve the name again: its address may have changed.
            socket.connect(new InetSocketAddress(address.getHostString(), address.getPort()), CONNECT_TIMEOUT_MS);
            Preamble.write(socket.getOutputStream());
            var connection = new PeerConnection(name, socket, onLost);
            connection.startReading();
            return connection;
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    boolean isBroken() {
        return broken.get();
    }

    /**
     * Checks that the node at the other end is the expected node; blocks for at most a second. An address may be
     * reassigned to another machine, and the acknowledgement of a node that is reached under two names would count
     * twice.
     *
     * @throws IOException if it is another node or does not reply; the connection is then closed
     */
    void identify() throws IOException {
        try {
            String found = PeerTransport.await(
                            call(FrameKind.IDENTIFY, new Frame.Payload.Bytes(ByteString.EMPTY)), CONNECT_TIMEOUT_MS)
                    .toString(StandardCharsets.UTF_8);
            if (!found.equals(name)) {
                throw new IOException("node " + found + " answers there");
            }
        } catch (IOException e) {
            close(e);
            throw e;
        }
    }

    /**
     * Fails with an {@link IOException} if the connection breaks or the other side fails; the outcome is then unknown.
     */
    CompletableFuture<ByteString> call(FrameKind kind, Frame.Payload payload) {
        if (payload.size() > PeerTransport.MAX_MESSAGE_BYTES) {
            return CompletableFuture.failedFuture(
                    new IOException("a message of " + payload.size() + " bytes is too large"));
        }
        long call = calls.incrementAndGet();
        var reply = new CompletableFuture<ByteString>();
        if (inFlight.isEmpty()) {
            // No reply was outstanding before this call, so the reply timeout starts now.
            lastReplyNanos = System.nanoTime();
        }
        inFlight.put(call, reply);
        writer.write(new Frame(kind, call, payload));
        if (broken.get() && inFlight.remove(call) != null) {
            reply.completeExceptionally(new IOException("the connection to " + name + " broke"));
        }
        return reply;
    }

    /** Closes the connection if a reply is overdue: a network may drop packets without an error. */
    void closeIfUnresponsive(long nanos) {
        boolean overdue = !inFlight.isEmpty() && System.nanoTime() - lastReplyNanos > nanos;
        if (overdue || writer.busyNanos() > nanos) {
            close(new IOException("no answer from " + name + " for " + nanos / 1_000_000 + " ms"));
        }
    }

    private void startReading() {
        DaemonThreads.start("raft-replies-" + name, this::read);
    }

    private void read() {
        boolean replied = false;
        try (var in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES))) {
            while (true) {
                Frame frame = Frame.readFrom(in);
                replied = true;
                lastReplyNanos = System.nanoTime();
                CompletableFuture<ByteString> reply = inFlight.remove(frame.call());
                if (reply != null) {
                    complete(reply, frame);
                }
            }
        } catch (IOException e) {
            end(e);
            // Report the loss only after a reply. A node that rejects this node, for example because of its version,
            // would reject every reconnect too.
            if (replied && !closedLocally) {
                onLost.run();
            }
        }
    }

    private void complete(CompletableFuture<ByteString> reply, Frame frame) {
        switch (frame.kind()) {
            case REPLY -> reply.complete(frame.bytes());
            case FAILED ->
                reply.completeExceptionally(
                        new RemoteFailureException(name, frame.bytes().toString(StandardCharsets.UTF_8)));
            // An unknown kind fails only its call, because the connection carries the calls of all groups.
            default -> reply.completeExceptionally(new RemoteFailureException(name, "its reply is of an unknown kind"));
        }
    }

    void close(IOException reason) {
        closedLocally = true;
        end(reason);
    }

    private void end(IOException reason) {
        if (!broken.compareAndSet(false, true)) {
            return;
        }
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("closing the connection to {}", name, e);
        }
        var failure = new IOException("the connection to " + name + " broke: " + reason, reason);
        for (Long call : List.copyOf(inFlight.keySet())) {
            CompletableFuture<ByteString> reply = inFlight.remove(call);
            if (reply != null) {
                reply.completeExceptionally(failure);
            }
        }
    }
}
