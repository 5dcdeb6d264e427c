package io.raftlog.raft.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Throwables;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's connections to the other nodes. Connections are opened on demand, and reopened on demand after a failure,
 * with a backoff while the node is unreachable.
 *
 * <p>Thread-safe.
 */
final class Peers {
    private static final Logger LOG = LoggerFactory.getLogger(Peers.class);
    private static final long RECONNECT_BACKOFF_NANOS = Duration.ofMillis(50).toNanos();
    /** The timeout of a connection attempt, which covers both connecting and identifying the node. */
    private static final long CONNECT_ATTEMPT_TIMEOUT_MS = 2 * FrameSocket.CONNECT_TIMEOUT_MS;

    /** A failed attempt that took this long met silence, and not a closed port. */
    private static final long SILENCE_NANOS =
            Duration.ofMillis(FrameSocket.CONNECT_TIMEOUT_MS / 2).toNanos();

    private static final Duration HOLDER_TIMEOUT = Duration.ofSeconds(3);

    /** The most calls that may wait for a connection to one node. */
    static final int MAX_WAITING_CALLS = 4_096;

    private final EventLoops loops;
    private final PeerRoutes routes;
    private final PeerAdmission admission;

    /** The connections for Raft's messages. */
    private final Map<RaftPeerId, Peer> peers = new ConcurrentHashMap<>();

    /** The connections for the calls of {@link PeerMethods}, which must not wait behind appends. */
    private final Map<RaftPeerId, Peer> methodPeers = new ConcurrentHashMap<>();

    /** The address that each node advertises. */
    private final Map<RaftPeerId, NodeAddress> addresses = new ConcurrentHashMap<>();
    /** Address overrides for nodes that have moved from the address in the Raft configuration. */
    private final Map<RaftPeerId, NodeAddress> moved = new ConcurrentHashMap<>();

    private volatile boolean closed;

    Peers(PeerRoutes routes, PeerAdmission admission, EventLoops loops) {
        this.loops = loops;
        this.admission = admission;
        this.routes = routes;
    }

    /** Sets the address for {@link #addressOf}. Never blocks. */
    void setAddress(RaftPeerId id, NodeAddress address) {
        addresses.put(id, address);
    }

    /** Returns the address to connect to, unresolved. Never blocks. */
    InetSocketAddress addressOf(RaftPeerId id) throws IOException {
        NodeAddress advertised = addresses.get(id);
        if (closed || advertised == null) {
            throw new IOException(closed ? "this node is stopping" : "the address of " + id + " is not known");
        }
        return unresolved(moved.getOrDefault(id, routes.to(advertised)));
    }

    private static InetSocketAddress unresolved(NodeAddress address) {
        return InetSocketAddress.createUnresolved(address.host(), address.port());
    }

    /** Adds a node, or changes its address. Never blocks. */
    void add(RaftPeer peer) {
        if (peer.getAddress() == null) {
            return;
        }
        NodeAddress advertised = NodeAddress.parse(peer.getAddress());
        InetSocketAddress address = unresolved(moved.getOrDefault(peer.getId(), routes.to(advertised)));
        setAddress(peer.getId(), advertised);
        peers.compute(peer.getId(), (id, known) -> at(address, id, known, loops.data()));
    }

    /** Returns the existing peer if its address is unchanged. Otherwise closes it and returns a new one. */
    private Peer at(InetSocketAddress address, RaftPeerId id, @Nullable Peer known, EventLoopGroup group) {
        if (known != null && known.address.equals(address)) {
            return known;
        }
        if (known != null) {
            known.close("its address has changed to " + address);
        }
        return new Peer(id, address, group.next());
    }

    /**
     * Redirects connections to a node to the address {@code to}, provided that the node responds there and not at its
     * configured address. Otherwise reverts to the configured address. May block for up to four seconds.
     *
     * @return whether the new address is used
     */
    boolean redirect(RaftPeer peer, Optional<NodeAddress> to) {
        RaftPeerId id = peer.getId();
        // Prefer the configured address if the node responds at both addresses.
        Optional<NodeAddress> newAddress = to.filter(there -> responds(id, unresolved(there))
                && !responds(id, unresolved(routes.to(NodeAddress.parse(peer.getAddress())))));
        newAddress.ifPresentOrElse(there -> moved.put(id, there), () -> moved.remove(id));
        add(peer);
        return newAddress.isPresent();
    }

