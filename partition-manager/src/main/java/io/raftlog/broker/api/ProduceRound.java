package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.transaction.TransactionGate;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult.Appended;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A group of pipelined produce requests from one Kafka connection that are processed together. All their batches for a
 * partition are appended at once, so that they can share one entry of the Raft log.
 *
 * <p>Confined to one thread. A round is used once: it ends with {@link #append} or {@link #refuse}.
 */
public final class ProduceRound {
    /** The batches of one request, which all belong to one producer. */
    public final class Request {
        private final boolean transactionV2;
        private final Set<PartitionId> partitions = new HashSet<>();
        private @Nullable RecordBatch producer;

        private Request(boolean transactionV2) {
            this.transactionV2 = transactionV2;
        }

        /** @param batch exactly one batch, which must not change until the future completes */
        public CompletableFuture<Appended> add(PartitionId id, ByteBuffer batch) {
            if (transactionalId != null) {
                partitions.add(id);
                producer = producer == null ? headerOrNull(batch) : producer;
            }
            var append = new Append(batch, transactionV2, new CompletableFuture<>());
            appends.computeIfAbsent(id, none -> new ArrayList<>()).add(append);
            return append.result();
        }

        /** Fails a batch that was not read. If the refusal is retriable, later batches cannot overtake the retry. */
        public CompletableFuture<Appended> refuse(PartitionId id, Refusal refusal) {
            return handler.refuse(id, List.of(ByteBuffer.allocate(0)), order, refusal)
                    .get(0);
        }

        /**
         * With transaction protocol version 2, adds the round's partitions to the transaction. With the older protocol,
         * verifies that the producer has added them.
         */
        private void resolveTransaction(String id) {
            if (producer != null && transactionV2) {
                gate.enlist(id, producer.producerId(), producer.producerEpoch(), partitions);
            } else if (producer != null) {
                gate.verify(id, producer.producerId(), producer.producerEpoch(), partitions, metadata::freshImage);
            }
        }
    }

    /** Creates {@link ProduceRound} instances. Thread-safe. */
    public record Factory(ProduceHandler handler, TransactionGate gate, MetadataAccess metadata) {
        /**
         * @param owner the principal whose share of the heap new producers count for; empty for none
         * @param transactionalId the transactional id of all requests in the round; null if they have none
         * @param order the ordering state of their connection
         */
        public ProduceRound start(String owner, @Nullable String transactionalId, AppendOrder order) {
            return new ProduceRound(this, owner, transactionalId, order);
        }
    }

    private record Append(ByteBuffer batch, boolean transactionV2, CompletableFuture<Appended> result) {}

    private final ProduceHandler handler;
    private final TransactionGate gate;
    private final MetadataAccess metadata;
    private final String owner;
    private final @Nullable String transactionalId;
    private final AppendOrder order;
    private final List<Request> requests = new ArrayList<>();
    private final Map<PartitionId, List<Append>> appends = new LinkedHashMap<>();

    private ProduceRound(Factory factory, String owner, @Nullable String transactionalId, AppendOrder order) {
        this.handler = factory.handler();
        this.gate = factory.gate();
        this.metadata = factory.metadata();
        this.owner = owner;
        this.transactionalId = transactionalId;
        this.order = order;
    }

    /** Returns the header of a batch; null if it is unreadable. */
    public static @Nullable RecordBatch headerOrNull(ByteBuffer batch) {
        try {
            return RecordBatch.of(batch);
        } catch (CorruptBatchException e) {
            return null;
        }
    }

    /**
     * Begins the next request.
     *
     * @param transactionV2 whether the request uses part 2 of KIP-890: the leader adds the request's partitions to the
     *     transaction, and each transaction has its own producer epoch
     */
    public Request request(boolean transactionV2) {
        var request = new Request(transactionV2);
        requests.add(request);
        return request;
    }

    /** Appends all batches. They succeed or fail independently. */
    public void append() {
        appends.forEach(this::appendTo);
        // Resolve the transaction after the appends, because {@link TransactionGate} acts only on batches that are
        // already waiting in it.
        if (transactionalId != null) {
            requests.forEach(request -> request.resolveTransaction(transactionalId));
        }
    }

    /** Fails all batches, and keeps later batches of the same connection from overtaking their retries. */
    public void refuse(Refusal refusal) {
        appends.forEach((id, batches) -> complete(id, batches, handler.refuse(id, buffers(batches), order, refusal)));
    }

    private void appendTo(PartitionId id, List<Append> batches) {
        try {
            complete(
                    id,
                    batches,
                    handler.append(
                            id, owner, Objects.requireNonNullElse(transactionalId, ""), buffers(batches), order));
        } catch (RuntimeException e) {
            batches.forEach(append -> append.result().completeExceptionally(e));
        }
    }

    private static List<ByteBuffer> buffers(List<Append> batches) {
        return batches.stream().map(Append::batch).toList();
    }

    private void complete(PartitionId id, List<Append> batches, List<CompletableFuture<Appended>> results) {
        for (int i = 0; i < batches.size(); i++) {
            Append append = batches.get(i);
            results.get(i)
                    .exceptionally(failure -> {
                        throw resumable(id, append, RequestException.unwrap(failure));
                    })
                    .whenComplete((appended, failure) -> {
                        if (failure == null) {
                            append.result().complete(appended);
                        } else {
                            append.result().completeExceptionally(failure);
                        }
                    });
        }
    }

    /**
     * Converts UNKNOWN_PRODUCER into a retriable error, and makes the partition accept the retry. Some clients cannot
     * recover from UNKNOWN_PRODUCER_ID, and rely on Kafka's behavior of accepting any sequence number from an unknown
     * producer.
     */
    private RequestException resumable(PartitionId id, Append append, RequestException failure) {
        if (failure.code() != ErrorCode.UNKNOWN_PRODUCER) {
            return failure;
        }
        String message = failure.refusal().message();
        RecordBatch batch = RecordBatch.of(append.batch());
        if (batch.isTransactional() && append.transactionV2()) {
            // With transaction protocol version 2, each transaction must start at sequence 0, so the producer may not
            // resume at a later sequence.
            return new RequestException(ErrorCode.OUT_OF_ORDER_SEQUENCE, message, "");
        }
        handler.allowResumption(id, batch.producerId());
        return new RequestException(ErrorCode.BUSY, message + "; a retry of its oldest batch will be accepted", "");
    }
}
