package io.raftlog.broker;

import io.raftlog.broker.api.AlterTopicHandler;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Authorizer;
import io.raftlog.broker.api.BatchValidation;
import io.raftlog.broker.api.ByteBudget;
import io.raftlog.broker.api.ClusterLevelHandler;
import io.raftlog.broker.api.CompactionHandler;
import io.raftlog.broker.api.CreateTopicHandler;
import io.raftlog.broker.api.DeleteTopicHandler;
import io.raftlog.broker.api.FetchHandler;
import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.api.GroupHandlers;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.InitProducerHandler;
import io.raftlog.broker.api.ListOffsetsHandler;
import io.raftlog.broker.api.MembershipHandler;
import io.raftlog.broker.api.MetadataHandler;
import io.raftlog.broker.api.NodeStatusHandler;
import io.raftlog.broker.api.PendingAppends;
import io.raftlog.broker.api.ProduceHandler;
import io.raftlog.broker.api.Routing;
import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.api.TopicDescriber;
import io.raftlog.broker.api.TransactionHandler;
import io.raftlog.broker.api.TrimHandler;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.liveness.PartitionLeaders;
import io.raftlog.broker.cluster.liveness.PeerLinks;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.group.hosted.HostedGroups;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.broker.listener.grpc.GrpcLeaderQueries;
import io.raftlog.broker.listener.grpc.PeerService;
import io.raftlog.broker.listener.kafka.KafkaBackend;
import io.raftlog.broker.listener.kafka.KafkaFront;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.NodeThreads;
import io.raftlog.broker.runtime.PeriodicTask;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.broker.storage.LogMaintenance;
import io.raftlog.broker.storage.LogPolicies;
import io.raftlog.broker.transaction.TransactionCommands;
import io.raftlog.broker.transaction.TransactionCoordinator;
import io.raftlog.broker.transaction.TransactionExpiration;
import io.raftlog.broker.transaction.TransactionGate;
import io.raftlog.broker.transaction.TransactionMarkers;
import io.raftlog.format.Format;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The top layer of a node: a handler for each request, and the protocol fronts.
 *
 * <p>Thread-safe.
 *
 * @param gate opened when the node is ready to answer requests
 * @param address where clients reach this node
 * @param kafkaAddress where Kafka clients reach it; empty if it does not serve them
 */
record Serving(ServingGate gate, NodeReadiness readiness, NodeAddress address, Optional<NodeAddress> kafkaAddress) {
    private static final Logger LOG = LoggerFactory.getLogger(Serving.class);
    private static final Duration CONFIRM_LEADERSHIP = Duration.ofSeconds(5);
    /** Longer than an election usually takes. */
    private static final Duration AWAIT_LEADER = Duration.ofSeconds(1);

