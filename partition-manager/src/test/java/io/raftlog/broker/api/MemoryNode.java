package io.raftlog.broker.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableRangeSet;
import io.raftlog.broker.access.AclAuthorizer;
import io.raftlog.broker.access.Audit;
import io.raftlog.broker.access.AuditLog;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.IneffectiveAcls;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.NodeLevels;
import io.raftlog.broker.cluster.PartitionLeaders;
import io.raftlog.broker.cluster.ProducerIds;
import io.raftlog.broker.cluster.liveness.ClusterClock;
import io.raftlog.broker.cluster.liveness.ReportedLeaders;
import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.TransactionLimits;
import io.raftlog.broker.group.hosted.HostedGroups;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.PeerPorts;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.broker.transaction.TransactionCommands;
import io.raftlog.broker.transaction.TransactionCoordinator;
import io.raftlog.broker.transaction.TransactionGate;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.format.Format;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataCodec;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.MetadataStateMachine;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.Severity;
import io.raftlog.protocol.v1.NodeSecurityStatus;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * An in-memory node 1 of a three-node cluster, with a real metadata state machine and in-memory partitions. Everything
 * runs on the calling thread, and time advances only in {@link #runTimers}.
 */
public final class MemoryNode implements LocalPartitions, MetadataGroup, RequestTimer {
    public static final int NODE = 1;
    public static final GroupSettings GROUP_SETTINGS = new GroupSettings(
            Duration.ofSeconds(1), Duration.ofSeconds(10), new GroupLimits(10, 10, 10), Duration.ofDays(7), Map.of());
    static final long IN_FLIGHT = 1 << 20;
    static final long FETCH_MEMORY = 4 << 20;

    /** The nodes that this node's failure detector suspects. */
    final Set<Integer> suspected = new HashSet<>();

    public final Map<PartitionId, MemoryPartition> partitions = new LinkedHashMap<>();
    public final LatestMetadata images = new LatestMetadata();
    public final List<Command> proposed = new ArrayList<>();
    public final ServingGate gate = new ServingGate();
    public final InFlightLimit inFlight = new InFlightLimit(IN_FLIGHT);
    Executor codecs = Runnable::run;
    public final NodeBudgets budgets =
            NodeBudgets.of(1 << 30, Integer.MAX_VALUE, new NodeBudgets.Settings(0, FETCH_MEMORY, 0, Integer.MAX_VALUE));

    public final MemoryPool fetchMemory = budgets.responses();
    public final MetadataAccess metadata = new MetadataAccess(this, images, Duration.ofSeconds(5), this, Runnable::run);
    private long nanos;
    public final ReportedLeaders reported = new ReportedLeaders();
    public final PartitionLeaders leaders = leaders(Runnable::run);
    public final Routing routing = new Routing(NODE, this, metadata, leaders);
    final ReadLeases readLeases = new ReadLeases(NODE, routing, leaders, gate, () -> nanos);
    /** Carries this node's offers of read leases. */
    ReadReplicaSelector.Link followers = (nodeId, request) -> new CompletableFuture<>();

    public final ProducerIds producerIds = new ProducerIds(NODE, metadata);
    private final MetadataStateMachine machine = new MetadataStateMachine(images);
    private final List<Runnable> due = new ArrayList<>();
    private long index;
    private CompletableFuture<Void> commits = CompletableFuture.completedFuture(null);

    /** If present, supplies the exception with which every proposal fails. */
    Optional<Supplier<Throwable>> failure = Optional.empty();

    PlanInputs planInputs = PlanInputs.NONE;
    int retiredCopies;

    public volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");

    public MemoryNode() {
        this(List.of("", "", ""));
    }

    /** @param racks the racks of the three nodes */
    MemoryNode(List<String> racks) {
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            apply(Commands.registerNode(
                    new RegisteredNode(
                            nodeId,
                            new UUID(0, nodeId),
                            new NodeAddress("127.0.0.1", 9400 + nodeId),
                            new NodeAddress("127.0.0.1", 9500 + nodeId),
                            0,
                            "",
                            racks.get(nodeId - 1)),
                    Format.NEWEST_LEVEL));
        }
        gate.open();
    }

    /** Creates a topic whose partitions this node leads. */
    public RegisteredTopic topic(String name, int count) {
        apply(Commands.createTopic(
                PartitionId.toTopicId(UUID.nameUUIDFromBytes(name.getBytes(UTF_8))),
                name,
                count,
                3,
                Map.of(),
                0,
                List.of()));
        RegisteredTopic topic = images.latest().topic(name).orElseThrow();
        for (int partition = 0; partition < count; partition++) {
            host(topic.partitionId(partition));
        }
        return topic;
    }

    public MemoryPartition host(PartitionId id) {
        return partitions.computeIfAbsent(id, MemoryPartition::new);
    }

    MetadataReply apply(Command command) {
        return MetadataCodec.decodeReply(machine.apply(
                new EntryPosition(1, ++index), MetadataCodec.encodeCommand(command, Commands.minLevel(command))));
    }

    PartitionLeaders leaders(Executor executor) {
        return new PartitionLeaders(NODE, this, reported, suspected::contains, this, executor, () -> nanos);
    }

    MembershipHandler membership() {
        return new MembershipHandler(
                metadata,
                new NodeLevels(node -> 1),
                image -> CompletableFuture.completedFuture(planInputs),
                node -> CompletableFuture.completedFuture(retiredCopies),
                InstantSource.system());
    }

    TransactionCoordinator transactions() {
        InstantSource clock = InstantSource.system();
        var commands = new TransactionCommands(this);
        return new TransactionCoordinator(
                commands,
                new TransactionGate(images, commands, this, Runnable::run, clock),
                images,
                new TransactionLimits(Duration.ofHours(1), Duration.ofDays(7), 1 << 20),
                producerIds::nextTransactional,
                clock);
    }

    private ListOffsetsHandler listOffsets() {
        return new ListOffsetsHandler(routing, Duration.ofSeconds(30), Runnable::run, () -> 0);
    }

    LeaderQueryHandler leaderQueries() {
        return new LeaderQueryHandler(
                NODE,
                metadata::image,
                PeerPorts.DISCONNECTED,
                listOffsets(),
                fetch(1 << 20),
                queues(),
                this,
                Runnable::run);
    }

    /** Creates all handlers. {@code groups} is the coordinator of a node that does not lead the metadata group. */
    public Handlers handlers(HostedGroups groups) {
        InstantSource clock = InstantSource.system();
        ListOffsetsHandler listOffsets = listOffsets();
        var describer = new MetadataHandler("c", NODE, List.of(), Map.of(), metadata, leaders);
        TransactionCoordinator transactions = transactions();
        LeaderQueryHandler leaderQueries = leaderQueries();
        var status = new NodeStatusHandler(
                new NodeStatusHandler.Identity(NODE, "c", "9.9", 17),
                this,
                metadata,
                () -> true,
                () -> List.of(new StatusNotice(ErrorCode.STORAGE_FULL, "it is full", "free space", Severity.PROBLEM)),
                List::of,
                () -> Map.of(partitions.keySet().iterator().next(), "its log is short"),
                Optional::empty,
                List::of,
                () -> new NodeStatusHandler.Disk(1 << 20, 1 << 30),
                clock);
        var configCapacity = new ConfigCapacity();
        var topics = new TopicHandler(
                new NodeConfig.TopicDefaults(6, 3),
                metadata,
                describer,
                configCapacity,
                Authorizer.ALLOW_ALL,
                List::of,
                clock,
                /* hasBucket= */ false);
        var peers = new SecurityPeers(
                NODE,
                PeerPorts.DISCONNECTED,
                images,
                node -> true,
                node -> false,
                NodeSecurityStatus::getDefaultInstance,
                Runnable::run);
        var transactionHandler =
                new TransactionHandler(transactions, () -> groups.epoch(), metadata, Authorizer.ALLOW_ALL, clock);
        return new Handlers(
                produce(Duration.ZERO, Optional::empty),
                fetch(1 << 20),
                listOffsets,
                new ReplicaHandler(routing, Path.of("unused")),
                describer,
                topics,
                new ConfigHandler(
                        new Api(Authorizer.ALLOW_ALL, gate, NodeMeter.NONE),
                        metadata,
                        topics,
                        GROUP_SETTINGS,
                        configCapacity,
                        Audit.NONE),
                new CompactionHandler(metadata, id -> Optional.empty(), () -> {}, clock),
                new SkipHandler((id, request) -> CompletableFuture.completedFuture(ImmutableRangeSet.of())),
                membership(),
                new RecoveryHandler(
                        "test",
                        (lost, apply) ->
                                RequestException.invalid("nothing is lost").toFuture()),
                status,
                new QuorumHandler(
                        Optional::empty, Optional::empty, () -> 0, index -> List.of(), PeerPorts.DISCONNECTED),
                new GroupHandler(NODE, groups, transactions, metadata, leaderQueries, GROUP_SETTINGS, clock, () -> 0),
                queues(),
                transactionHandler,
                new MomentHandler(
                        NODE,
                        transactionHandler,
                        groups,
                        leaderQueries,
                        metadata,
                        PeerPorts.DISCONNECTED,
                        node -> true,
                        clock,
                        () -> 0),
                new SecurityHandler(
                        metadata,
                        peers,
                        /* hasKeys= */ false,
                        () -> images.latest().access().mode(),
                        mode -> Optional.empty(),
                        Authorizer.ALLOW_ALL,
                        new IneffectiveAcls(false, false, Optional::of),
                        Audit.NONE),
                new SecurityStatusHandler(
                        metadata,
                        peers,
                        new AclAuthorizer(
                                images::latest,
                                () -> images.latest().access().mode(),
                                Set.of(),
                                new AuditLog(NODE, clock, lines -> {}),
                                clock)));
    }

    /** @param awaitLeader how long batches wait for a leader */
    public ProduceHandler produce(Duration awaitLeader, Supplier<Optional<Refusal>> full) {
        return new ProduceHandler(
                routing,
                inFlight,
                partition -> full.get(),
                new BatchValidation(task -> codecs.execute(task), Runnable::run, Long.MAX_VALUE),
                new PendingAppends(routing, leaders, inFlight, partition -> {}, awaitLeader, this, Runnable::run),
                (transactionalId, producerId, producerEpoch, partition, bytes) -> new RequestException(
                                ErrorCode.INVALID_TRANSACTION_STATE, "no transaction is open", "")
                        .toFuture(),
                producerIds,
                new ClusterClock(() -> now, () -> 0),
                NodeMeter.NONE,
                () -> false);
    }

    public FetchHandler fetch(int maxBytes) {
        return fetch(maxBytes, Runnable::run);
    }

    public FetchHandler fetch(int maxBytes, Executor reads) {
        var selector = new ReadReplicaSelector(
                NODE,
                routing,
                suspected::contains,
                (nodeId, request) -> followers.call(nodeId, request),
                this,
                Runnable::run,
                () -> nanos);
        return new FetchHandler(
                routing, selector, readLeases, fetchMemory, maxBytes, this, reads, new Random(42), NodeMeter.NONE);
    }

    @Override
    public Optional<LocalPartition> find(PartitionId id) {
        return Optional.ofNullable(partitions.get(id));
    }

    QueueHandler queues() {
        return new QueueHandler(
                MemberReservations.of(
                        NODE,
                        routing,
                        node -> false,
                        PeerPorts.DISCONNECTED,
                        InstantSource.fixed(Instant.EPOCH),
                        Runnable::run),
                routing,
                GROUP_SETTINGS,
                new MemoryPool(FETCH_MEMORY),
                this,
                InstantSource.fixed(Instant.EPOCH),
                Runnable::run,
                NodeMeter.NONE);
    }

    @Override
    public Collection<LocalPartition> all() {
        return List.copyOf(partitions.values());
    }

    @Override
    public CompletableFuture<MetadataReply> propose(Command command) {
        proposed.add(command);
        return failure.<CompletableFuture<MetadataReply>>map(why -> CompletableFuture.failedFuture(why.get()))
                .orElseGet(() -> commits.thenApply(released -> apply(command)));
    }

    /** Delays all proposals until the returned future completes. If it fails, they fail too. */
    public CompletableFuture<Void> holdProposals() {
        commits = new CompletableFuture<>();
        return commits;
    }

    @Override
    public int leaderId() {
        return 2;
    }

    @Override
    public Alarm after(Duration delay, Runnable action) {
        due.add(action);
        return () -> due.remove(action);
    }

    /** Advances the clock by 50 ms, and runs all scheduled actions whatever their delay. */
    public void runTimers() {
        runTimersAfter(Duration.ofMillis(50));
    }

    void runTimersAfter(Duration time) {
        nanos += time.toNanos();
        List<Runnable> now = List.copyOf(due);
        due.clear();
        now.forEach(Runnable::run);
    }

    int pendingAlarms() {
        return due.size();
    }

    public static ByteBuffer batch(int valueBytes) {
        return batch(valueBytes, RecordBatch.NO_PRODUCER_ID);
    }

    static ByteBuffer batch(int valueBytes, long producerId) {
        RecordBatchBuilder builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 20);
        if (!builder.tryAppend(1_000, null, ByteBuffer.allocate(valueBytes), List.of())) {
            throw new IllegalArgumentException("too large");
        }
        return producerId == RecordBatch.NO_PRODUCER_ID
                ? builder.build(producerId, RecordBatch.NO_PRODUCER_EPOCH, -1)
                : builder.build(producerId, (short) 0, 0);
    }

    /** The failure with which the future has completed. */
    public static RequestException failure(CompletableFuture<?> result) {
        assertThat(result).isCompletedExceptionally();
        return result.handle((value, failure) -> RequestException.unwrap(failure))
                .join();
    }

    static Refusal refusal(CompletableFuture<?> result) {
        return failure(result).refusal();
    }
}
