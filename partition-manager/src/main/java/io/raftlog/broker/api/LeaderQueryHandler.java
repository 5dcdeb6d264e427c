package io.raftlog.broker.api;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.broker.group.QueueCalls;
import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.broker.runtime.LeaderRedirect;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.common.Futures;
import io.raftlog.log.StoredBatches;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.Isolation;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import io.raftlog.peer.v1.LeaderQuery;
import io.raftlog.peer.v1.LeaderQueryResponse;
import io.raftlog.peer.v1.QueueCall;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.QueueStatus;
import io.raftlog.protocol.v1.TakeMomentResponse;
import io.raftlog.raft.PeerPort;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.RecordScanner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queries the leaders of partitions, and serves such queries for other nodes on the Raft port. It finds a leader by
 * following the redirects in errors.
 *
 * <p>Thread-safe.
 */
public final class LeaderQueryHandler implements LeaderQueries, QueueCalls {
    private static final PeerPort.Method<LeaderQuery, LeaderQueryResponse> METHOD =
            new PeerPort.Method<>("leader-queries", LeaderQuery.parser(), LeaderQueryResponse.parser());

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(100);
    private static final int MAX_ROUNDS = 10;

    /**
     * The number of queues for other nodes' queries. Each queue submits one task at a time to the executor. With a
     * single queue, the many queries of a large offset commit would time out.
     */
    private static final int QUEUES = 16;

    private final int self;
    private final Supplier<MetadataImage> metadata;
    private final PeerPort port;
    private final ListOffsetsHandler listOffsets;
    private final FetchHandler fetch;
    private final QueueHandler queues;
    private final RequestTimer timer;
    private final Executor executor;

    /** @param executor handles the queries and the responses that arrive from other nodes */
    public LeaderQueryHandler(
            int self,
            Supplier<MetadataImage> metadata,
            PeerPort port,
            ListOffsetsHandler listOffsets,
            FetchHandler fetch,
            QueueHandler queues,
            RequestTimer timer,
            Executor executor) {
        this.self = self;
        this.metadata = metadata;
        this.port = port;
        this.listOffsets = listOffsets;
        this.fetch = fetch;
        this.queues = queues;
        this.timer = timer;
        this.executor = executor;
    }

    /**
     * Serves the queries of other nodes while this node accepts requests. Even a flood of queries puts at most
     * {@link #QUEUES} tasks into the executor's queue.
     */
    public PeerPort.Registration serve(ServingGate gate) {
        var turns = new KeyedExecutor(executor);
        return port.serveCalls(
                METHOD,
                query -> turns.supply(
                                Math.floorMod(query.getPartition().hashCode(), QUEUES),
                                () -> gate.refusal()
                                        .map(refusal -> new RequestException(refusal).<LeaderQueryResponse>toFuture())
                                        .orElseGet(() -> queryLocally(query)))
                        .thenCompose(started -> started)
                        .handle(LeaderQueryHandler::toResponse));
    }

    private static LeaderQueryResponse toResponse(@Nullable LeaderQueryResponse found, @Nullable Throwable failure) {
        if (found != null) {
            return found;
        }
        RequestException error = RequestException.find(Objects.requireNonNull(failure))
                .orElseThrow(() -> new CompletionException(failure));
        return LeaderQueryResponse.newBuilder().setError(Protos.error(error)).build();
    }

    @Override
    public CompletableFuture<TimedOffset> offset(PartitionId partition, OffsetPosition position) {
        LeaderQuery.Builder query = LeaderQuery.newBuilder();
        switch (position) {
            case OffsetPosition.Earliest _ -> query.setEarliest(true);
            case OffsetPosition.LastStable _ -> query.setLastStable(true);
            case OffsetPosition.AtTime at -> query.setAtTimeMs(at.timestampMs());
            default -> throw new AssertionError(position);
        }
        return new Search(partition, query).start().thenApply(LeaderQueryHandler::decode);
    }

    @Override
    public CompletableFuture<TimedOffset> recordAt(PartitionId partition, long offset) {
        return new Search(partition, LeaderQuery.newBuilder().setAtOffset(offset))
                .start()
                .thenApply(LeaderQueryHandler::decode);
    }

    @Override
    public CompletableFuture<QueueStatus> call(PartitionId partition, QueueCall call) {
        return new Search(partition, LeaderQuery.newBuilder().setQueue(call))
                .start()
                .thenApply(LeaderQueryResponse::getQueue);
    }

    /** Finds the high watermark, and the transactions that are open below it. */
    CompletableFuture<TakeMomentResponse.PartitionEnd> end(PartitionId partition) {
        return new Search(partition, LeaderQuery.newBuilder().setEnd(true))
                .start()
                .thenApply(found -> TakeMomentResponse.PartitionEnd.newBuilder()
                        .setPartition(Protos.partitionId(partition))
                        .setOffset(found.getOffset())
                        .putAllOpenTransactions(found.getOpenTransactionsMap())
                        .build());
    }