    /**
     * Whether the node responds at the address. The probe opens its own connection, so that the groups' connection is
     * not disturbed.
     */
    private boolean responds(RaftPeerId id, InetSocketAddress address) {
        try {
            PeerConnection probe = PeerConnection.to(address, id.toString(), admission.tls(), loops.peers());
            probe.identify(admission);
            probe.close(new IOException("the probe is done"));
            return true;
        } catch (IOException e) {
            LOG.debug("{} does not respond at {}", id, address, e);
            return false;
        }
    }

    /**
     * Asks the process at a node's address for its incarnation; empty if none responds as that node. May block for seconds.
     * An address that is known to be silent is not asked, so that a node which returns at another IP address does not wait.
     */
    Optional<Incarnations.Holder> holderOf(RaftPeerId id) {
        Peer peer = peers.get(id);
        NodeAddress advertised = addresses.get(id);
        if (advertised == null || (peer != null && peer.isSilent())) {
            return Optional.empty();
        }
        try {
            FrameSocket socket = connect(id);
            try {
                socket.setTimeout(HOLDER_TIMEOUT);
                Handshake sent = admission.handshakeFor(id.toString());
                socket.write(new Frame(FrameKind.IDENTIFY, Incarnations.QUERY, sent.toPayload()));
                Frame reply = socket.read();
                if (reply.kind() != FrameKind.REPLY) {
                    return Optional.empty();
                }
                admission.checkReply(id.toString(), socket, sent, reply.bytes());
                return Optional.of(new Incarnations.Holder(moved.getOrDefault(id, advertised), reply.call()));
            } finally {
                socket.close();
            }
        } catch (IOException e) {
            LOG.debug("{} does not respond at {}", id, advertised, e);
            return Optional.empty();
        }
    }

    /** Opens a connection for the caller alone; see {@link PeerTls#connect}. */
    FrameSocket connect(RaftPeerId id) throws IOException {
        return admission.tls().connect(addressOf(id), loops.peers());
    }

    /** Sends a request, without blocking. The future fails with an {@link IOException}. */
    CompletableFuture<ByteString> call(RaftPeerId id, FrameKind kind, Frame.Payload payload) {
        Peer peer = peers.get(id);
        return peer == null
                ? CompletableFuture.failedFuture(new IOException("the address of " + id + " is not known"))
                : peer.call(kind, payload);
    }

