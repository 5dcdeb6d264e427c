package io.raftlog.broker;

import io.raftlog.broker.access.IneffectiveAcls;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.BatchValidation;
import io.raftlog.broker.api.ClientQuotas;
import io.raftlog.broker.api.CompactionHandler;
import io.raftlog.broker.api.ConfigCapacity;
import io.raftlog.broker.api.ConfigHandler;
import io.raftlog.broker.api.FetchHandler;
import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.InFlightLimit;
import io.raftlog.broker.api.LeaderHandler;
import io.raftlog.broker.api.LeaderQueryHandler;
import io.raftlog.broker.api.ListOffsetsHandler;
import io.raftlog.broker.api.MemberReservations;
import io.raftlog.broker.api.MembershipHandler;
import io.raftlog.broker.api.MetadataHandler;
import io.raftlog.broker.api.MomentHandler;
import io.raftlog.broker.api.NodeStatusHandler;
import io.raftlog.broker.api.PendingAppends;
import io.raftlog.broker.api.ProduceHandler;
import io.raftlog.broker.api.ProduceRound;
import io.raftlog.broker.api.QueueHandler;
import io.raftlog.broker.api.ReadLeases;
import io.raftlog.broker.api.ReadReplicaSelector;
import io.raftlog.broker.api.RecoveryHandler;
import io.raftlog.broker.api.ReplicaHandler;
import io.raftlog.broker.api.Routing;
import io.raftlog.broker.api.SecurityHandler;
import io.raftlog.broker.api.SecurityPeers;
import io.raftlog.broker.api.SecurityStatusHandler;
import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.api.SkipHandler;
import io.raftlog.broker.api.TopicCreation;
import io.raftlog.broker.api.TopicHandler;
import io.raftlog.broker.api.TransactionHandler;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.PartitionLeaders;
import io.raftlog.broker.cluster.ProducerIds;
import io.raftlog.broker.cluster.liveness.HeartbeatSender;
import io.raftlog.broker.cluster.liveness.MetadataFreshness;
import io.raftlog.broker.cluster.liveness.NodeCondition;
import io.raftlog.broker.cluster.liveness.PeerLinks;
import io.raftlog.broker.cluster.liveness.RaftPortLinks;
import io.raftlog.broker.cluster.liveness.ReportedLeaders;
import io.raftlog.broker.cluster.repair.NodeReports;
import io.raftlog.broker.config.ListenerSecurity;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.group.hosted.HostedGroups;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.broker.listener.kafka.KafkaBackend;
import io.raftlog.broker.listener.kafka.KafkaListener;
import io.raftlog.broker.login.Logins;
import io.raftlog.broker.runtime.NodeThreads;
import io.raftlog.broker.runtime.PeriodicTask;
import io.raftlog.broker.storage.LogMaintenance;
import io.raftlog.broker.storage.LogPolicies;
import io.raftlog.broker.transaction.TransactionCapacity;
import io.raftlog.broker.transaction.TransactionCommands;
import io.raftlog.broker.transaction.TransactionCoordinator;
import io.raftlog.broker.transaction.TransactionExpiration;
import io.raftlog.broker.transaction.TransactionGate;
import io.raftlog.broker.transaction.TransactionMarkers;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.UserShare;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.format.Format;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.ListenerInfo;
import io.raftlog.protocol.v1.NodeSecurityStatus;
import io.raftlog.raft.PeerPort;
import io.raftlog.tls.TlsFiles;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client-facing components of a node: the request handlers and the listeners.
 *
 * <p>Thread-safe.
 *
 * @param gate opened when the node is ready for requests
 * @param nodeReports serves and fetches what repair and balance need to know about nodes
 * @param clientAddresses the advertised address of each gRPC listener, by name, in the order of the configuration
 * @param kafkaAddresses the same for the Kafka listeners
 * @param incarnation a random number that identifies this run of the node, so that other nodes can detect a restart
 */