    private static TimedOffset decode(LeaderQueryResponse response) {
        return new TimedOffset(response.getOffset(), response.getTimestamp());
    }

    private static CompletableFuture<LeaderQueryResponse> encode(CompletableFuture<TimedOffset> result) {
        return result.thenApply(found -> LeaderQueryResponse.newBuilder()
                .setOffset(found.offset())
                .setTimestamp(found.timestamp())
                .build());
    }

    private CompletableFuture<LeaderQueryResponse> query(int node, LeaderQuery query) {
        if (node == self) {
            return queryLocally(query);
        }
        return port.call(node, METHOD, query, CALL_TIMEOUT)
                // Continue on the executor instead of the network thread, because the next attempt may read files.
                .handleAsync(
                        (response, failure) -> {
                            if (failure != null) {
                                throw new CompletionException(Futures.cause(failure));
                            } else if (response.hasError()) {
                                throw Protos.exception(response.getError());
                            }
                            return response;
                        },
                        executor);
    }

    private CompletableFuture<LeaderQueryResponse> queryLocally(LeaderQuery query) {
        PartitionId partition = Protos.partitionId(query.getPartition());
        return switch (query.getQueryCase()) {
            case EARLIEST -> encode(listOffsets.handle(partition, new OffsetPosition.Earliest()));
            case LAST_STABLE -> encode(listOffsets.handle(partition, new OffsetPosition.LastStable()));
            case AT_TIME_MS -> encode(listOffsets.handle(partition, new OffsetPosition.AtTime(query.getAtTimeMs())));
            case AT_OFFSET -> encode(readRecord(partition, query.getAtOffset()));
            case QUEUE ->
                queues.serve(partition, query.getQueue())
                        .thenApply(status -> LeaderQueryResponse.newBuilder()
                                .setQueue(status)
                                .build());
            case END ->
                listOffsets
                        .handle(partition, new OffsetPosition.Latest())
                        .thenApply(end -> LeaderQueryResponse.newBuilder()
                                .setOffset(end.offset())
                                .putAllOpenTransactions(listOffsets.openTransactions(partition))
                                .build());
            case QUERY_NOT_SET -> throw RequestException.invalid("this node does not know this kind of query");
        };
    }

    private CompletableFuture<TimedOffset> readRecord(PartitionId partition, long offset) {
        // The lag of a group must not depend on the bucket, nor cause a download.
        OptionalLong estimate = listOffsets.remoteTimestampNear(partition, offset);
        if (estimate.isPresent()) {
            return CompletableFuture.completedFuture(new TimedOffset(offset, estimate.getAsLong()));
        }
        var target = new FetchRequest.Target(partition, offset, 1);
        return fetch.find(
                        new FetchRequest(Duration.ZERO, 0, 1, List.of(target), Isolation.READ_COMMITTED),
                        /* skipsGaps= */ false)
                .thenCompose(reply -> listOffsets
                        .scan(partition, () -> recordAt(reply.partitions().get(0), offset))
                        .whenComplete((found, failure) -> reply.close()));
    }

    private static TimedOffset recordAt(FetchReply.Fetched<StoredBatches> fetched, long offset) {
        if (fetched.failure().isPresent()) {
            throw fetched.failure().get();
        }
        long next = offset;
        for (RecordBatch batch : RecordBatches.in(FetchHandler.read(fetched).batches())) {
            try (RecordScanner record = RecordScanner.withoutKeys(batch)) {
                while (record.next()) {
                    if (record.offset() >= offset) {
                        return new TimedOffset(record.offset(), record.timestamp());
                    }
                }
            }
            next = Math.max(next, batch.nextOffset());
            if (batch.count() == 0 && next > offset && batch.maxTimestamp() >= 0) {
                // This empty batch replaces a transaction marker or an aborted batch, and has the original's timestamp.
                // Empty batches left by compaction have no timestamp and are skipped.
                return new TimedOffset(next, batch.maxTimestamp());
            }
        }
        return new TimedOffset(next, -1);
    }

    /** One query, which is retried on the replicas until the leader responds. */
    private final class Search {
        private final PartitionId partition;
        private final LeaderQuery query;
        private final CompletableFuture<LeaderQueryResponse> result = new CompletableFuture<>();
        private final List<Integer> candidates = new ArrayList<>();
        private int round;

        Search(PartitionId partition, LeaderQuery.Builder query) {
            this.partition = partition;
            this.query = query.setPartition(Protos.partitionId(partition)).build();
        }

        CompletableFuture<LeaderQueryResponse> start() {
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
            CompletableFuture.completedFuture(node)
                    .thenCompose(to -> query(to, query))
                    .whenComplete((value, thrown) -> {
                        if (thrown == null) {
                            result.complete(value);
                            return;
                        }
                        RequestException failure = RequestException.find(thrown)
                                .orElseGet(() -> new RequestException(
                                        ErrorCode.READ_UNAVAILABLE,
                                        "node " + node + " did not respond for partition " + partition + ": " + thrown,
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
                send(candidates.removeFirst(), true);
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