    /** Clients can connect when this returns. They are told to try again until {@link #gate} is open. */
    static Serving start(
            NodeContext node, Storage storage, Consensus consensus, LogMaintenance logs, HostedGroups coordinator)
            throws NodeStartException {
        NodeConfig config = node.config();
        ServingGate gate = new ServingGate(node.notices()::all);
        NodeReadiness readiness = new NodeReadiness();
        MetadataAccess metadata = new MetadataAccess(
                consensus.metadata(),
                node.images(),
                MetadataGroup.TIMEOUT,
                node.threads().timer(),
                node.threads().requests());
        Routing routing = new Routing(config.nodeId(), storage.replicas(), metadata, consensus.liveness()::suspects);
        TransactionCommands commands = startTransactionTasks(node, storage, consensus, coordinator);
        var transactionGate = new TransactionGate(
                node.images(), commands, node.threads().timer(), node.threads().requests(), node.clock());
        Handlers handlers =
                handlers(node, storage, consensus, logs, gate, readiness, metadata, routing, transactionGate);
        GrpcLeaderQueries reads = node.resources()
                .add(new GrpcLeaderQueries(
                        config.nodeId(),
                        node.images()::latest,
                        config.addresses().routes(),
                        handlers.listOffsets(),
                        handlers.fetch(),
                        node.threads().timer()));
        var transactions = new TransactionCoordinator(
                commands,
                transactionGate,
                node.images(),
                config.transactions(),
                () -> handlers.initProducer().handle().thenApply(Answer::orThrow),
                node.clock());
        var groups = new GroupHandlers(
                new Api(Authorizer.ALLOW_ALL, gate, node.meter()),
                new GroupHandler(
                        config.nodeId(),
                        coordinator,
                        transactions,
                        metadata,
                        reads,
                        config.timing().groups(),
                        System::nanoTime),
                new TransactionHandler(transactions, coordinator::epoch, metadata, InstantSource.system()));
        // Before the first heartbeat, which carries the address: port 0 is only known once it is bound.
        Optional<NodeAddress> kafkaAddress = config.kafka().isEmpty()
                ? Optional.empty()
                : Optional.of(startKafka(
                        config.kafka().get(),
                        node,
                        storage,
                        consensus,
                        handlers,
                        new KafkaGroups(coordinator, node.images()),
                        groups,
                        transactionGate,
                        metadata));
        long incarnation = incarnation();
        PeerService peers = node.resources()
                .add(new PeerService(
                        new PeerService.Identity(config.clusterId(), config.nodeId()),
                        config.timing().liveness().heartbeatInterval(),
                        () -> new PeerLinks.Beat(
                                incarnation,
                                storage.space().low() || gate.refusal().isPresent(),
                                node.clock().ownMillis(),
                                consensus.metadataCopies().ownVersion(),
                                led(storage.replicas()),
                                kafkaAddress,
                                Format.NEWEST_LEVEL),
                        consensus.liveness()::answerPreVote,
                        consensus.quorum()::local));
        NodeAddress bound = node.resources()
                .add(Listeners.clients(
                        config,
                        handlers,
                        groups,
                        node.threads(),
                        peers,
                        storage.seeds().of(storage.replicas(), config.limits().seedBytesPerSecond())))
                .address();
        NodeAddress address = config.addresses().advertised().orElse(bound);
        LOG.info(
                "node {} serves clients at {} (bound to {}) and nodes at {}",
                config.nodeId(),
                address,
                bound,
                config.addresses().raftAdvertised());
        node.monitoring().ifPresent(monitoring -> monitoring.serve(gate, readiness, handlers, groups, storage));
        return new Serving(gate, readiness, address, kafkaAddress);
    }

    private static Handlers handlers(
            NodeContext node,
            Storage storage,
            Consensus consensus,
            LogMaintenance logs,
            ServingGate gate,
            NodeReadiness readiness,
            MetadataAccess metadata,
            Routing routing,
            TransactionGate transactions) {
        NodeConfig config = node.config();
        NodeConfig.Limits limits = config.limits();
        NodeThreads threads = node.threads();
        InstantSource clock = InstantSource.system();
        TopicDescriber describer = new TopicDescriber(
                storage.replicas(), consensus.liveness().leaders(), LogPolicies.nodeDefaults(config));
        ByteBudget inFlight = new ByteBudget(limits.inFlightBytes());
        return new Handlers(
                new ProduceHandler(
                        routing,
                        inFlight,
                        gate,
                        storage.space()::refusal,
                        new BatchValidation(threads.codecs(), limits.inFlightBytes() / 2),
                        new PendingAppends(routing, inFlight, AWAIT_LEADER, threads.timer(), threads.requests()),
                        transactions,
                        node.clock(),
                        node.meter()),
                new FetchHandler(
                        routing,
                        new ByteBudget(limits.fetchMemoryBytes()),
                        limits.fetchBytes(),
                        gate,
                        threads.timer(),
                        threads.requests(),
                        RandomGenerator.getDefault(),
                        node.meter()),
                new ListOffsetsHandler(routing, gate, CONFIRM_LEADERSHIP, threads.requests()),
                new InitProducerHandler(config.nodeId(), metadata, gate),
                new MetadataHandler(
                        config.clusterId(), config.nodeId(), config.foundingNodes(), metadata, describer, gate),
                new NodeStatusHandler(
                        new NodeStatusHandler.Identity(
                                config.nodeId(),
                                config.clusterId(),
                                version(),
                                ProcessHandle.current().pid()),
                        storage.replicas(),
                        metadata,
                        readiness::now,
                        node.notices()::all,
                        consensus.liveness()::peers,
                        consensus.quarantined()::reasons,
                        clock),
                new CreateTopicHandler(
                        new CreateTopicHandler.Defaults(
                                config.topicDefaults().partitions(),
                                config.topicDefaults().replicationFactor()),
                        metadata,
                        describer,
                        gate,
                        clock,
                        UUID::randomUUID),
                new AlterTopicHandler(metadata, describer, gate),
                new DeleteTopicHandler(metadata, gate),
                new TrimHandler(routing, gate),
                new CompactionHandler(metadata, logs::maintainer, logs::compactSoon, gate, clock),
                new MembershipHandler(metadata, gate),
                new ClusterLevelHandler(consensus.levels(), metadata, gate),
                consensus.quorum(),
                node.meter());
    }

