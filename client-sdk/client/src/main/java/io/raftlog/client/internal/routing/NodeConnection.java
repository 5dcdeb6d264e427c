package io.raftlog.client.internal.routing;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.v1.BrokerGrpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The connection to one node, shared by the whole client. The first call opens it, and a later call reopens it if it
 * has broken. Futures complete on transport threads.
 *
 * <p>Thread-safe.
 */
final class NodeConnection {
    private static final int MAX_RESPONSE_BYTES = 128 << 20;
    private static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;

    // The sizes of a socket read. Netty's largest is 64 KiB, which takes 32 system calls for one partition of a fetch.
    private static final int MIN_READ_BYTES = 64;
    private static final int INITIAL_READ_BYTES = 2 << 10;
    private static final int MAX_READ_BYTES = 512 << 10;

    /**
     * The timeout of a connection attempt, for each IP address of a host name. Without it, connecting to a powered-off
     * machine would hang. The value leaves time for TCP's first retransmission, which comes after one second.
     */
    private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(1_500);

    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(10);
    private static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(5);

    private final NodeAddress address;
    private final ManagedChannel channel;
    private final CallOptions options;
    private volatile boolean handshakeFailed;
    private volatile boolean timedOut;

    @SuppressWarnings("deprecation") // Applications may bring Netty 4.1, which lacks the option's new name.
    NodeConnection(NodeAddress address, String clientId, ClusterBinding cluster, ClientSecurity security) {
        this.address = address;
        this.options = security.callOptions();
        this.channel = security.configure(NettyChannelBuilder.forAddress(address.host(), address.port()))
                .userAgent(clientId)
                .directExecutor()
                .intercept(cluster)
                .disableRetry()
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) CONNECT_TIMEOUT.toMillis())
                .withOption(
                        ChannelOption.RCVBUF_ALLOCATOR,
                        new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, INITIAL_READ_BYTES, MAX_READ_BYTES))
                // Without keep-alives, a broken network path would not be noticed.
                .keepAliveTime(KEEP_ALIVE_INTERVAL.toNanos(), TimeUnit.NANOSECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                .initialFlowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                .build();
        NameLookupLog.silence(this);
    }

    NodeAddress address() {
        return address;
    }

    /**
     * Sends a unary call. The future fails with {@link CallFailedException}. Cancelling the future cancels the call.
     */
    <Q, A> CompletableFuture<A> call(MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        connectNow();
        ClientCall<Q, A> call =
                channel.newCall(method, options.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS));
        CompletableFuture<A> result = new CompletableFuture<>();
        call.start(new UnaryListener<>(call, result), new Metadata());
        call.request(2);
        call.sendMessage(request);
        call.halfClose();
        result.whenComplete((response, thrown) -> {
            if (result.isCancelled()) {
                call.cancel("no longer needed", null);
            }
        });
        return result;
    }

    ProduceStream openProduce(ProduceListener listener) {
        connectNow();
        return new ProduceStream(address, channel.newCall(BrokerGrpc.getProduceMethod(), options), listener);
    }

    /** Whether the last failed unary call reached a port with which the handshake of TLS or HTTP/2 failed. */
    boolean handshakeFailed() {
        return handshakeFailed;
    }

    /** Whether the last unary call failed by a timeout of the transport, before its own deadline. */
    boolean timedOut() {
        return timedOut;
    }

    /**
     * Makes the next call wait for a connection attempt of its own. Until gRPC has reconnected, it fails calls with the
     * error of an earlier attempt. After a timeout that is kept, or each call to a powered-off machine would wait.
     */
    void clearFailure() {
        if (!timedOut && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            channel.enterIdle();
        }
    }

    /** Refuses new calls; calls in flight continue. */
    void retire() {
        channel.shutdown();
        NameLookupLog.closed(this);
    }

    boolean isClosed() {
        return channel.isTerminated();
    }

    void close() {
        channel.shutdownNow();
        NameLookupLog.closed(this);
    }

    boolean awaitClosed(Duration timeout) throws InterruptedException {
        return channel.awaitTermination(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /**
     * Resets gRPC's reconnect backoff, which would keep a node unreachable long after it has recovered. The client
     * applies its own backoff between attempts.
     */
    private void connectNow() {
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            channel.resetConnectBackoff();
        }
    }

    private final class UnaryListener<A> extends ClientCall.Listener<A> {
        private final ClientCall<?, A> call;
        private final CompletableFuture<A> result;
        private @Nullable A response;

        UnaryListener(ClientCall<?, A> call, CompletableFuture<A> result) {
            this.call = call;
            this.result = result;
        }

        @Override
        public void onMessage(A message) {
            response = message;
        }

        @Override
        public void onClose(Status status, @Nullable Metadata trailers) {
            timedOut = Failure.isTransportTimeout(status);
            A message = response;
            if (status.isOk() && message != null) {
                result.complete(message);
            } else {
                Status reason = status.isOk() ? Status.INTERNAL.withDescription("the response has no message") : status;
                handshakeFailed = Failure.isHandshakeFailure(reason, call);
                result.completeExceptionally(new CallFailedException(Failure.of(address, reason, trailers, call)));
            }
        }
    }
}
