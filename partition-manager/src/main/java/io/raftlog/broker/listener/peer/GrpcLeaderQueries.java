package io.raftlog.broker.listener.peer;

import io.raftlog.broker.api.FetchHandler;
import io.raftlog.broker.api.FetchReply;
import io.raftlog.broker.api.FetchRequest.Target;
import io.raftlog.broker.api.ListOffsetsHandler;
import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.broker.runtime.LeaderRedirect;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.model.PeerRoutes;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.ListOffsetsPartition;
import io.raftlog.protocol.v1.ListOffsetsRequest;
import io.raftlog.protocol.v1.ListedOffset;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Queries the leaders of partitions: directly if this node leads, otherwise over gRPC. Finds the leader by following
 * the redirects in refusals.
 *
 * <p>Thread-safe.
 */
public final class GrpcLeaderQueries implements LeaderQueries, AutoCloseable {
    private static final Duration ONE_CALL = Duration.ofSeconds(2);
    private static final Duration BETWEEN_ROUNDS = Duration.ofMillis(100);
    private static final int ROUNDS = 10;

    private final int self;
    private final Supplier<MetadataImage> metadata;
    private final PeerRoutes routes;
    private final ListOffsetsHandler listOffsets;
    private final FetchHandler fetch;
    private final RequestTimer timer;
    private final Map<NodeAddress, NodeChannel> channels = new HashMap<>();
    private boolean closed;

    public GrpcLeaderQueries(
            int self,
            Supplier<MetadataImage> metadata,
            PeerRoutes routes,
            ListOffsetsHandler listOffsets,
            FetchHandler fetch,
            RequestTimer timer) {
        this.self = self;
        this.metadata = metadata;
        this.routes = routes;
        this.listOffsets = listOffsets;
        this.fetch = fetch;
        this.timer = timer;
    }

    @Override
    public CompletableFuture<TimedOffset> offset(PartitionId partition, OffsetPosition position) {
        return new Search<TimedOffset>(
                        partition,
                        node -> node == self
                                ? listOffsets.handle(partition, position)
                                : listOffsets(node, partition, position))
                .begin();
    }

    @Override
    public CompletableFuture<Long> timestampAt(PartitionId partition, long offset) {
        return new Search<Long>(
                        partition, node -> node == self ? fetchHere(partition, offset) : fetch(node, partition, offset))
                .begin();
    }

    private CompletableFuture<TimedOffset> listOffsets(int node, PartitionId partition, OffsetPosition position) {
        ListOffsetsPartition.Builder asked =
                ListOffsetsPartition.newBuilder().setPartition(Protos.partitionId(partition));
        if (position instanceof OffsetPosition.Earliest) {
            asked.setEarliest(true);
        } else if (position instanceof OffsetPosition.LastStable) {
            asked.setLatest(true);
        } else if (position instanceof OffsetPosition.AtTime at) {
            asked.setTimestamp(at.timestampMs());
        } else {
            throw new AssertionError(position);
        }
        return stub(node).thenCompose(stub -> {
            var call = new UnaryCall<io.raftlog.protocol.v1.ListOffsetsResponse>();
            stub.listOffsets(
                    ListOffsetsRequest.newBuilder().addPartitions(asked).build(), call);
            return call.answer().thenApply(response -> {
                ListedOffset listed = response.getPartitions(0);
                if (listed.hasError()) {
                    throw Protos.exception(listed.getError());
                }
                return new TimedOffset(listed.getOffset(), listed.getTimestamp());
            });
        });
    }

    private CompletableFuture<Long> fetch(int node, PartitionId partition, long offset) {
        return stub(node).thenCompose(stub -> {
            var call = new UnaryCall<io.raftlog.protocol.v1.FetchResponse>();
            stub.fetch(
                    io.raftlog.protocol.v1.FetchRequest.newBuilder()
                            .setMaxBytes(1)
                            .addPartitions(FetchPartition.newBuilder()
                                    .setPartition(Protos.partitionId(partition))
                                    .setOffset(offset)
                                    .setMaxBytes(1))
                            .build(),
                    call);
            return call.answer().thenApply(response -> {
                FetchedPartition fetched = response.getPartitions(0);
                if (fetched.hasError()) {
                    throw Protos.exception(fetched.getError());
                }
                return timestampAt(fetched.getBatches().asReadOnlyByteBuffer(), offset);
            });
        });
    }

