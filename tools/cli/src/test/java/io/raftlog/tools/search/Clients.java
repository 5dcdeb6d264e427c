package io.raftlog.tools.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.AbortTransactionRequest;
import io.raftlog.protocol.v1.BeginTransactionRequest;
import io.raftlog.protocol.v1.BeginTransactionResponse;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CommitOffsetsRequest;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.OffsetToCommit;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.protocol.v1.Transaction;
import io.raftlog.protocol.v1.TransactionsGrpc;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Writes and reads through the gRPC ports, and tells the ledger what it has seen. It never repeats a write, so that each record has
 * at most one offset.
 *
 * <p>Confined to one thread.
 */
final class Clients {
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(4);
    private static final int TRANSACTION_TIMEOUT_MS = 8_000;
    private static final int SMALL_VALUE_BYTES = 20;

    private final Machines machines;
    private final List<PartitionId> partitions;
    private final Ledger ledger;
    private final Random random;
    private final Set<Integer> avoided = new HashSet<>();
    private final Map<Integer, Integer> lastLeaders = new HashMap<>();

    Clients(Machines machines, List<PartitionId> partitions, Ledger ledger, Random random) {
        this.machines = machines;
        this.partitions = partitions;
        this.ledger = ledger;
        this.random = random;
    }

    /** The nodes that a recovery has given up. The caller updates the set. What they acknowledge is abandoned. */
    Set<Integer> avoided() {
        return avoided;
    }

    /** Stops avoiding those of these nodes that the others follow as a partition's leader. The recovery that named them did not happen. */
    void trustLeadersAmong(Set<Integer> nodeIds) {
        for (PartitionId id : nodeIds.isEmpty() ? List.<PartitionId>of() : partitions) {
            var request = GetNodeStatusRequest.newBuilder()
                    .setTopicId(id.getTopicId())
                    .build();
            nodes().values().stream()
                    .flatMap(node -> node.call(ClusterGrpc.getGetNodeStatusMethod(), request).stream())
                    .flatMap(status -> status.getReplicasList().stream())
                    .map(ReplicaStatus::getLeaderId)
                    .filter(nodeIds::contains)
                    .forEach(avoided::remove);
        }
    }

    UUID directoryOf(int partition) {
        return new io.raftlog.model.PartitionId(
                        ByteStrings.uuid(partitions.get(partition).getTopicId()), 0)
                .asUuid();
    }

    NavigableMap<Integer, NodeProcess> nodes() {
        NavigableMap<Integer, NodeProcess> nodes = machines.running();
        nodes.keySet().removeAll(avoided);
        return nodes;
    }

    /** Returns the status of each node that responds, and checks its elections. */
    NavigableMap<Integer, GetNodeStatusResponse> statuses() {
        NavigableMap<Integer, GetNodeStatusResponse> statuses = new TreeMap<>();
        nodes().forEach((nodeId, node) -> node.call(
                        ClusterGrpc.getGetNodeStatusMethod(), GetNodeStatusRequest.getDefaultInstance())
                .ifPresent(status -> statuses.put(nodeId, status)));
        statuses.forEach((nodeId, status) -> status.getElectionsList()
                .forEach(won -> ledger.elected(
                        won.hasPartition() ? History.topicOf(partitions.indexOf(won.getPartition())) : "the metadata",
                        won.getTerm(),
                        nodeId)));
        return statuses;
    }

    /** Asks the last known leader first, to save CPU time. */
    Optional<Integer> leader(int partition) {
        PartitionId id = partitions.get(partition);
        NavigableMap<Integer, NodeProcess> nodes = nodes();
        Optional<Integer> leader = nodes.keySet().stream()
                .sorted(Comparator.comparing(nodeId -> !nodeId.equals(lastLeaders.get(partition))))
                .filter(nodeId -> Objects.requireNonNull(nodes.get(nodeId))
                        .replica(id)
                        .filter(ReplicaStatus::getWritable)
                        .isPresent())
                .findFirst();
        leader.ifPresent(nodeId -> lastLeaders.put(partition, nodeId));
        return leader;
    }

    /** Waits a while for a leader. Returns whether there is one. */
    boolean awaitLeader(int partition) throws IOException {
        return machines.await(LEADER_TIMEOUT, () -> leader(partition).isPresent());
    }

    /** Sends a batch to the leader. The result waits for the response, and returns whether the batch is acknowledged. */
    BooleanSupplier send(int partition, int valueBytes) {
        NodeProcess leader = leader(partition).map(nodes()::get).orElse(null);
        if (leader == null) {
            return () -> false;
        }
        List<Ledger.Entry> entries = entries(partition, 1 + random.nextInt(3), valueBytes);
        var response = produce(leader, entries, Transaction.getDefaultInstance());
        return () -> {
            boolean acknowledged = assignOffsets(entries, response.join());
            if (acknowledged) {
                entries.forEach(entry -> entry.state = Ledger.State.COMMITTED);
            }
            return acknowledged;
        };
    }

