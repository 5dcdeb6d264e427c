package io.raftlog.tools.search;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ReplicaStatus;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What a node serves of its replica under {@code read_committed}, from the log start offset until the end or an error.
 *
 * @param values by offset
 */
record Fetched(long startOffset, long nextOffset, Map<Long, ByteBuffer> values, Outcome outcome) {
    static final int MAX_BYTES = 1 << 20;

    enum Outcome {
        COMPLETE,
        FAILED,
        /** The node has served a batch with a wrong CRC at the next offset. */
        DAMAGED
    }

    static Fetched from(NodeProcess node, int nodeId, PartitionId partition) {
        NavigableMap<Long, ByteBuffer> values = new TreeMap<>();
        long start = 0;
        long next = 0;
        Optional<FetchedPartition> response = fetch(node, nodeId, partition, next);
        if (response.filter(first -> first.getError().getCode() == ErrorCode.OFFSET_OUT_OF_RANGE.id())
                .isPresent()) {
            start = node.replica(partition)
                    .map(ReplicaStatus::getLogStartOffset)
                    .orElse(0L);
            next = start;
            response = fetch(node, nodeId, partition, next);
        }
        while (response.isPresent() && !response.get().hasError()) {
            byte[] bytes = response.get().getBatches().toByteArray();
            long from = next;
            int position = 0;
            for (BatchScanner.Batch batch : BatchScanner.scan(bytes)) {
                if (batch.position() == position) {
                    values.putAll(batch.values());
                    next = Math.max(next, batch.nextOffset());
                    position += batch.bytes();
                }
            }
            if (position < bytes.length || next == from) {
                return new Fetched(
                        start,
                        next,
                        values.tailMap(start),
                        position < bytes.length ? Outcome.DAMAGED : Outcome.COMPLETE);
            }
            response = fetch(node, nodeId, partition, next);
        }
        return new Fetched(start, next, values.tailMap(start), Outcome.FAILED);
    }

    private static Optional<FetchedPartition> fetch(NodeProcess node, int nodeId, PartitionId partition, long offset) {
        var request = FetchRequest.newBuilder()
                .setMaxBytes(MAX_BYTES)
                .setRack(History.rackOf(nodeId))
                .addPartitions(FetchPartition.newBuilder()
                        .setPartition(partition)
                        .setOffset(offset)
                        .setMaxBytes(MAX_BYTES))
                .build();
        return node.call(BrokerGrpc.getFetchMethod(), request)
                .flatMap(response -> response.getPartitionsList().stream().findFirst());
    }
}
