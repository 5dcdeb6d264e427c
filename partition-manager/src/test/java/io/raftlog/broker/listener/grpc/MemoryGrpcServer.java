package io.raftlog.broker.listener.grpc;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.ClientQuotas;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.MemoryPartition;
import io.raftlog.broker.group.hosted.HostedGroups;
import io.raftlog.broker.listener.network.HeaderLogin;
import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.PartitionId;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The real gRPC listener on a real port, with handlers in memory. This node leads the one partition. */
final class MemoryGrpcServer implements AutoCloseable {
    static final Duration DEADLINE = Duration.ofSeconds(30);

    final MemoryNode node = new MemoryNode();
    private final RegisteredTopic orders = node.topic("orders", 1);
    final MemoryPartition partition = node.host(orders.partitionId(0));
    final PartitionId id = Protos.partitionId(partition.id());
    final Map<QuotaEntity, Quota> quotas = new ConcurrentHashMap<>();
    /** The clock of the quotas, which only the test moves. */
    final AtomicLong quotaNanos = new AtomicLong();

    private final ExecutorService executor;
    /** The coordinator of a node that does not lead the metadata group. */
    private final HostedGroups groups = HostedGroups.create(
            MemoryNode.GROUP_SETTINGS,
            Authorizer.ALLOW_ALL,
            new LatestMetadata(),
            InstantSource.system(),
            node,
            Runnable::run);

    private final EventLoops loops = new EventLoops(1);
    private final GrpcListener listener;
    final ManagedChannel channel;

    /** @param maxBytesPerStream the limit on the unacknowledged bytes of one produce stream */
    MemoryGrpcServer(int maxBytesPerStream) throws IOException {
        this(maxBytesPerStream, Authorizer.ALLOW_ALL, NodeMeter.NONE);
    }

    MemoryGrpcServer(int maxBytesPerStream, Authorizer authorizer, NodeMeter meter) throws IOException {
        this(maxBytesPerStream, authorizer, meter, 1);
    }

    MemoryGrpcServer(int maxBytesPerStream, Authorizer authorizer, NodeMeter meter, int threads) throws IOException {
        executor = Executors.newFixedThreadPool(threads);
        var services = new ClientServices(
                new Api(authorizer, new ClientQuotas(() -> quotas, meter, quotaNanos::get), node.gate, meter),
                node.handlers(groups),
                maxBytesPerStream);
        listener = GrpcListener.start(
                new NodeAddress("127.0.0.1", 0),
                "c",
                services,
                loops,
                executor,
                node.budgets,
                Duration.ofMinutes(10),
                ServerTls.off(),
                new HeaderLogin("default", Optional.empty()),
                Optional.empty());
        channel = NettyChannelBuilder.forAddress("127.0.0.1", port())
                .usePlaintext()
                .build();
    }

    int port() {
        return listener.address().port();
    }

    BrokerGrpc.BrokerBlockingStub broker() {
        return BrokerGrpc.newBlockingStub(channel).withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        listener.close();
        loops.release();
        groups.close();
        executor.shutdownNow();
    }
}
