package io.raftlog.raft.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.raftlog.raft.RemoteFailureException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * A connection for calls to another node. Calls are sent in the order in which a thread makes them. Replies may come in
 * any order and are handled on the connection's event loop.
 *
 * <p>If the connection breaks, all in-flight calls fail and the connection cannot be reused. Thread-safe.
 */
final class PeerConnection {
    /** Beyond this many unsent bytes, calls fail at once. Appends have a lower limit of their own. */
    private static final long MAX_BACKLOG_BYTES = 2L * Frame.MAX_BYTES;

    private final String name;
    private final FrameSocket socket;
    private final AtomicLong calls = new AtomicLong();
    private final Map<Long, CompletableFuture<ByteString>> inFlight = new ConcurrentHashMap<>();
    private final AtomicBoolean broken = new AtomicBoolean();
    private volatile long lastReplyNanos = System.nanoTime();

    /** See {@link PeerAdmission#isCurrent}. */
    private volatile BooleanSupplier current = () -> true;

    private PeerConnection(String name, FrameSocket socket) {
        this.name = name;
        this.socket = socket;
    }

    /** Opens a connection with {@link PeerTls#connect}, and begins to read its replies. */
    static PeerConnection to(InetSocketAddress address, String name, PeerTls tls, EventLoop loop) throws IOException {
        var connection = new PeerConnection(name, tls.connect(address, loop));
        connection
                .socket
                .listen(connection::read)
                .whenComplete((never, failure) ->
                        connection.close(failure instanceof IOException io ? io : new IOException(failure)));
        return connection;
    }

    /** Unlike {@link #isBroken}, this completes no call. */
    boolean isOpen() {
        return !broken.get();
    }

    boolean isBroken() {
        if (!current.getAsBoolean()) {
            close(new IOException(PeerAdmission.OUTDATED));
        }
        return broken.get();
    }

    /**
     * Exchanges the handshakes, and checks that the expected node is at the other end. Blocks for at most a second.
     *
     * @throws IOException if the peer is refused or does not reply; the connection is then closed
     */
    void identify(PeerAdmission admission) throws IOException {
        try {
            Handshake sent = admission.handshakeFor(name);
            var reply = call(FrameKind.IDENTIFY, admission.incarnation(), sent.toPayload());
            Handshake found = admission.checkReply(
                    name, socket, sent, PeerTransport.await(reply, FrameSocket.CONNECT_TIMEOUT_MS));
            current = () -> admission.isCurrent(found);
        } catch (RemoteFailureException e) {
            close(e);
            admission.refused(e);
            throw e;
        } catch (IOException e) {
            close(e);
            throw e;
        }
    }

    /**
     * Sends a request, without blocking. The future fails with an {@link IOException} if the connection breaks or the remote handler
     * fails, in which case the outcome is unknown.
     */
    CompletableFuture<ByteString> call(FrameKind kind, Frame.Payload payload) {
        if (payload.size() > PeerTransport.MAX_MESSAGE_BYTES) {
            return CompletableFuture.failedFuture(
                    new IOException("a message of " + payload.size() + " bytes is too large"));
        }
        if (socket.backlogBytes() > MAX_BACKLOG_BYTES) {
            return CompletableFuture.failedFuture(new IOException("the call was not sent: " + name + " does not read"));
        }
        return call(kind, calls.incrementAndGet(), payload);
    }

    private CompletableFuture<ByteString> call(FrameKind kind, long call, Frame.Payload payload) {
        var reply = new CompletableFuture<ByteString>();
        if (inFlight.isEmpty()) {
            // No reply was outstanding before this call, so the reply timeout starts now.
            lastReplyNanos = System.nanoTime();
        }
        inFlight.put(call, reply);
        socket.send(new Frame(kind, call, payload));
        if (broken.get() && inFlight.remove(call) != null) {
            reply.completeExceptionally(new IOException("the connection to " + name + " broke"));
        }
        return reply;
    }

    /** Closes the connection if a reply is overdue, because a network may drop packets without an error. */
    void closeIfUnresponsive(long nanos) {
        if (!inFlight.isEmpty() && System.nanoTime() - lastReplyNanos > nanos) {
            close(new IOException(
                    "no response from " + name + " for " + nanos / 1_000_000 + " ms", new TimeoutException()));
        }
    }

    private void read(FrameDecoder decoder, ByteBuf unread) throws IOException {
        for (Frame frame; (frame = decoder.next(unread, FrameDecoder.Memory.UNLIMITED)) != null; ) {
            lastReplyNanos = System.nanoTime();
            CompletableFuture<ByteString> reply = inFlight.remove(frame.call());
            if (reply != null) {
                complete(reply, frame);
            }
        }
    }

    private void complete(CompletableFuture<ByteString> reply, Frame frame) {
        switch (frame.kind()) {
            case REPLY -> reply.complete(frame.bytes());
            case FAILED ->
                reply.completeExceptionally(
                        new RemoteFailureException(name, frame.bytes().toString(StandardCharsets.UTF_8)));
            // A reply of an unknown kind fails only its call. The connection stays open, because all groups share it.
            default -> reply.completeExceptionally(new RemoteFailureException(name, "its reply is of an unknown kind"));
        }
    }

    void close(IOException reason) {
        if (!broken.compareAndSet(false, true)) {
            return;
        }
        socket.close();
        var failure = new IOException("the connection to " + name + " broke: " + reason, reason);
        for (Long call : List.copyOf(inFlight.keySet())) {
            CompletableFuture<ByteString> reply = inFlight.remove(call);
            if (reply != null) {
                reply.completeExceptionally(failure);
            }
        }
    }
}
