package io.raftlog.broker.listener.grpc;

import io.grpc.Codec;
import io.grpc.DecompressorRegistry;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.EventLoopGroup;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.listener.network.HeaderLogin;
import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.eventloop.BoundedAcceptor;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.model.NodeAddress;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;

/**
 * The gRPC server for clients.
 *
 * <p>Thread-safe.
 */
public final class GrpcListener implements AutoCloseable {
    /**
     * The request size limit. It is well above the largest batch, so that an oversized batch gets a precise error
     * instead of breaking the stream.
     */
    static final int MAX_REQUEST_BYTES = RecordBatch.MAX_BYTES + (4 << 20);

    /** The header size limit. It leaves room for an access token with many claims. */
    private static final int MAX_METADATA_BYTES = 16 * 1024;

    private static final int MAX_CALLS_PER_CONNECTION = 1024;
    /**
     * The maximum number of calls that a connection may cancel within {@link #RESET_WINDOW_SECONDS}. Some cancellations
     * are normal, because a consumer cancels its fetch when it seeks.
     */
    private static final int MAX_RESETS = 1_000;

    private static final int RESET_WINDOW_SECONDS = 10;
    private static final Duration CALL_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(30);
    private static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration MIN_CLIENT_KEEP_ALIVE = Duration.ofSeconds(5);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofMillis(500);

    private final Server server;
    private final NodeAddress listen;
    private final CallThreads threads;
    private final AtomicBoolean closed = new AtomicBoolean();

    private GrpcListener(Server server, NodeAddress listen, CallThreads threads) {
        this.server = server;
        this.listen = listen;
        this.threads = threads;
    }

    /**
     * Starts the server.
     *
     * @param services serve clients; each of their requests passes the {@link Api}
     * @param loops serve the connections, the produce streams and the fetches
     * @param executor runs the other handlers
     * @param maxIdle a connection without any call is closed after this time; an open produce stream is a call
     * @param addresses finds a node's address on a named listener; empty for the default listener
     * @throws IOException if the address cannot be bound
     */
    public static GrpcListener start(
            NodeAddress listen,
            String clusterId,
            ClientServices services,
            EventLoops loops,
            Executor executor,
            NodeBudgets budgets,
            Duration maxIdle,
            ServerTls tls,
            HeaderLogin logins,
            Optional<IntFunction<Optional<NodeAddress>>> addresses)
            throws IOException {
        CallerErrorLogFilter.install();
        var threads = new CallThreads(loops, executor);
        GrpcEndpoints endpoints = services.bind(threads);
        List<ServerServiceDefinition> all = endpoints.services().stream()
                .map(service -> MessageGuard.around(service, services.api()))
                .toList();
        var limits = new CallLimits(budgets, services.api().quotas(), all, CALL_TIMEOUT, tls, logins);
        try {
            NettyServerBuilder builder = limits.install(builder(listen, loops.data()));
            addresses.map(ListenerAddresses::new).ifPresent(builder::intercept);
            builder.intercept(new ClusterIdInterceptor(clusterId));
            Server server = CallLogin.install(builder)
                    .callExecutor(new ServerCallExecutorSupplier() {
                        @Override
                        public <Q, R> Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
                            return endpoints.executorOf(call);
                        }
                    })
                    .maxConnectionIdle(maxIdle.toMillis(), TimeUnit.MILLISECONDS)
                    .addServices(all)
                    .build();
            return new GrpcListener(server.start(), listen, threads);
        } catch (IOException | RuntimeException e) {
            threads.release();
            throw e;
        }
    }

    private static NettyServerBuilder builder(NodeAddress listen, EventLoopGroup network) {
        return NettyServerBuilder.forAddress(new InetSocketAddress(listen.host(), listen.port()))
                // Refuse gRPC compression: records are compressed already, and a compressed request could expand a
                // thousandfold.
                .decompressorRegistry(DecompressorRegistry.emptyInstance().with(Codec.Identity.NONE, false))
                .bossEventLoopGroup(BoundedAcceptor.newEventLoop(network))
                .workerEventLoopGroup(network)
                // This executor only finds a call's method, and its own executor.
                .executor(Runnable::run)
                .maxInboundMessageSize(MAX_REQUEST_BYTES)
                .maxInboundMetadataSize(MAX_METADATA_BYTES)
                .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
                .maxRstFramesPerWindow(MAX_RESETS, RESET_WINDOW_SECONDS)
                .keepAliveTime(KEEP_ALIVE.toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .permitKeepAliveTime(MIN_CLIENT_KEEP_ALIVE.toMillis(), TimeUnit.MILLISECONDS)
                .permitKeepAliveWithoutCalls(true);
    }

    /** The address that this server listens on, with the bound port if port 0 was requested. */
    public NodeAddress address() {
        return new NodeAddress(listen.host(), server.getPort());
    }

    /** Accepts no new calls, gives running ones a short time to finish, and cancels the rest. */
    @Override
    public void close() {
        server.shutdown();
        try {
            if (!server.awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                server.shutdownNow().awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            server.shutdownNow();
            Thread.currentThread().interrupt();
        } finally {
            if (!closed.getAndSet(true)) {
                threads.release();
            }
        }
    }
}
