package io.raftlog.broker.listener.peer;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.raftlog.model.NodeAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The connection to another node on its client port. The first call opens the connection, and the next call reopens it
 * after a failure. Responses arrive on transport threads.
 *
 * <p>Thread-safe.
 */
final class NodeChannel {
    /** Connecting needs a timeout, because a machine without power neither accepts nor refuses a connection. */
    static final int CONNECT_TIMEOUT_MS = 1_000;
    /** The ping interval. Ten seconds is gRPC's minimum; the server permits a ping every five seconds. */
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

    private static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_RESPONSE_BYTES = 8 << 20;

    private final ManagedChannel channel;

    NodeChannel(NodeAddress address) {
        this.channel = NettyChannelBuilder.forAddress(address.host(), address.port())
                .usePlaintext()
                .directExecutor()
                .disableRetry()
                .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                // Without keep-alive, a call that only waits would not notice that the other machine lost power.
                .keepAliveTime(KEEP_ALIVE.toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .build();
    }

    /** The channel for an immediate call. This resets gRPC's reconnect backoff, which grows to minutes. */
    Channel connecting() {
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            channel.resetConnectBackoff();
        }
        return channel;
    }

    /** Cancels all calls. */
    void close() {
        channel.shutdownNow();
    }
}
