package io.raftlog.raft.transport;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.raftlog.common.Futures;
import io.raftlog.common.ThrottledLog;
import io.raftlog.protocol.MessageEntries;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteFailureException;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link PeerPort} with frames.
 *
 * <pre>
 * call     CALL: name length (1 byte), method name, request ─►   ◄─ REPLY: response, or FAILED
 * stream   STREAM: method name ─►                                ◄─ REPLY: empty, or FAILED
 *          MESSAGE ─►                                            ◄─ MESSAGE, or FAILED
 * </pre>
 *
 * <p>Thread-safe.
 */
final class PeerMethods implements PeerPort {
    private static final Logger LOG = LoggerFactory.getLogger(PeerMethods.class);

    /**
     * The maximum number of concurrent incoming calls per method. Limiting bytes is not enough, because a pending call
     * takes far more heap than its frame.
     */
    static final int MAX_PENDING_CALLS = 2 * Peers.MAX_WAITING_CALLS;

    private static final int MAX_REQUEST_BYTES = 2 << 20;
    /**
     * The maximum number of list entries in a request. It is high because a recovery request has several entries per
     * partition.
     */
    static final int MAX_ENTRIES = 200_000;
    /** Requests above this size are handled one at a time, because parsing can expand them 30 times on the heap. */
    private static final int SMALL_REQUEST_BYTES = 16 << 10;

    private final Peers peers;
    private final PeerAdmission admission;
    private final Object largeRequestLock = new Object();
    private final ThrottledLog failures = new ThrottledLog(LOG::warn, System::nanoTime);
    private final Map<String, Calls<?, ?>> calls = new ConcurrentHashMap<>();
    private final Map<String, Streams<?, ?>> streams = new ConcurrentHashMap<>();

    PeerMethods(Peers peers, PeerAdmission admission) {
        this.admission = admission;
        this.peers = peers;
    }

    /** See {@link Peers#holderOf}. */
    Optional<Incarnations.Holder> holderOf(int nodeId) {
        return peers.holderOf(PeerIds.of(nodeId));
    }

    @Override
    public void addNode(RaftMember node) {
        peers.setAddress(PeerIds.of(node.nodeId()), node.address());
    }

    @Override
    public <Q extends Message, R extends Message> CompletableFuture<R> call(
            int nodeId, Method<Q, R> method, Q request, Duration timeout) {
        RaftPeerId node = PeerIds.of(nodeId);
        ByteString name = ByteString.copyFromUtf8(method.name());
        var payload = new Frame.Payload.Bytes(ByteString.copyFrom(new byte[] {(byte) name.size()})
                .concat(name)
                .concat(encode(request)));
        CompletableFuture<ByteString> reply = peers.callMethod(node, payload);
        return reply.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenApply(bytes -> parseUnchecked(method.responses(), bytes));
    }

    @Override
    public <Q extends Message, R extends Message> Registration serveCalls(
            Method<Q, R> method, Function<Q, CompletableFuture<R>> handler) {
        calls.put(method.name(), new Calls<>(method, handler, new Semaphore(MAX_PENDING_CALLS)));
        return () -> calls.remove(method.name());
    }

    /** Handles the payload of a {@link FrameKind#CALL} frame. */
    CompletableFuture<Frame.Payload> handleCall(Handshake caller, ByteString payload) throws IOException {
        int nameEnd = payload.isEmpty() ? 1 : 1 + Byte.toUnsignedInt(payload.byteAt(0));
        if (nameEnd > payload.size()) {
            throw new IOException("malformed call: truncated method name");
        }
        Calls<?, ?> served = handlerOf(calls, payload.substring(1, nameEnd));
        admit(caller, served.method());
        return handle(caller, served, payload.substring(nameEnd)).whenComplete((response, failure) -> {
            if (failure != null) {
                failures.log("the call " + served.method().name() + " of node " + caller.nodeId() + " failed: "
                        + Futures.cause(failure));
            }
        });
    }

    private CompletableFuture<Frame.Payload> handle(Handshake caller, Calls<?, ?> served, ByteString request)
            throws IOException {
        if (request.size() <= SMALL_REQUEST_BYTES) {
            return served.handle(caller, request);
        }
        synchronized (largeRequestLock) {
            return served.handle(caller, request);
        }
    }

    private void admit(Handshake caller, Method<?, ?> method) throws IOException {
        if (method.membersOnly()) {
            admission.requireMember(caller);
        }
    }

