package io.raftlog.client.internal.admin;

import io.raftlog.client.admin.DeadRecords;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.v1.ListDeadRecordsRequest;
import io.raftlog.protocol.v1.QueuesGrpc;
import io.raftlog.protocol.v1.RetryDeadRecordsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongFunction;

/** Lists and retries the dead records of a queue, page by page. */
record DeadRecordCalls(ClusterRouter router, String queue) {
    CompletableFuture<List<DeadRecords>> list(TopicPartition partition, long firstOffset, int maxRanges) {
        List<DeadRecords> found = new ArrayList<>();
        return router.metadata()
                .topicOf(partition)
                .thenCompose(topic -> eachPage(firstOffset, from -> {
                    var id = new PartitionId(topic.id(), partition.partition());
                    var request = ListDeadRecordsRequest.newBuilder()
                            .setQueue(queue)
                            .setPartition(ClientWire.encode(id))
                            .setFirstOffset(from);
                    return router.callLeader(
                                    id, QueuesGrpc.getListDeadRecordsMethod(), request.build(), Function.identity())
                            .thenApply(response -> {
                                response.getRangesList().stream()
                                        .limit(maxRanges - found.size())
                                        .forEach(range -> found.add(new DeadRecords(
                                                partition,
                                                id.topicId(),
                                                range.getFirstOffset(),
                                                range.getEndOffset(),
                                                range.getDeliveries(),
                                                range.getRejected())));
                                return found.size() < maxRanges ? response.getNextOffset() : 0;
                            });
                }))
                .thenApply(done -> List.copyOf(found));
    }

    CompletableFuture<Long> retry(DeadRecords records) {
        var id = new PartitionId(records.topicId(), records.partition().partition());
        var retried = new AtomicLong();
        return eachPage(records.firstOffset(), from -> {
                    var request = RetryDeadRecordsRequest.newBuilder()
                            .setQueue(queue)
                            .setPartition(ClientWire.encode(id))
                            .setFirstOffset(from)
                            .setEndOffset(records.endOffset());
                    return router.callLeader(
                                    id, QueuesGrpc.getRetryDeadRecordsMethod(), request.build(), Function.identity())
                            .thenApply(response -> {
                                retried.addAndGet(response.getRecords());
                                return response.getNextOffset();
                            });
                })
                .thenApply(done -> retried.get());
    }

    /**
     * Calls for one page after the other. Nested futures would overflow the stack when the last of thousands completes.
     *
     * @param page completes with the offset of the next page, or with 0
     */
    private static CompletableFuture<Void> eachPage(long firstOffset, LongFunction<CompletableFuture<Long>> page) {
        var done = new CompletableFuture<Void>();
        continueAt(firstOffset, page, done);
        return done;
    }

    private static void continueAt(
            long offset, LongFunction<CompletableFuture<Long>> page, CompletableFuture<Void> done) {
        CompletableFuture.completedFuture(offset).thenCompose(page::apply).whenComplete((next, failure) -> {
            if (failure != null) {
                done.completeExceptionally(failure);
            } else if (next == 0) {
                done.complete(null);
            } else {
                continueAt(next, page, done);
            }
        });
    }
}