    /** @return where Kafka clients reach this node */
    private static NodeAddress startKafka(
            NodeConfig.KafkaFront settings,
            NodeContext node,
            Storage storage,
            Consensus consensus,
            Handlers handlers,
            KafkaGroups groups,
            GroupHandlers coordinators,
            TransactionGate transactionGate,
            MetadataAccess metadata)
            throws NodeStartException {
        CompletableFuture<NodeAddress> address = new CompletableFuture<>();
        KafkaFront front = node.resources()
                .add(Listeners.kafka(
                        settings.listen(),
                        node.clock(),
                        new KafkaBackend(
                                node.config(),
                                address::join,
                                handlers,
                                groups,
                                metadata,
                                storage.replicas(),
                                consensus.liveness(),
                                node.threads().timer(),
                                node.threads().requests(),
                                coordinators,
                                transactionGate)));
        address.complete(settings.advertised().orElse(front.address()));
        LOG.info("node {} serves Kafka clients at {}", node.config().nodeId(), address.join());
        return address.join();
    }

    /** Also on a node without a port for Kafka: the partitions that it leads need markers. */
    private static TransactionCommands startTransactionTasks(
            NodeContext node, Storage storage, Consensus consensus, HostedGroups coordinator) {
        // Use cluster time, so that one node's clock jump cannot expire all transactions.
        InstantSource clock = node.clock();
        TransactionCommands commands = new TransactionCommands(consensus.metadata());
        TransactionMarkers markers =
                new TransactionMarkers(node.images(), storage.replicas(), coordinator::endTransaction, commands, clock);
        PeriodicTask marking = node.resources().add(new PeriodicTask("transactions", markers::pass));
        node.images().listenToTransactions(() -> {
            if (!node.images().transactions().ending().isEmpty()) {
                marking.wake();
            }
        });
        marking.wake();
        var expiration = new TransactionExpiration(node.config().transactions(), clock, System::nanoTime);
        node.resources()
                .add(new PeriodicTask("transaction-expiration", () -> {
                    if (consensus.metadata().leaderId() == node.config().nodeId()) {
                        expiration.propose(node.images().transactions(), commands);
                    }
                    return TransactionExpiration.INTERVAL;
                }))
                .wake();
        return commands;
    }

    private static PartitionLeaders.Told led(LocalPartitions partitions) {
        Map<PartitionId, Integer> epochs = new HashMap<>();
        for (LocalPartition partition : partitions.all()) {
            int epoch = partition.leadingEpoch();
            if (epoch != 0) {
                epochs.put(partition.id(), epoch);
            }
        }
        return new PartitionLeaders.Told(true, epochs);
    }

    /** Differs between two starts of a node. */
    private static long incarnation() {
        return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    }

    private static String version() {
        return Optional.ofNullable(Node.class.getPackage().getImplementationVersion())
                .orElse("unpackaged");
    }
}