record Serving(
        ServingGate gate,
        NodeReadiness readiness,
        NodeReports nodeReports,
        MetadataAccess metadata,
        FetchHandler fetch,
        Map<String, NodeAddress> clientAddresses,
        Map<String, NodeAddress> kafkaAddresses,
        long incarnation) {
    private static final Logger LOG = LoggerFactory.getLogger(Serving.class);
    private static final Duration READ_INDEX_TIMEOUT = Duration.ofSeconds(5);
    /** How long a produce request waits for a partition leader. This is longer than a typical election. */
    private static final Duration LEADER_WAIT_TIMEOUT = Duration.ofSeconds(1);

    /** The share of the disk that a mirror leaves free while uploads can free more. */
    private static final double COPY_RESERVE_SHARE = 0.2;

    /** A node whose metadata may be older than this serves no user, because it cannot know of a deleted user. */
    private static final Duration MAX_AGE_OF_USERS = Duration.ofMinutes(1);

    /**
     * Starts the handlers and listeners. Clients can connect as soon as this method returns, but receive retriable
     * errors until {@link #gate} is open.
     */
    static Serving start(
            NodeContext node,
            Storage storage,
            Consensus consensus,
            LogMaintenance logs,
            HostedGroups coordinator,
            Recovery recovery)
            throws NodeStartException {
        NodeConfig config = node.config();
        ServingGate gate = new ServingGate(node.notices()::all);
        NodeReadiness readiness = new NodeReadiness(gate, consensus.majority());
        NodeThreads threads = node.threads();
        MetadataAccess metadata = new MetadataAccess(
                consensus.metadata(),
                node.images(),
                MetadataGroup.TIMEOUT,
                node.threads().timer(),
                node.threads().requests());
        var leaders = new PartitionLeaders(
                config.nodeId(),
                storage.replicas(),
                consensus.liveness().leaders(),
                consensus.liveness()::suspects,
                threads.timer(),
                threads.requests(),
                System::nanoTime);
        TransactionCommands commands = startTransactionTasks(node, storage, consensus, coordinator, recovery);
        var transactionGate =
                new TransactionGate(node.images(), commands, threads.timer(), threads.requests(), node.clock());
        var quotas = new ClientQuotas(() -> node.images().latest().access().quotas(), node.meter(), System::nanoTime);
        Logins logins = startLogins(node, consensus, gate);
        List<ListenerInfo> listeners = new CopyOnWriteArrayList<>();
        var nodeReports = new NodeReports(
                config.nodeId(),
                consensus.host().peers().port(),
                readiness::now,
                storage.space(),
                storage.replicas(),
                consensus.liveness()::peers,
                threads.requests());
        node.resources().add(nodeReports.serve());
        var shared = new Shared(
                new Api(node.authorizer(), quotas, gate, node.meter()),
                logins,
                gate,
                readiness,
                nodeReports,
                metadata,
                leaders,
                coordinator,
                commands,
                transactionGate);
        Handlers handlers = handlers(node, storage, consensus, logs, recovery, shared, listeners);
        var leaderHandler = new LeaderHandler(
                config.nodeId(),
                shared.metadata(),
                shared.leaders(),
                consensus.liveness(),
                node.threads().timer(),
                node.threads().requests());
        boolean createsTopics = config.kafka()
                .map(NodeConfig.KafkaListenerConfig::createsTopics)
                .orElse(false);
        var creation = new TopicCreation(shared.api(), handlers, leaderHandler, createsTopics);
        Map<String, NodeAddress> kafkaAddresses = new LinkedHashMap<>();
        List<KafkaListener> kafka = new ArrayList<>();
        for (NodeConfig.Listener each :
                config.kafka().map(NodeConfig.KafkaListenerConfig::listeners).orElse(List.of())) {
            KafkaListener listener =
                    startKafka(each, node, consensus.host().loops(), handlers, leaderHandler, creation, shared);
            kafka.add(listener);
            NodeAddress advertised = each.advertised().orElse(listener.address());
            kafkaAddresses.put(each.name(), advertised);
            listeners.add(info(each, advertised).setKafka(true).build());
        }
        node.measure(
                HeapShare.FETCH_SESSIONS,
                () -> kafka.stream().mapToLong(KafkaListener::fetchSessionBytes).sum());
        Map<String, NodeAddress> clientAddresses = new LinkedHashMap<>();
        for (NodeConfig.Listener each : config.addresses().clients()) {
            NodeAddress advertised = startGrpc(each, node, consensus, handlers, shared);
            clientAddresses.put(each.name(), advertised);
            listeners.add(info(each, advertised).build());
        }
        long incarnation = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
        servePeers(node, storage, consensus, logs, gate, clientAddresses, kafkaAddresses, incarnation);
        LOG.info(
                "node {} serves nodes at {}",
                config.nodeId(),
                config.addresses().raftAdvertised());
        node.monitoring()
                .ifPresent(monitoring -> monitoring.serve(
                        gate, readiness, handlers, storage, node.budgetWatch(), shared.logins(), node.authorizer()));
        return new Serving(
                gate, readiness, nodeReports, metadata, handlers.fetch(), clientAddresses, kafkaAddresses, incarnation);
    }

    /** The advertised address of the default gRPC listener, which is the node's address in the metadata. */
    NodeAddress address() {
        return Objects.requireNonNull(clientAddresses.get(NodeConfig.Listener.DEFAULT));
    }

    /**
     * Starts serving heartbeats, pre-votes and quorum queries. The client listeners must already be open, because other
     * nodes redirect clients to a node that sends heartbeats.
     */
    private static void servePeers(
            NodeContext node,
            Storage storage,
            Consensus consensus,
            LogMaintenance logs,
            ServingGate gate,
            Map<String, NodeAddress> clientAddresses,
            Map<String, NodeAddress> kafkaAddresses,
            long incarnation) {
        NodeConfig config = node.config();
        PeerPort port = consensus.host().peers().port();
        var heartbeats = new HeartbeatSender(
                config.timing().liveness().heartbeatInterval(),
                () -> new PeerLinks.Beat(
                        incarnation,
                        storage.space().low()
                                || gate.refusal().isPresent()
                                || consensus.impairment().reason().isPresent(),
                        node.clock().ownMillis(),
                        // The other nodes would wait for a diverged version for ever, and take themselves for stale.
                        consensus.comparison().differs()
                                ? 0
                                : consensus.freshness().ownVersion(),
                        consensus.comparison().own(),
                        new ReportedLeaders.Report(
                                true,
                                storage.replicas().led().epochs(),
                                storage.replicas().led().inSync()),
                        kafkaAddresses,
                        clientAddresses,
                        Format.NEWEST_LEVEL,
                        storage.state().producers().pressure(),
                        new NodeCondition(
                                storage.space().low(),
                                storage.epochs().writeLatencyMs(),
                                consensus.impairment().schedulingDelayMs(),
                                consensus.liveness().quorumRoundTripMs(),
                                consensus.metadata().replicaLeaderId() == config.nodeId(),
                                consensus.liveness().heard(),
                                logs.betterLedElsewhere(Duration.ZERO))));
        node.resources().add(consensus.quorum().serve());
        node.resources().add(RaftPortLinks.servePreVotes(port, consensus.liveness()::handlePreVote));
        node.resources().add(port.serveStreams(HeartbeatSender.METHOD, heartbeats));
    }

    private static Logins startLogins(NodeContext node, Consensus consensus, ServingGate gate) {
        Logins logins = node.resources()
                .add(new Logins(
                        node.security(),
                        () -> node.images().latest().access(),
                        () -> freshness(consensus, gate),
                        node.config().oidc(),
                        node.audit(),
                        node.threads().timer(),
                        InstantSource.system()));
        PeriodicTask sessions = node.resources().add(node.tasks().create("sessions", logins::maintain));
        var revision = new AtomicLong();
        node.images().listen(image -> {
            if (revision.getAndSet(image.access().revision()) != image.access().revision()) {
                sessions.wake();
            }
        });
        node.security().onModeChange(mode -> sessions.wake());
        sessions.wake();
        node.notices().add(logins::notices);
        return logins;
    }

    /** The margin covers the time that a silent node takes to notice its isolation, and to end its sessions. */
    private static boolean hasExpired(Consensus consensus, int nodeId) {
        long silenceMs = MAX_AGE_OF_USERS.plusSeconds(10).toMillis();
        return consensus.liveness().peers().stream()
                .anyMatch(peer -> peer.nodeId() == nodeId && peer.heartbeatAgeMs() >= silenceMs);
    }

    private static Logins.Freshness freshness(Consensus consensus, ServingGate gate) {
        Optional<Duration> lag = consensus.freshness().lag().map(MetadataFreshness.Lag::age);
        if (gate.refusal().isPresent()) {
            return Logins.Freshness.UNUSABLE;
        }
        if (consensus.majority().isLostFor(MAX_AGE_OF_USERS)
                || lag.filter(age -> age.compareTo(MAX_AGE_OF_USERS) >= 0).isPresent()) {
            return Logins.Freshness.EXPIRED;
        }
        return lag.isPresent() || consensus.majority().isLostFor(Duration.ZERO)
                ? Logins.Freshness.BEHIND
                : Logins.Freshness.CURRENT;
    }

    /** The dependencies that the handlers and the listeners share. */
    private record Shared(
            Api api,
            Logins logins,
            ServingGate gate,
            NodeReadiness readiness,
            NodeReports nodeReports,
            MetadataAccess metadata,
            PartitionLeaders leaders,
            HostedGroups coordinator,
            TransactionCommands commands,
            TransactionGate transactionGate) {}

    private static Handlers handlers(
            NodeContext node,
            Storage storage,
            Consensus consensus,
            LogMaintenance logs,
            Recovery recovery,
            Shared shared,
            List<ListenerInfo> listeners) {
        NodeConfig config = node.config();
        NodeConfig.Limits limits = config.limits();
        NodeThreads threads = node.threads();
        InstantSource clock = InstantSource.system();
        MetadataAccess metadata = shared.metadata();
        var routing = new Routing(config.nodeId(), storage.replicas(), metadata, shared.leaders());
        var producerIds = new ProducerIds(config.nodeId(), metadata);
        long requestBytes = node.budgets().requests().capacity();
        // The limit is below the request pool's capacity, so producers get BUSY before a full pool pauses connections.
        var inFlight = new InFlightLimit(requestBytes - requestBytes / 4);
        var validation = new BatchValidation(threads.codecs(), threads.bulk(), HeapShare.RECOMPRESSION.bytes());
        node.measure(HeapShare.RECOMPRESSION, validation::growthBytes);
        var produce = new ProduceHandler(
                routing,
                inFlight,
                id -> storage.space()
                        .refusal()
                        .or(() -> consensus
                                .liveness()
                                .noMajorityWithSpace(node.images().latest().replicas(id))),
                validation,
                new PendingAppends(
                        routing,
                        shared.leaders(),
                        inFlight,
                        partition -> consensus.host().activity().used(partition.asUuid()),
                        LEADER_WAIT_TIMEOUT,
                        threads.timer(),
                        threads.requests()),
                shared.transactionGate()::number,
                producerIds,
                node.clock(),
                node.meter(),
                () -> storage.space().isWithin(COPY_RESERVE_SHARE));
        PeerPort peers = consensus.host().peers().port();
        var readLeases = new ReadLeases(config.nodeId(), routing, shared.leaders(), shared.gate(), System::nanoTime);
        node.resources().add(readLeases.serve(peers, threads.requests()));
        var fetch = new FetchHandler(
                routing,
                new ReadReplicaSelector(
                        config.nodeId(),
                        routing,
                        consensus.liveness()::suspects,
                        ReadReplicaSelector.Link.over(peers),
                        threads.timer(),
                        threads.requests(),
                        System::nanoTime),
                readLeases,
                node.budgets().responses(),
                limits.fetchBytes(),
                threads.timer(),
                threads.requests(),
                RandomGenerator.getDefault(),
                node.meter());
        var listOffsets = new ListOffsetsHandler(routing, READ_INDEX_TIMEOUT, threads.bulk(), System::nanoTime);
        var describer = new MetadataHandler(
                config.clusterId(),
                config.nodeId(),
                config.foundingNodes(),
                LogPolicies.nodeDefaults(config),
                metadata,
                shared.leaders());
        var status = new NodeStatusHandler(
                new NodeStatusHandler.Identity(
                        config.nodeId(),
                        config.clusterId(),
                        version(),
                        ProcessHandle.current().pid()),
                storage.replicas(),
                metadata,
                shared.readiness()::now,
                node.notices()::all,
                consensus.liveness()::peers,
                consensus.quarantined()::reasons,
                consensus.quorum().status(),
                consensus.elections()::recent,
                () -> new NodeStatusHandler.Disk(
                        storage.space().free(), storage.space().total()),
                clock);
        var transactions = new TransactionCoordinator(
                shared.commands(),
                shared.transactionGate(),
                node.images(),
                config.transactions(),
                producerIds::nextTransactional,
                node.clock());
        var reservations = MemberReservations.of(
                config.nodeId(), routing, consensus.liveness()::suspects, peers, node.clock(), threads.requests());
        node.resources().add(reservations.serve(peers));
        var queues = new QueueHandler(
                reservations,
                routing,
                config.timing().groups(),
                node.budgets().responses(),
                threads.timer(),
                node.clock(),
                threads.requests(),
                node.meter());
        var leaderQueries = new LeaderQueryHandler(
                config.nodeId(),
                node.images()::latest,
                consensus.host().peers().port(),
                listOffsets,
                fetch,
                queues,
                threads.timer(),
                threads.requests());
        node.resources().add(leaderQueries.serve(shared.gate()));
        shared.coordinator().connect(leaderQueries);
        var configCapacity = new ConfigCapacity();
        var topics = new TopicHandler(
                config.topicDefaults(),
                metadata,
                describer,
                configCapacity,
                node.authorizer(),
                consensus.liveness()::peers,
                clock,
                config.remote().hasBucket());
        var securityPeers = new SecurityPeers(
                config.nodeId(),
                consensus.host().peers().port(),
                node.images(),
                consensus.liveness()::suspects,
                peer -> hasExpired(consensus, peer),
                () -> securityStatus(node, listeners),
                threads.requests());
        node.resources().add(securityPeers.serve());
        var transactionHandler =
                new TransactionHandler(transactions, shared.coordinator()::epoch, metadata, node.authorizer(), clock);
        var moments = new MomentHandler(
                config.nodeId(),
                transactionHandler,
                shared.coordinator(),
                leaderQueries,
                metadata,
                consensus.host().peers().port(),
                consensus.liveness()::suspects,
                node.clock(),
                System::nanoTime);
        node.resources().add(moments.serve(threads.requests()));
        return new Handlers(
                produce,
                fetch,
                listOffsets,
                new ReplicaHandler(routing, config.dataDirectory()),
                describer,
                topics,
                new ConfigHandler(
                        shared.api(), metadata, topics, config.timing().groups(), configCapacity, node.audit()),
                new CompactionHandler(metadata, logs::maintainer, logs::compactSoon, clock),
                new SkipHandler(logs::skip),
                new MembershipHandler(
                        metadata,
                        consensus.levels(),
                        shared.nodeReports()::planInputs,
                        shared.nodeReports()::retiredCopies,
                        node.clock()),
                new RecoveryHandler(config.clusterId(), recovery.coordinator()::recover),
                status,
                consensus.quorum(),
                new GroupHandler(
                        config.nodeId(),
                        shared.coordinator(),
                        transactions,
                        metadata,
                        leaderQueries,
                        config.timing().groups(),
                        node.clock(),
                        System::nanoTime),
                queues,
                transactionHandler,
                moments,
                new SecurityHandler(
                        metadata,
                        securityPeers,
                        node.security().hasKeys(),
                        node.security()::mode,
                        node.security()::check,
                        node.authorizer(),
                        new IneffectiveAcls(
                                config.tls().files().flatMap(TlsFiles::clientCa).isPresent(),
                                config.oidc()
                                        .filter(oidc -> !oidc.groupsClaim().isEmpty())
                                        .isPresent(),
                                config.tls().principalMapper()),
                        node.audit()),
                new SecurityStatusHandler(metadata, securityPeers, node.authorizer()));
    }

    private static ListenerInfo.Builder info(NodeConfig.Listener listener, NodeAddress advertised) {
        return ListenerInfo.newBuilder()
                .setName(listener.name())
                .setAdvertised(advertised.toString())
                .setSecured(listener.secured())
                .setBehindProxy(listener.security() == ListenerSecurity.PROXY);
    }

    private static NodeSecurityStatus securityStatus(NodeContext node, List<ListenerInfo> listeners) {
        return node.authorizer()
                .observed()
                .setNodeId(node.config().nodeId())
                .addAllListeners(listeners)
                .setHasKeys(node.security().hasKeys())
                .setMode(SecurityProtos.toProto(node.security().mode()))
                .build();
    }

    /** Starts a gRPC listener, and returns its advertised address. */
    private static NodeAddress startGrpc(
            NodeConfig.Listener settings, NodeContext node, Consensus consensus, Handlers handlers, Shared shared)
            throws NodeStartException {
        int self = node.config().nodeId();
        CompletableFuture<NodeAddress> own = new CompletableFuture<>();
        IntFunction<Optional<NodeAddress>> addressOf = id ->
                id == self ? Optional.of(own.join()) : consensus.liveness().clientAddress(id, settings.name());
        boolean isDefault = settings.name().equals(NodeConfig.Listener.DEFAULT);
        NodeAddress bound = node.resources()
                .add(Listeners.clients(
                        settings,
                        node,
                        consensus.host().loops(),
                        shared.api(),
                        handlers,
                        shared.logins(),
                        isDefault ? Optional.empty() : Optional.of(addressOf)))
                .address();
        own.complete(settings.advertised().orElse(bound));
        LOG.info("node {} serves clients at {} (bound to {})", self, own.join(), bound);
        return own.join();
    }

    private static KafkaListener startKafka(
            NodeConfig.Listener settings,
            NodeContext node,
            EventLoops loops,
            Handlers handlers,
            LeaderHandler leaders,
            TopicCreation creation,
            Shared shared)
            throws NodeStartException {
        NodeThreads threads = node.threads();
        CompletableFuture<NodeAddress> address = new CompletableFuture<>();
        var backend = new KafkaBackend(
                node.config(),
                settings.name(),
                address::join,
                shared.api(),
                handlers,
                leaders,
                creation,
                new ProduceRound.Factory(handlers.produce(), shared.transactionGate(), shared.metadata()),
                new KafkaGroups(shared.coordinator(), node.images()),
                threads.bulk());
        KafkaListener listener = node.resources().add(Listeners.kafka(settings, node, loops, shared.logins(), backend));
        address.complete(settings.advertised().orElse(listener.address()));
        LOG.info("node {} serves Kafka clients at {}", node.config().nodeId(), address.join());
        return listener;
    }

    /**
     * Starts the tasks that write transaction markers and expire transactions. Every node runs them, because each node
     * writes the markers of the partitions that it leads.
     */
    private static TransactionCommands startTransactionTasks(
            NodeContext node, Storage storage, Consensus consensus, HostedGroups coordinator, Recovery recovery) {
        // Use the cluster time (the median of the nodes' clocks), so that one node's clock jump cannot expire all
        // transactions.
        InstantSource clock = node.clock();
        TransactionCommands commands = new TransactionCommands(
                consensus.metadata(),
                enlist -> TransactionCapacity.checkEnlist(
                        node.images().transactions(), node.config().transactions(), enlist),
                (partition, producerId) -> node.images()
                        .latest()
                        .topic(partition.topicId())
                        .flatMap(RegisteredTopic::refusalOfProducers)
                        .or(() -> storage.state()
                                .transactionRefusal(
                                        storage.replicas(),
                                        partition,
                                        producerId,
                                        node.images()
                                                .transactions()
                                                .ofProducer(producerId)
                                                .map(Transaction::owner)
                                                .orElse(UserShare.NO_OWNER))));
        node.budgetWatch()
                .add(() -> TransactionCapacity.pressure(
                        node.images().transactions(), node.config().transactions()));
        TransactionMarkers markers = new TransactionMarkers(
                node.images(), storage.replicas(), recovery.orphans(), coordinator::endTransaction, commands, clock);
        PeriodicTask marking = node.resources().add(node.tasks().create("transactions", markers::pass));
        node.images().listenToTransactions(() -> {
            if (!node.images().transactions().ending().isEmpty()) {
                marking.wake();
            }
        });
        marking.wake();
        var expiration = new TransactionExpiration(node.config().transactions(), clock, System::nanoTime);
        node.resources()
                .add(node.tasks().create("transaction-expiration", () -> {
                    if (consensus.metadata().leaderId() == node.config().nodeId()) {
                        expiration.propose(node.images().transactions(), commands);
                    }
                    return TransactionExpiration.INTERVAL;
                }))
                .wake();
        return commands;
    }

    private static String version() {
        return Optional.ofNullable(Node.class.getPackage().getImplementationVersion())
                .orElse("unpackaged");
    }
}
