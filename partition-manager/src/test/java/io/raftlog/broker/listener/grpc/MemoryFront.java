package io.raftlog.broker.listener.grpc;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.raftlog.broker.api.AlterTopicHandler;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Authorizer;
import io.raftlog.broker.api.ClusterLevelHandler;
import io.raftlog.broker.api.CompactionHandler;
import io.raftlog.broker.api.CreateTopicHandler;
import io.raftlog.broker.api.DeleteTopicHandler;
import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.api.GroupHandlers;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.InitProducerHandler;
import io.raftlog.broker.api.ListOffsetsHandler;
import io.raftlog.broker.api.MembershipHandler;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.MemoryPartition;
import io.raftlog.broker.api.MetadataHandler;
import io.raftlog.broker.api.NodeStatusHandler;
import io.raftlog.broker.api.QuorumHandler;
import io.raftlog.broker.api.TransactionHandler;
import io.raftlog.broker.api.TrimHandler;
import io.raftlog.broker.cluster.NodeLevels;
import io.raftlog.broker.cluster.liveness.PartitionLeaders;
import io.raftlog.broker.cluster.liveness.PeerLinks;
import io.raftlog.broker.cluster.liveness.PreVoteResponse;
import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.config.TransactionLimits;
import io.raftlog.broker.group.hosted.HostedGroups;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.transaction.TransactionCommands;
import io.raftlog.broker.transaction.TransactionCoordinator;
import io.raftlog.broker.transaction.TransactionGate;
import io.raftlog.log.Throttle;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.partition.seed.SeedOffers;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.PartitionId;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** The real front on a real port, with handlers in memory: one partition, led by this node. */
final class MemoryFront implements AutoCloseable {
    static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final GroupSettings GROUP_SETTINGS = new GroupSettings(
            Duration.ofSeconds(1), Duration.ofSeconds(10), new GroupLimits(10, 10, 10), Duration.ofDays(7), Map.of());

    final MemoryNode node = new MemoryNode();
    private final RegisteredTopic orders = node.topic("orders", 1);
    final MemoryPartition partition = node.host(orders.partitionId(0));
    final PartitionId id = CommonWire.partitionId(partition.id());
    private final ExecutorService executor = Executors.newSingleThreadExecutor();
    final AtomicBoolean takesNoRecords = new AtomicBoolean();
    final Map<io.raftlog.model.PartitionId, Integer> leads = new ConcurrentHashMap<>();
    final AtomicLong timeMs = new AtomicLong();
    final AtomicLong metadataVersion = new AtomicLong();
    private final PeerService peers = new PeerService(
            new PeerService.Identity("c", MemoryNode.NODE),
            Duration.ofMillis(20),
            () -> new PeerLinks.Beat(
                    4711,
                    takesNoRecords.get(),
                    timeMs.get(),
                    metadataVersion.get(),
                    new PartitionLeaders.Told(true, Map.copyOf(leads)),
                    Optional.empty(),
                    1),
            request -> CompletableFuture.completedFuture(new PreVoteResponse(true, List.of())),
            Optional::empty);
    /** The coordinator of a node that does not lead the metadata group. */
    private final HostedGroups groups =
            HostedGroups.create(GROUP_SETTINGS, new LatestMetadata(), InstantSource.system(), node, Runnable::run);

    private final GrpcFront front;
    final ManagedChannel channel;

    /** @param maxBytesPerStream received from one producer's stream and not yet answered */
    MemoryFront(int maxBytesPerStream) throws IOException {
        front = GrpcFront.start(
                new NodeAddress("127.0.0.1", 0),
                handlers(),
                groupHandlers(),
                maxBytesPerStream,
                executor,
                peers,
                noSeeds());
        channel = NettyChannelBuilder.forAddress("127.0.0.1", port())
                .usePlaintext()
                .build();
    }

    int port() {
        return front.address().port();
    }

    BrokerGrpc.BrokerBlockingStub broker() {
        return BrokerGrpc.newBlockingStub(channel).withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        front.close();
        groups.close();
        peers.close();
        executor.shutdownNow();
    }

    private SeedService noSeeds() {
        SeedOffers none = (groupId, index) -> {
            throw new SeedUnavailableException("none here");
        };
        return new SeedService(none, new Throttle(1), executor);
    }

    private Handlers handlers() {
        return new Handlers(
                node.produce(Duration.ZERO, Optional::empty),
                node.fetch(1 << 20),
                new ListOffsetsHandler(node.routing, node.gate, DEADLINE, Runnable::run),
                new InitProducerHandler(MemoryNode.NODE, node.metadata, node.gate),
                new MetadataHandler("c", MemoryNode.NODE, List.of(), node.metadata, node.describer, node.gate),
                new NodeStatusHandler(
                        new NodeStatusHandler.Identity(1, "c", "9.9", 17),
                        node,
                        node.metadata,
                        () -> true,
                        () -> List.of(new StatusNotice(ErrorCode.STORAGE_FULL, "it is full", "free space", false)),
                        List::of,
                        () -> Map.of(partition.id(), "its log is short"),
                        InstantSource.system()),
                new CreateTopicHandler(
                        new CreateTopicHandler.Defaults(6, 3),
                        node.metadata,
                        node.describer,
                        node.gate,
                        InstantSource.system(),
                        UUID::randomUUID),
                new AlterTopicHandler(node.metadata, node.describer, node.gate),
                new DeleteTopicHandler(node.metadata, node.gate),
                new TrimHandler(node.routing, node.gate),
                new CompactionHandler(
                        node.metadata, id -> Optional.empty(), () -> {}, node.gate, InstantSource.system()),
                new MembershipHandler(node.metadata, node.gate),
                new ClusterLevelHandler(new NodeLevels(node -> 1), node.metadata, node.gate),
                new QuorumHandler(Optional::empty, Optional::empty, leader -> new CompletableFuture<>()),
                NodeMeter.NONE);
    }

    private GroupHandlers groupHandlers() {
        var commands = new TransactionCommands(node);
        var images = new LatestMetadata();
        var producerIds = new InitProducerHandler(MemoryNode.NODE, node.metadata, node.gate);
        var transactions = new TransactionCoordinator(
                commands,
                new TransactionGate(images, commands, node, Runnable::run, InstantSource.system()),
                images,
                new TransactionLimits(Duration.ofHours(1), Duration.ofDays(7), 1 << 20),
                () -> producerIds.handle().thenApply(Answer::orThrow),
                InstantSource.system());
        var leaders = new GrpcLeaderQueries(
                MemoryNode.NODE,
                node.metadata::image,
                PeerRoutes.DIRECT,
                new ListOffsetsHandler(node.routing, node.gate, DEADLINE, Runnable::run),
                node.fetch(1 << 20),
                node);
        return new GroupHandlers(
                new Api(Authorizer.ALLOW_ALL, node.gate, NodeMeter.NONE),
                new GroupHandler(
                        MemoryNode.NODE, groups, transactions, node.metadata, leaders, GROUP_SETTINGS, () -> 0),
                new TransactionHandler(transactions, groups::epoch, node.metadata, InstantSource.system()));
    }
}