    BooleanSupplier send(int partition) {
        return send(partition, SMALL_VALUE_BYTES);
    }

    private List<Ledger.Entry> entries(int partition, int count, int valueBytes) {
        List<Ledger.Entry> entries = Stream.generate(() -> ledger.add(partition, valueBytes))
                .limit(count)
                .toList();
        entries.forEach(entry -> entry.batch = entries.get(0).id);
        return entries;
    }

    private CompletableFuture<Optional<ProduceResponse>> produce(
            NodeProcess leader, List<Ledger.Entry> entries, Transaction transaction) {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, Fetched.MAX_BYTES);
        for (Ledger.Entry entry : entries) {
            builder.tryAppend(
                    System.currentTimeMillis(), UTF_8.encode("key-" + entry.key), entry.value.duplicate(), List.of());
        }
        ByteBuffer batch = transaction.getTransactionalId().isEmpty()
                ? builder.build(RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, RecordBatch.NO_SEQUENCE)
                : builder.build(transaction.getProducerId(), (short) transaction.getProducerEpoch(), 0, true);
        return leader.send(
                BrokerGrpc.getProduceMethod(),
                ProduceRequest.newBuilder()
                        .setPartition(partitions.get(entries.get(0).partition))
                        .addBatches(ByteString.copyFrom(batch))
                        .setTransactionalId(transaction.getTransactionalId())
                        .build());
    }

    private static boolean assignOffsets(List<Ledger.Entry> entries, Optional<ProduceResponse> response) {
        if (response.isEmpty() || response.get().hasError()) {
            return false;
        }
        for (int i = 0; i < entries.size(); i++) {
            entries.get(i).offset = response.get().getBaseOffset() + i;
        }
        return true;
    }

    /** Returns whether the transaction has ended as requested. */
    boolean transact(int partition, boolean commit) {
        NodeProcess leader = leader(partition).map(nodes()::get).orElse(null);
        if (leader == null) {
            return false;
        }
        Transaction transaction = leader.call(
                        TransactionsGrpc.getBeginTransactionMethod(),
                        BeginTransactionRequest.newBuilder()
                                .setGroupId("search")
                                .setMemberId(ByteStrings.of(UUID.randomUUID()))
                                .addPartitions(partitions.get(partition))
                                .setTimeoutMs(TRANSACTION_TIMEOUT_MS)
                                .build())
                .filter(response -> !response.hasError())
                .map(BeginTransactionResponse::getTransaction)
                .orElse(null);
        if (transaction == null) {
            return false;
        }
        List<Ledger.Entry> entries = entries(partition, Ledger.KEYS, SMALL_VALUE_BYTES);
        for (Ledger.Entry entry : entries) {
            entry.state = Ledger.State.UNCOMMITTED;
            entry.transaction = transaction.getProducerId();
        }
        if (!assignOffsets(entries, produce(leader, entries, transaction).join())) {
            return false;
        }
        if (!commit) {
            return leader.call(
                            TransactionsGrpc.getAbortTransactionMethod(),
                            AbortTransactionRequest.newBuilder()
                                    .setTransaction(transaction)
                                    .build())
                    .filter(response -> !response.hasError())
                    .isPresent();
        }
        var request = CommitOffsetsRequest.newBuilder()
                .setGroupId("search")
                .setTransaction(transaction)
                .addOffsets(OffsetToCommit.newBuilder()
                        .setPartition(partitions.get(partition))
                        .setLeaderEpoch(-1))
                .build();
        // Only the group coordinator accepts the request.
        boolean committed = nodes().values().stream()
                .anyMatch(node -> node.call(GroupsGrpc.getCommitOffsetsMethod(), request)
                        .filter(response -> !response.hasError())
                        .isPresent());
        entries.forEach(entry -> entry.state = committed ? Ledger.State.COMMITTED : Ledger.State.UNKNOWN);
        return committed;
    }

    void readAll() {
        for (int nodeId : nodes().keySet()) {
            for (int partition = 0; partition < partitions.size(); partition++) {
                read(nodeId, partition);
            }
        }
    }

    /** Reads a node's replica from its start, until its end or an error. Returns the values by offset. */
    Map<Long, ByteBuffer> read(int nodeId, int partition) {
        NodeProcess node = nodes().get(nodeId);
        if (node == null) {
            return Map.of();
        }
        Fetched fetched = Fetched.from(node, nodeId, partitions.get(partition));
        ledger.read(nodeId, partition, fetched);
        return fetched.values();
    }

    /** Like {@link #read}, from the leader. */
    Map<Long, ByteBuffer> readFromLeader(int partition) {
        return leader(partition).map(nodeId -> read(nodeId, partition)).orElse(Map.of());
    }

    /** The records that the leader serves now. */
    List<Ledger.Entry> readable(int partition) {
        return ledger.among(partition, readFromLeader(partition));
    }
}
