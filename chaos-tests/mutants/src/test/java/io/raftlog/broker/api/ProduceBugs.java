package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import io.raftlog.protocol.ErrorCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Injected bugs in the handling of Kafka produce requests. */
public final class ProduceBugs {
    /** The pending bytes above which a partition is busy. Even a single node with a fast disk reaches this limit. */
    private static final long BUSY_BYTES = 1 << 20;

    private static final Map<PartitionId, AtomicLong> PENDING_BYTES = new ConcurrentHashMap<>();

    private ProduceBugs() {}

    /**
     * Treats producers without idempotence as if they had sequence numbers: refuses a batch while the partition is
     * busy, but accepts later batches.
     */
    public static List<CompletableFuture<AppendResult.Appended>> refusedIfBusy(
            ProduceHandler handler,
            PartitionId id,
            String owner,
            String transactionalId,
            List<ByteBuffer> batches,
            AppendOrder order) {
        AtomicLong pending = PENDING_BYTES.computeIfAbsent(id, first -> new AtomicLong());
        List<CompletableFuture<AppendResult.Appended>> results = new ArrayList<>();
        for (ByteBuffer batch : batches) {
            int bytes = batch.remaining();
            if (pending.get() > 0 && pending.get() + bytes > BUSY_BYTES) {
                results.add(new RequestException(ErrorCode.BUSY, pending + " bytes are waiting to be replicated", "")
                        .toFuture());
            } else {
                pending.addAndGet(bytes);
                results.add(handler.append(id, owner, transactionalId, List.of(batch))
                        .get(0)
                        .whenComplete((result, failure) -> pending.addAndGet(-bytes)));
            }
        }
        return results;
    }
}
