package io.raftlog.broker.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.liveness.ClusterClock;
import io.raftlog.broker.cluster.liveness.PartitionLeaders;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.format.Format;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataCodec;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.MetadataStateMachine;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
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
 * Node 1 of a cluster of three without network, disk or clock: handlers with a real metadata state machine and
 * partitions in memory. Everything runs on the calling thread; time only passes when told to.
 */
public final class MemoryNode implements LocalPartitions, MetadataGroup, RequestTimer {
    public static final int NODE = 1;
    static final long IN_FLIGHT = 1 << 20;
    static final long FETCH_MEMORY = 4 << 20;

    /** Nodes that this one suspects. */
    final Set<Integer> suspected = new HashSet<>();

    public final Map<PartitionId, MemoryPartition> partitions = new LinkedHashMap<>();
    final LatestMetadata images = new LatestMetadata();
    final List<Command> proposed = new ArrayList<>();
    public final ServingGate gate = new ServingGate();
    public final ByteBudget inFlight = new ByteBudget(IN_FLIGHT);
    Executor codecs = Runnable::run;
    public final ByteBudget fetchMemory = new ByteBudget(FETCH_MEMORY);
    public final MetadataAccess metadata = new MetadataAccess(this, images, Duration.ofSeconds(5), this, Runnable::run);
    public final Routing routing = new Routing(NODE, this, metadata, suspected::contains);
    public final TopicDescriber describer = new TopicDescriber(this, new PartitionLeaders(), Map.of());
    private final MetadataStateMachine machine = new MetadataStateMachine(images);
    private final List<Runnable> due = new ArrayList<>();
    private long index;

    /** If set, every proposal fails with this. */
    Optional<Supplier<Throwable>> failure = Optional.empty();

    public volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");

    public MemoryNode() {
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            apply(Commands.registerNode(
                    new RegisteredNode(
                            nodeId,
                            new UUID(0, nodeId),
                            new NodeAddress("127.0.0.1", 9400 + nodeId),
                            new NodeAddress("127.0.0.1", 9500 + nodeId),
                            0,
                            ""),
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
        return MetadataCodec.decodeReply(
                machine.apply(new EntryPosition(1, ++index), MetadataCodec.encodeCommand(command, 1)));
    }

    /** @param awaitLeader how long batches wait for a leader */
    public ProduceHandler produce(Duration awaitLeader, Supplier<Optional<Refusal>> full) {
        return new ProduceHandler(
                routing,
                inFlight,
                gate,
                full,
                new BatchValidation(task -> codecs.execute(task), Long.MAX_VALUE),
                new PendingAppends(routing, inFlight, awaitLeader, this, Runnable::run),
                (producerId, producerEpoch, partition) -> CompletableFuture.completedFuture(
                        Answer.refused(ErrorCode.INVALID_TRANSACTION_STATE, "no transaction is open", "")),
                new ClusterClock(() -> now, () -> 0),
                NodeMeter.NONE);
    }

    public FetchHandler fetch(int maxBytes) {
        return new FetchHandler(
                routing, fetchMemory, maxBytes, gate, this, Runnable::run, new Random(42), NodeMeter.NONE);
    }

    @Override
    public Optional<LocalPartition> find(PartitionId id) {
        return Optional.ofNullable(partitions.get(id));
    }

    @Override
    public Collection<LocalPartition> all() {
        return List.copyOf(partitions.values());
    }

    @Override
    public CompletableFuture<MetadataReply> propose(Command command) {
        proposed.add(command);
        return failure.<CompletableFuture<MetadataReply>>map(why -> CompletableFuture.failedFuture(why.get()))
                .orElseGet(() -> CompletableFuture.completedFuture(apply(command)));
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

    /** Runs all scheduled actions now. */
    public void timePasses() {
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

    static <T> T given(CompletableFuture<Answer<T>> answer) {
        if (answer.join() instanceof Answer.Given<T> given) {
            return given.value();
        }
        throw new AssertionError(answer.join());
    }

    static <T> Answer.Refused<T> refused(CompletableFuture<Answer<T>> answer) {
        if (answer.join() instanceof Answer.Refused<T> refused) {
            return refused;
        }
        throw new AssertionError(answer.join());
    }

    static <T> Refusal refusal(CompletableFuture<Answer<T>> answer) {
        return refused(answer).refusal();
    }
}
