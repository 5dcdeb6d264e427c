package io.raftlog.broker.api;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.storage.LogMaintenance.SkipRequest;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.SkipLostRecordsRequest;
import io.raftlog.protocol.v1.SkipLostRecordsResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Gives up the records of this node's replica that have no intact copy on any node.
 *
 * <p>Thread-safe.
 *
 * @param replicas see {@link io.raftlog.broker.storage.LogMaintenance#skip}
 */
public record SkipHandler(BiFunction<PartitionId, SkipRequest, CompletableFuture<RangeSet<Long>>> replicas) {

    public CompletableFuture<SkipLostRecordsResponse> handle(SkipLostRecordsRequest request) {
        if (request.getFromOffset() < 0 || request.getToOffset() <= request.getFromOffset()) {
            throw new RequestException(
                    ErrorCode.INVALID_REQUEST,
                    "there are no offsets from " + request.getFromOffset() + " to before " + request.getToOffset(),
                    "take the offsets from: raftlog cluster health");
        }
        return replicas.apply(
                        Protos.partitionId(request.getPartition()),
                        new SkipRequest(
                                Range.closedOpen(request.getFromOffset(), request.getToOffset()),
                                !request.getDryRun(),
                                request.getForce(),
                                request.getOnlyWithAborts(),
                                request.getTransactions()))
                .thenApply(lost -> {
                    var response = SkipLostRecordsResponse.newBuilder();
                    lost.asRanges()
                            .forEach(range -> response.addLostBuilder()
                                    .setFromOffset(range.lowerEndpoint())
                                    .setToOffset(range.upperEndpoint()));
                    return response.build();
                });
    }
}
