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
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(100);
    private static final int MAX_ROUNDS = 10;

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
                .start();
    }

    @Override
    public CompletableFuture<Long> timestampAt(PartitionId partition, long offset) {
        return new Search<Long>(
                        partition,
                        node -> node == self ? fetchLocally(partition, offset) : fetch(node, partition, offset))
                .start();
    }

    private CompletableFuture<TimedOffset> listOffsets(int node, PartitionId partition, OffsetPosition position) {
        ListOffsetsPartition.Builder request =
                ListOffsetsPartition.newBuilder().setPartition(Protos.partitionId(partition));
        if (position instanceof OffsetPosition.Earliest) {
            request.setEarliest(true);
        } else if (position instanceof OffsetPosition.LastStable) {
            request.setLatest(true);
        } else if (position instanceof OffsetPosition.AtTime at) {
            request.setTimestamp(at.timestampMs());
        } else {
            throw new AssertionError(position);
        }
        return stub(node).thenCompose(stub -> {
            var call = new UnaryCall<io.raftlog.protocol.v1.ListOffsetsResponse>();
            stub.listOffsets(
                    ListOffsetsRequest.newBuilder().addPartitions(request).build(), call);
            return call.result().thenApply(response -> {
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
            return call.result().thenApply(response -> {
                FetchedPartition fetched = response.getPartitions(0);
                if (fetched.hasError()) {
                    throw Protos.exception(fetched.getError());
                }
                return timestampAt(fetched.getBatches().asReadOnlyByteBuffer(), offset);
            });
        });
    }

    private CompletableFuture<Long> fetchLocally(PartitionId partition, long offset) {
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
                // An empty batch with a timestamp stands for a transaction marker. Compacted batches have none.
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
        return CompletableFuture.completedFuture(BrokerGrpc.newStub(channel.connecting())
                .withDeadlineAfter(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
    }

    @Override
    public synchronized void close() {
        closed = true;
        channels.values().forEach(NodeChannel::close);
        channels.clear();
    }

    /** One query, which is retried on the replicas until the leader responds. */
    private final class Search<T> {
        private final PartitionId partition;
        private final IntFunction<CompletableFuture<T>> query;
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private final List<Integer> candidates = new ArrayList<>();
        private int round;

        Search(PartitionId partition, IntFunction<CompletableFuture<T>> query) {
            this.partition = partition;
            this.query = query;
        }

        CompletableFuture<T> start() {
            startRound();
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

        private void send(int node, boolean followHint) {
            CompletableFuture.completedFuture(node).thenCompose(query::apply).whenComplete((value, thrown) -> {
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
                    send(leader.get(), false);
                } else {
                    next(failure);
                }
            });
        }

        private void next(RequestException last) {
            if (!candidates.isEmpty()) {
                send(candidates.remove(0), true);
            } else if (++round < MAX_ROUNDS) {
                timer.after(RETRY_BACKOFF, this::startRound);
            } else {
                result.completeExceptionally(last);
            }
        }

        private void startRound() {
            candidates.addAll(replicas());
            send(self, true);
        }
    }
}