    /**
     * Sends a request like {@link #call}, but on the separate connection for {@link FrameKind#CALL} frames. It is dropped if the caller
     * completes the future while it waits for the connection.
     */
    CompletableFuture<ByteString> callMethod(RaftPeerId id, Frame.Payload payload) {
        try {
            InetSocketAddress address = addressOf(id);
            return methodPeers
                    .compute(id, (key, known) -> at(address, id, known, loops.peers()))
                    .call(FrameKind.CALL, payload);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Returns the last connection failure while the reconnect backoff is in effect, and otherwise null. Never blocks.
     */
    @Nullable
    IOException refusal(RaftPeerId id) {
        Peer peer = peers.get(id);
        return peer == null ? null : peer.refusal();
    }

    void closeUnresponsive(Duration timeout) {
        all().forEach(peer -> peer.closeIfUnresponsive(timeout.toNanos()));
    }

    void close() {
        closed = true;
        all().forEach(peer -> peer.close("this node is stopping"));
    }

    private Stream<Peer> all() {
        return Stream.concat(peers.values().stream(), methodPeers.values().stream());
    }

    private record Refusal(IOException reason, long atNanos, boolean silent) {
        boolean isRecent() {
            return System.nanoTime() - atNanos < RECONNECT_BACKOFF_NANOS;
        }
    }

    private record Waiting(FrameKind kind, Frame.Payload payload, CompletableFuture<ByteString> reply) {}

    /** A call that has waited. Its caller's callbacks must run outside the peer's monitor. */
    private record Sent(CompletableFuture<ByteString> outcome, CompletableFuture<ByteString> reply) {
        void forward() {
            outcome.whenComplete((bytes, failure) -> {
                if (failure == null) {
                    reply.complete(bytes);
                } else {
                    reply.completeExceptionally(failure);
                }
            });
        }
    }

    private final class Peer {
        private final EventLoop loop;
        private final RaftPeerId id;
        private final InetSocketAddress address;
        private volatile @Nullable PeerConnection connection;
        /** The calls that wait for the attempt to connect, by their number and in their order; null unless one is in progress. */
        @GuardedBy("this")
        private @Nullable Map<Long, Waiting> waiting;

        @GuardedBy("this")
        private long nextNumber;

        /** The last attempt to connect, if it failed; otherwise null. */
        private volatile @Nullable Refusal refused;
        /** Whether this peer must not connect any more: its address has changed, or this node is stopping. */
        private volatile boolean ended;

        Peer(RaftPeerId id, InetSocketAddress address, EventLoop loop) {
            this.loop = loop;
            this.id = id;
            this.address = address;
        }

        CompletableFuture<ByteString> call(FrameKind kind, Frame.Payload payload) {
            PeerConnection current = connection;
            return current != null && !current.isBroken() ? current.call(kind, payload) : callLater(kind, payload);
        }

        /** Whether the last attempt to connect has met silence. */
        boolean isSilent() {
            Refusal last = refused;
            return last != null && last.silent();
        }

        @Nullable
        IOException refusal() {
            Refusal last = refused;
            return last != null && last.isRecent() ? last.reason() : null;
        }

        /** Queues a call for the attempt to connect, and starts one if none is in progress. Its handshakes block, so it has a thread. */
        private synchronized CompletableFuture<ByteString> callLater(FrameKind kind, Frame.Payload payload) {
            if (waiting == null) {
                PeerConnection current = connection;
                if (current != null && current.isOpen()) {
                    return current.call(kind, payload);
                }
                IOException refusal = closed || ended
                        ? new IOException(closed ? "this node is stopping" : id + " has changed its address")
                        : refusal();
                if (refusal != null) {
                    return CompletableFuture.failedFuture(refusal);
                }
                waiting = new LinkedHashMap<>();
                DaemonThreads.start("raft-connect-" + id, this::connect);
            }
            if (waiting.size() >= MAX_WAITING_CALLS) {
                return CompletableFuture.failedFuture(new IOException(
                        "the call was not sent: " + MAX_WAITING_CALLS + " calls to " + id + " are waiting"));
            }
            var reply = new CompletableFuture<ByteString>();
            // The timer keeps only the number, because the payload may have megabytes.
            long number = nextNumber++;
            waiting.put(number, new Waiting(kind, payload, reply));
            reply.whenComplete((bytes, failure) -> withdraw(number));
            CompletableFuture.delayedExecutor(CONNECT_ATTEMPT_TIMEOUT_MS, TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(() -> giveUp(number));
            return reply;
        }

        /** Returns null if the call no longer waits. */
        private synchronized @Nullable Waiting withdraw(long number) {
            return waiting == null ? null : waiting.remove(number);
        }

        /** An attempt can take longer than a call should wait, for example in its first lookup of a name. */
        private void giveUp(long number) {
            Waiting call = withdraw(number);
            if (call != null) {
                call.reply()
                        .completeExceptionally(new IOException(
                                "no response within " + CONNECT_ATTEMPT_TIMEOUT_MS + " ms", new TimeoutException()));
            }
        }

        /** Ends the attempt to connect. The waiting calls are sent before the connection takes any other. */
        private void settle(@Nullable PeerConnection next, Function<Waiting, CompletableFuture<ByteString>> send) {
            List<Sent> sent;
            synchronized (this) {
                sent = Objects.requireNonNull(waiting).values().stream()
                        .map(call -> new Sent(send.apply(call), call.reply()))
                        .toList();
                waiting = null;
                connection = next;
            }
            sent.forEach(Sent::forward);
        }

        private void use(PeerConnection next) throws IOException {
            try {
                next.identify(admission);
                if (refused != null) {
                    LOG.info("connected to {}", id);
                    refused = null;
                }
                // A call from the loop is written at once, and would overtake the calls that another thread has queued.
                CompletableFuture.runAsync(() -> settle(next, call -> next.call(call.kind(), call.payload())), loop)
                        .join();
            } catch (RuntimeException | Error e) {
                next.close(new IOException(e));
                throw e;
            }
        }

        private void connect() {
            long startNanos = System.nanoTime();
            try {
                use(PeerConnection.to(address, id.toString(), admission.tls(), loop));
                if (closed || ended) {
                    close("the connection is no longer needed");
                }
            } catch (IOException | RuntimeException | Error e) {
                IOException reason = new IOException(
                        "cannot connect to " + id + " at " + address.getHostString() + ":" + address.getPort() + ": "
                                + Throwables.message(e),
                        e);
                if (refused == null) {
                    LOG.warn("{}; will retry", reason.getMessage());
                }
                long nowNanos = System.nanoTime();
                refused = new Refusal(reason, nowNanos, nowNanos - startNanos >= SILENCE_NANOS);
                settle(null, call -> CompletableFuture.failedFuture(reason));
            }
        }

        void closeIfUnresponsive(long nanos) {
            PeerConnection current = connection;
            if (current != null) {
                current.closeIfUnresponsive(nanos);
            }
        }

        void close(String reason) {
            ended = true;
            PeerConnection current = connection;
            if (current != null) {
                current.close(new IOException(reason));
            }
        }
    }
}
