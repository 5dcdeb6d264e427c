package io.raftlog.broker.listener.kafka;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftlog.broker.api.TopicCreation;
import io.raftlog.broker.config.NodeConfig.KafkaConnections;
import io.raftlog.broker.listener.network.BoundedAcceptor;
import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;

/**
 * The listener for Kafka's clients.
 *
 * <p>Thread-safe.
 */
public final class KafkaListener implements AutoCloseable {
    private static final int BACKLOG = 1_024;
    /** The heap budgeted for each connection: several times the heap that an idle connection takes. */
    private static final long HEAP_PER_CONNECTION = 16 << 10;

    private final Channel server;
    private final NodeAddress listen;
    private final EventLoopGroup network;

    private KafkaListener(Channel server, NodeAddress listen, EventLoopGroup network) {
        this.server = server;
        this.listen = listen;
        this.network = network;
    }

    /**
     * Starts the listener.
     *
     * @param clock the cluster time
     * @param maxOpenFiles this process's limit on open files
     * @throws IOException if the address cannot be bound
     */
    public static KafkaListener start(NodeAddress listen, InstantSource clock, long maxOpenFiles, KafkaBackend backend)
            throws IOException {
        KafkaApis apis = apis(backend, clock);
        KafkaConnections limits = backend.config().kafka().orElseThrow().connections();
        int maxConnections = limits.max() > 0
                ? limits.max()
                : defaultMaxConnections(maxOpenFiles, Runtime.getRuntime().maxMemory());
        ClientErrorLog faults = new ClientErrorLog();
        RequestMemory memory = new RequestMemory(backend.config().limits().inFlightBytes());
        EventLoopGroup network = new MultiThreadIoEventLoopGroup(
                new DefaultThreadFactory("raftlog-kafka", true), NioIoHandler.newFactory());
        try {
            Channel server = new ServerBootstrap()
                    .group(network)
                    .channelFactory(() -> new BoundedAcceptor(
                            maxConnections,
                            limits.maxPerIp(),
                            "raise max.connections or max.connections.per.ip, or the limit of open files"))
                    .option(ChannelOption.SO_BACKLOG, BACKLOG)
                    .childOption(ChannelOption.TCP_NODELAY, true)
                    .childHandler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel connection) {
                            RequestFrames frames = new RequestFrames(memory, limits.maxRequestBytes());
                            connection
                                    .pipeline()
                                    .addLast(frames, new KafkaConnection(apis, faults, frames, limits.maxIdle()));
                        }
                    })
                    .bind(new InetSocketAddress(listen.host(), listen.port()))
                    .syncUninterruptibly()
                    .channel();
            return new KafkaListener(server, listen, network);
        } catch (Throwable e) { // Netty throws the IOException without declaring it.
            network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw e instanceof IOException io ? io : new IOException("cannot serve Kafka clients", e);
        }
    }

    static KafkaApis apis(KafkaBackend backend, InstantSource clock) {
        KafkaApis apis =
                new KafkaApis(backend.api(), () -> backend.metadata().image().level());
        var creation = new TopicCreation(backend.api(), backend.handlers(), backend.leaders());
        new MetadataRequests(backend, creation).serveIn(apis);
        new TransactionRequests(backend).serveIn(apis);
        new TransactionListRequests(backend, clock).serveIn(apis);
        new ProduceRequests(backend).serveIn(apis);
        new FetchRequests(backend).serveIn(apis);
        new OffsetRequests(backend).serveIn(apis);
        var topics = new TopicRequests(backend, creation);
        topics.serveIn(apis);
        new GroupRequests(backend, topics).serveIn(apis);
        new TopicDeletionRequests(backend).serveIn(apis);
        new TopicPartitionsRequests(backend).serveIn(apis);
        new ConfigRequests(backend).serveIn(apis);
        new LogRequests(backend).serveIn(apis);
        new ReassignmentRequests(backend).serveIn(apis);
        new ElectionRequests(backend).serveIn(apis);
        new ActiveProducerRequests(backend).serveIn(apis);
        new QuorumRequests(backend, clock).serveIn(apis);
        AbsentFeatures.serveIn(apis);
        return apis;
    }

    /** Leaves half of the file descriptors for replicas and the other listeners. */
    static int defaultMaxConnections(long maxOpenFiles, long maxHeapBytes) {
        return (int) Math.min(Integer.MAX_VALUE, Math.min(maxOpenFiles / 2, maxHeapBytes / HEAP_PER_CONNECTION));
    }

    /** The address that this server listens on, with the bound port if port 0 was requested. */
    public NodeAddress address() {
        return new NodeAddress(listen.host(), ((InetSocketAddress) server.localAddress()).getPort());
    }

    @Override
    public void close() {
        server.close().syncUninterruptibly();
        network.shutdownGracefully(0, 200, TimeUnit.MILLISECONDS).syncUninterruptibly();
    }
}
