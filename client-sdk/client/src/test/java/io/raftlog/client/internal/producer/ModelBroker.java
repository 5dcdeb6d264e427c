package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A minimal partition that checks sequences. It keeps the appended batches, and each producer's last five for
 * deduplication.
 */
final class ModelBroker {
    private static final int REMEMBERED = 5;

    /** A batch in flight, with the identity and sequence that it was sent with. */
    record Request(ProducerBatch batch, int attempt, ProducerIdentity identity, int sequence, ByteBuffer bytes) {
        /**
         * Whether the request's bytes are unchanged since the send. They could change, because they share the
         * producer's array.
         */
        boolean isIntact() {
            try {
                RecordBatch sent = RecordBatch.of(bytes);
                return sent.crcMatches()
                        && sent.producerId() == identity.producerId()
                        && sent.baseSequence() == sequence
                        && sent.count() == batch.count();
            } catch (CorruptBatchException e) {
                return false;
            }
        }
    }

    /** The response to one request. */
    record Response(Request request, Optional<Failure> failure, long baseOffset, boolean duplicate) {}

    private record Remembered(int sequence, int count, long offset) {}

    private final List<ProducerBatch> log = new ArrayList<>();
    private final Map<ProducerIdentity, Deque<Remembered>> producers = new HashMap<>();
    private long nextOffset;

    List<ProducerBatch> log() {
        return log;
    }

    void forgetProducers() {
        producers.clear();
    }

    Response append(Request request) {
        Deque<Remembered> known = producers.get(request.identity);
        if (known == null && request.sequence != 0) {
            return refuse(request, ErrorCode.UNKNOWN_PRODUCER);
        }
        if (known != null) {
            for (Remembered earlier : known) {
                if (earlier.sequence == request.sequence) {
                    return new Response(request, Optional.empty(), earlier.offset, true);
                }
            }
            Remembered last = known.getLast();
            if (request.sequence != last.sequence + last.count) {
                return refuse(
                        request,
                        request.sequence < last.sequence
                                ? ErrorCode.DUPLICATE_TOO_OLD
                                : ErrorCode.OUT_OF_ORDER_SEQUENCE);
            }
        }
        Deque<Remembered> remembered = producers.computeIfAbsent(request.identity, fresh -> new ArrayDeque<>());
        remembered.addLast(new Remembered(request.sequence, request.batch.count(), nextOffset));
        if (remembered.size() > REMEMBERED) {
            remembered.removeFirst();
        }
        log.add(request.batch);
        long offset = nextOffset;
        nextOffset += request.batch.count();
        return new Response(request, Optional.empty(), offset, false);
    }

    static Response refuse(Request request, ErrorCode code) {
        return new Response(request, Optional.of(Failure.of(code, "by the model")), -1, false);
    }
}