    @Override
    public <Q extends Message, R extends Message> Stream<Q, R> open(
            int nodeId, Method<Q, R> method, Duration readTimeout) throws IOException {
        RaftPeerId node = PeerIds.of(nodeId);
        FrameSocket socket = peers.connect(node);
        try {
            socket.setTimeout(readTimeout);
            Handshake sent = admission.handshakeFor(node.toString());
            socket.write(new Frame(FrameKind.IDENTIFY, admission.incarnation(), sent.toPayload()));
            try {
                admission.checkReply(node.toString(), socket, sent, read(socket, FrameKind.REPLY, node.toString()));
            } catch (RemoteFailureException e) {
                admission.refused(e);
                throw e;
            }
            socket.write(Frame.ofText(FrameKind.STREAM, 0, method.name()));
            read(socket, FrameKind.REPLY, node.toString());
            return new SocketStream<>(socket, method.responses(), Frame.MAX_PAYLOAD_BYTES, node.toString());
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    @Override
    public <Q extends Message, R extends Message> Registration serveStreams(
            Method<Q, R> method, StreamHandler<Q, R> handler) {
        var served = new Streams<>(method, handler, new ConcurrentHashMap<>());
        streams.put(method.name(), served);
        return () -> {
            streams.remove(method.name());
            served.open().keySet().forEach(FrameSocket::close);
        };
    }

    /** Serves a connection that began with a {@link FrameKind#STREAM} frame, until the stream ends. */
    void serveStream(Handshake caller, ByteString name, FrameSocket socket) throws IOException {
        Streams<?, ?> served = handlerOf(streams, name);
        admission.requireOther(caller);
        admit(caller, served.method());
        served.open().put(socket, caller);
        try {
            // Check again that the method is registered. A concurrent unregistration may not have seen this socket, and
            // would leave it open.
            handlerOf(streams, name);
            socket.write(Frame.ofText(FrameKind.REPLY, 0, ""));
            served.serve(socket);
        } finally {
            served.open().remove(socket);
        }
    }

    /** Ends the streams of nodes that were removed since they opened them. Calls are checked one by one. */
    void closeStreamsOfRemovedNodes() {
        for (Streams<?, ?> served : streams.values()) {
            served.open().forEach((socket, caller) -> {
                if (served.method().membersOnly() && admission.isRemoved(caller)) {
                    socket.close();
                }
            });
        }
    }

    private static <T> T handlerOf(Map<String, T> handlers, ByteString name) throws IOException {
        T handler = handlers.get(name.toStringUtf8());
        if (handler == null) {
            throw new IOException("this node does not serve the method: it is starting, stopping, or an older version");
        }
        return handler;
    }

    private record Calls<Q extends Message, R extends Message>(
            Method<Q, R> method, Function<Q, CompletableFuture<R>> handler, Semaphore pending) {
        CompletableFuture<Frame.Payload> handle(Handshake caller, ByteString bytes) throws IOException {
            if (bytes.size() > MAX_ENTRIES) {
                Descriptor type = method.requests().parseFrom(new byte[0]).getDescriptorForType();
                var in = CodedInputStream.newInstance(bytes.asReadOnlyByteBuffer());
                RaftMessages.requireIn(
                        "the number of list entries", MessageEntries.count(in, type, MAX_ENTRIES), 0, MAX_ENTRIES);
            }
            Q request = parse(method.requests(), bytes, MAX_REQUEST_BYTES);
            if (method.sender()
                    .filter(sender -> sender.applyAsInt(request) != caller.nodeId())
                    .isPresent()) {
                throw new InvalidMessageException("the request names another sender than node " + caller.nodeId());
            }
            if (!pending.tryAcquire()) {
                throw new IOException("overloaded: " + MAX_PENDING_CALLS + " calls of this method are pending");
            }
            // Call the handler inside the future, so that an exception from the handler fails the future.
            return CompletableFuture.completedFuture(request)
                    .thenCompose(handler)
                    .whenComplete((response, failure) -> pending.release())
                    .thenApply(response -> new Frame.Payload.Bytes(encode(response)));
        }
    }

    /** The handler of a method and the streams that it is serving, each with its caller. */
    private record Streams<Q extends Message, R extends Message>(
            Method<Q, R> method, StreamHandler<Q, R> handler, Map<FrameSocket, Handshake> open) {
        void serve(FrameSocket socket) throws IOException {
            handler.serve(new SocketStream<>(socket, method.requests(), MAX_REQUEST_BYTES, "the caller"));
        }
    }

    private record SocketStream<S extends Message, R extends Message>(
            FrameSocket socket, Parser<R> parser, int maxBytes, String peer) implements Stream<S, R> {
        @Override
        public void send(S message) throws IOException {
            socket.write(new Frame(FrameKind.MESSAGE, 0, new Frame.Payload.Bytes(encode(message))));
        }

        @Override
        public R receive() throws IOException {
            return parse(parser, read(socket, FrameKind.MESSAGE, peer), maxBytes);
        }

        @Override
        public void close() {
            socket.close();
        }
    }

    private static ByteString read(FrameSocket socket, FrameKind expected, String peer) throws IOException {
        Frame frame = socket.read();
        if (frame.kind() == FrameKind.FAILED) {
            throw new RemoteFailureException(peer, frame.bytes().toStringUtf8());
        } else if (frame.kind() != expected) {
            throw new IOException(peer + " sent a " + frame.kind() + " frame instead of " + expected);
        }
        return frame.bytes();
    }

    /** Serializes eagerly, because frames can only serialize messages of the protobuf library shaded into Ratis. */
    private static ByteString encode(Message message) {
        return UnsafeByteOperations.unsafeWrap(message.toByteArray());
    }

    /** Parses a message and drops its unknown fields, because each would take hundreds of bytes of heap. */
    private static <T extends Message> T parse(Parser<T> parser, ByteString bytes, int maxBytes) throws IOException {
        RaftMessages.requireIn("the size of the message", bytes.size(), 0, maxBytes);
        return DiscardUnknownFieldsParser.wrap(parser).parseFrom(bytes.toByteArray());
    }

    private static <T extends Message> T parseUnchecked(Parser<T> parser, ByteString bytes) {
        try {
            return parse(parser, bytes, Frame.MAX_PAYLOAD_BYTES);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }
}