    private CompletableFuture<Long> fetchHere(PartitionId partition, long offset) {
        return fetch.read(new io.raftlog.broker.api.FetchRequest(
                        Duration.ZERO, 0, 1, List.of(new Target(partition, offset, 1))))
                .thenApply(reply -> {
                    try (FetchReply<ByteBuffer> closing = reply) {
                        FetchReply.Fetched<ByteBuffer> fetched =
                                closing.partitions().get(0);
                        if (fetched.failure().isPresent()) {
                            throw fetched.failure().get();
                        }
                        return timestampAt(fetched.batches(), offset);
                    }
                });
    }

    private static long timestampAt(ByteBuffer batches, long offset) {
        for (RecordBatch batch : RecordBatches.in(batches)) {
            for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
                if (record.offset() >= offset) {
                    return record.timestamp();
                }
            }
            if (batch.count() == 0 && batch.nextOffset() > offset && batch.maxTimestamp() >= 0) {
                // The end of a transaction. What compaction has emptied has no timestamp.
                return batch.maxTimestamp();
            }
        }
        return -1;
    }

    private CompletableFuture<BrokerGrpc.BrokerStub> stub(int node) {
        Optional<NodeAddress> address =
                metadata.get().node(node).map(RegisteredNode::clientAddress).map(routes::to);
        if (address.isEmpty()) {
            return CompletableFuture.failedFuture(new IllegalStateException("node " + node + " is not known"));
        }
        NodeChannel channel;
        synchronized (this) {
            if (closed) {
                return CompletableFuture.failedFuture(new IllegalStateException("this node is stopping"));
            }
            channel = channels.computeIfAbsent(address.get(), NodeChannel::new);
        }
        return CompletableFuture.completedFuture(
                BrokerGrpc.newStub(channel.connecting()).withDeadlineAfter(ONE_CALL.toMillis(), TimeUnit.MILLISECONDS));
    }

    @Override
    public synchronized void close() {
        closed = true;
        channels.values().forEach(NodeChannel::close);
        channels.clear();
    }

    /** One query until the leader has answered it. */
    private final class Search<T> {
        private final PartitionId partition;
        private final IntFunction<CompletableFuture<T>> ask;
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private final List<Integer> others = new ArrayList<>();
        private int round;

        Search(PartitionId partition, IntFunction<CompletableFuture<T>> ask) {
            this.partition = partition;
            this.ask = ask;
        }

        CompletableFuture<T> begin() {
            others.addAll(replicas());
            ask(self, true);
            return result;
        }

        private List<Integer> replicas() {
            return metadata
                    .get()
                    .topic(partition.topicId())
                    .filter(topic -> partition.partition() < topic.partitions().size())
                    .map(topic -> topic.partitions().get(partition.partition()).replicas())
                    .orElse(List.of())
                    .stream()
                    .filter(node -> node != self)
                    .toList();
        }

        private void ask(int node, boolean followHint) {
            CompletableFuture.completedFuture(node).thenCompose(ask::apply).whenComplete((value, thrown) -> {
                if (thrown == null) {
                    result.complete(value);
                    return;
                }
                RequestException failure = RequestException.find(thrown)
                        .orElseGet(() -> new RequestException(
                                ErrorCode.READ_UNAVAILABLE,
                                "node " + node + " did not answer for partition " + partition + ": " + thrown,
                                "see which nodes run: raftlog cluster health"));
                Optional<Integer> leader = failure.leader().map(LeaderRedirect::nodeId);
                if (!failure.code().retriable()) {
                    result.completeExceptionally(failure);
                } else if (followHint && leader.isPresent() && leader.get() != node) {
                    ask(leader.get(), false);
                } else {
                    next(failure);
                }
            });
        }

        private void next(RequestException last) {
            if (!others.isEmpty()) {
                ask(others.remove(0), true);
            } else if (++round < ROUNDS) {
                timer.after(BETWEEN_ROUNDS, this::again);
            } else {
                result.completeExceptionally(last);
            }
        }

        private void again() {
            others.addAll(replicas());
            ask(self, true);
        }
    }
}
