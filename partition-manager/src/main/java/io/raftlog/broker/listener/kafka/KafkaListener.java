package io.raftlog.broker.listener.kafka;

import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.stream.ChunkedWriteHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.broker.login.Logins;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.common.ThrottledLog;
import io.raftlog.eventloop.BoundedAcceptor;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * The listener for Kafka's clients.
 *
 * <p>Thread-safe.
 */
public final class KafkaListener implements AutoCloseable {
    private final Channel server;
    private final NodeAddress listen;
    private final ChannelGroup connections;
    private final FetchRequests fetches;

    private KafkaListener(Channel server, NodeAddress listen, ChannelGroup connections, FetchRequests fetches) {
        this.fetches = fetches;
        this.server = server;
        this.listen = listen;
        this.connections = connections;
    }

    /**
     * Starts the listener.
     *
     * @param loops serve the connections, and must outlast the listener
     * @param clock the cluster time
     * @param logins empty for a listener with {@code security=off}
     * @throws IOException if the address cannot be bound
     */
    public static KafkaListener start(
            NodeAddress listen,
            EventLoops loops,
            InstantSource clock,
            NodeBudgets budgets,
            ServerTls tls,
            Optional<Logins> logins,
            KafkaBackend backend)
            throws IOException {
        var fetches = new FetchRequests(backend);
        KafkaApis apis = apis(backend, fetches, clock);
        int maxRequestBytes = backend.config().kafka().orElseThrow().maxRequestBytes();
        Duration maxIdle = backend.config().limits().maxIdle();
        var faults = new ThrottledLog(LoggerFactory.getLogger(KafkaConnection.class)::warn, System::nanoTime);
        ResumeQueue resumeQueue = new ResumeQueue();
        var connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
        LoginPhase.Successor serve = (connection, slot, caller, sasl) -> {
            if (caller.encrypted()) {
                connection.pipeline().addLast(new ChunkedWriteHandler());
            }
            RequestFrames frames = new RequestFrames(budgets.requests(), slot, maxRequestBytes);
            connection
                    .pipeline()
                    .addLast(
                            frames,
                            new KafkaConnection(
                                    caller,
                                    sasl,
                                    apis,
                                    faults,
                                    frames,
                                    slot,
                                    budgets.responses(),
                                    resumeQueue,
                                    maxIdle));
        };
        Optional<LoginPhase.Port> secured = logins.map(checks ->
                new LoginPhase.Port(backend.listener(), checks, apis, maxIdle, InstantSource.system(), serve));
        Channel server = BoundedAcceptor.bind(listen, loops.data(), budgets.kafkaConnections(), (connection, slot) -> {
            connections.add(connection);
            if (secured.isPresent() && secured.get().logins().isInUse()) {
                connection.pipeline().addLast(new LoginPhase(secured.get(), slot));
                tls.addTo(connection, ServerTls.Protocol.KAFKA);
            } else {
                String id = connection.id().asShortText();
                serve.takeOver(connection, slot, Caller.anonymous(slot.address(), id, backend.listener(), false), null);
            }
        });
        return new KafkaListener(server, listen, connections, fetches);
    }

    /** The estimated heap of this listener's fetch sessions. */
    public long fetchSessionBytes() {
        return fetches.sessionBytes();
    }

    static KafkaApis apis(KafkaBackend backend, FetchRequests fetches, InstantSource clock) {
        KafkaApis apis = new KafkaApis(
                backend.api(),
                backend.config().clusterId(),
                backend.nodeId(),
                () -> backend.metadata().image().level(),
                backend.executor());
        new MetadataRequests(backend).serveIn(apis);
        new TransactionRequests(backend).serveIn(apis);
        new TransactionListRequests(backend, clock).serveIn(apis);
        new ProduceRequests(backend).serveIn(apis);
        fetches.serveIn(apis);
        new OffsetRequests(backend).serveIn(apis);
        var topics = new TopicRequests(backend);
        topics.serveIn(apis);
        new GroupRequests(backend, topics).serveIn(apis);
        new GroupListRequests(backend).serveIn(apis);
        new ShareGroupRequests(backend).serveIn(apis);
        new ShareFetchRequests(backend).serveIn(apis);
        new TopicDeletionRequests(backend).serveIn(apis);
        new TopicPartitionsRequests(backend).serveIn(apis);
        new ConfigRequests(backend).serveIn(apis);
        new LogRequests(backend).serveIn(apis);
        new ReassignmentRequests(backend).serveIn(apis);
        new ElectionRequests(backend).serveIn(apis);
        new ActiveProducerRequests(backend).serveIn(apis);
        new QuorumRequests(backend, clock).serveIn(apis);
        new AclRequests(backend).serveIn(apis);
        new CredentialRequests(backend).serveIn(apis);
        new QuotaRequests(backend).serveIn(apis);
        AbsentFeatures.serveIn(apis);
        return apis;
    }

    /** The address that this server listens on, with the bound port if port 0 was requested. */
    public NodeAddress address() {
        return new NodeAddress(listen.host(), ((InetSocketAddress) server.localAddress()).getPort());
    }

    @Override
    public void close() {
        BoundedAcceptor.close(server);
        connections.forEach(BoundedAcceptor::abort);
        connections.newCloseFuture().awaitUninterruptibly(1, TimeUnit.SECONDS);
    }
}
