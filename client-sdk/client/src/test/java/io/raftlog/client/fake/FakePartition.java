package io.raftlog.client.fake;

import com.google.protobuf.ByteString;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.Sequences;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * An in-memory partition log that all fake nodes share. It checks sequence numbers and supports transactions like a
 * real partition.
 */
public final class FakePartition {
    private record Producer(long id, short epoch) {
        static Producer of(RecordBatch batch) {
            return new Producer(batch.producerId(), batch.producerEpoch());
        }
    }

    private final PartitionId id;
    private final List<RecordBatch> batches = new ArrayList<>();
    private final Map<Producer, Deque<RecordBatch>> producers = new HashMap<>();
    /** The first offset of each open transaction. */
    private final Map<Producer, Long> open = new HashMap<>();

    private final Set<Producer> ended = new HashSet<>();
    private long nextOffset;
    private long logStartOffset;
    private int leaderId;
    private long lastFetchOffset = -1;
    private int leaderEpoch = 1;
    /** The leader epoch that the latest {@link #recoverAt} began. */
    private int recoveredEpoch;

    private long recoveredEnd;
    private int maxMessageBytes = 1 << 20;

    FakePartition(PartitionId id, int leaderId) {
        this.id = id;
        this.leaderId = leaderId;
    }

    public PartitionId id() {
        return id;
    }

    public synchronized int leaderId() {
        return leaderId;
    }

    public synchronized int leaderEpoch() {
        return leaderEpoch;
    }

    /** Makes the node the leader in a new epoch. Node id 0 means that there is no leader. */
    public synchronized void elect(int nodeId) {
        leaderId = nodeId;
        leaderEpoch++;
        notifyAll();
    }

    public synchronized void forgetProducers() {
        producers.clear();
    }

    public synchronized void maxMessageBytes(int bytes) {
        maxMessageBytes = bytes;
    }

    synchronized int maxMessageBytes() {
        return maxMessageBytes;
    }

    synchronized void recordFetch(long offset) {
        lastFetchOffset = offset;
    }

    public synchronized long lastFetchOffset() {
        return lastFetchOffset;
    }

    public synchronized long endOffset() {
        return nextOffset;
    }

    public synchronized long logStartOffset() {
        return logStartOffset;
    }

    /** Removes every batch that ends before the offset. */
    public synchronized void truncateBefore(long offset) {
        batches.removeIf(batch -> batch.lastOffset() < offset);
        logStartOffset = offset;
    }

    /** Truncates the log to the given end offset and begins a new epoch, as a recovery from a lost majority does. */
    public synchronized void recoverAt(long end) {
        batches.removeIf(batch -> batch.baseOffset() >= end);
        nextOffset = end;
        recoveredEnd = end;
        recoveredEpoch = ++leaderEpoch;
    }

    /** Returns the highest valid position for a consumer whose last fetch was in the given leader epoch. */
    synchronized long endOf(int epoch) {
        return epoch > 0 && epoch < recoveredEpoch ? recoveredEnd : nextOffset;
    }

    /** Replaces the stored bytes of batches, as a broken disk or a broken server might. */
    public synchronized void tamper(UnaryOperator<ByteBuffer> change) {
        batches.replaceAll(batch -> batchOf(change.apply(copy(batch.buffer()))));
    }

    public synchronized List<RecordBatch> batches() {
        return List.copyOf(batches);
    }

    public synchronized List<Record> records() {
        List<Record> all = new ArrayList<>();
        for (RecordBatch batch : batches) {
            batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES).forEach(all::add);
        }
        return all;
    }

    /** Appends a batch, or returns the refusal. */
    public synchronized ProduceResponse append(ByteBuffer bytes) {
        RecordBatch batch = batchOf(copy(bytes));
        if (!batch.crcMatches()) {
            return refused(ErrorCode.CORRUPT_BATCH, "CRC");
        }
        if (batch.sizeInBytes() > maxMessageBytes) {
            return refused(ErrorCode.RECORD_TOO_LARGE, batch.sizeInBytes() + " > " + maxMessageBytes);
        }
        Producer producer = Producer.of(batch);
        if (ended.contains(producer)) {
            return refused(ErrorCode.INVALID_TRANSACTION_STATE, "the transaction of " + producer + " has ended");
        }
        Deque<RecordBatch> remembered = producers.get(producer);
        if (remembered == null) {
            if (batch.baseSequence() != 0) {
                return refused(ErrorCode.UNKNOWN_PRODUCER, "producer " + batch.producerId());
            }
            remembered = new ArrayDeque<>();
            producers.put(producer, remembered);
        } else {
            for (RecordBatch earlier : remembered) {
                if (earlier.baseSequence() == batch.baseSequence() && earlier.count() == batch.count()) {
                    return ProduceResponse.newBuilder()
                            .setBaseOffset(earlier.baseOffset())
                            .setDuplicate(true)
                            .build();
                }
            }
            RecordBatch last = remembered.getLast();
            if (batch.baseSequence() != Sequences.plus(last.lastSequence(), 1)) {
                return batch.baseSequence() <= last.lastSequence()
                        ? refused(ErrorCode.DUPLICATE_TOO_OLD, "sequence " + batch.baseSequence())
                        : refused(
                                ErrorCode.OUT_OF_ORDER_SEQUENCE,
                                "sequence " + batch.baseSequence() + " after " + last.lastSequence());
            }
        }
        RecordBatch stored = stamp(batch);
        batches.add(stored);
        if (batch.isTransactional()) {
            open.putIfAbsent(producer, stored.baseOffset());
        }
        remembered.addLast(stored);
        if (remembered.size() > Sequences.REMEMBERED_BATCHES) {
            remembered.removeFirst();
        }
        nextOffset = stored.nextOffset();
        notifyAll();
        return ProduceResponse.newBuilder().setBaseOffset(stored.baseOffset()).build();
    }

    /** Ends a transaction. As in the real log, the marker takes an offset, but readers see no record for it. */
    synchronized void end(ProducerIdentity transaction, boolean committed) {
        Producer producer = new Producer(transaction.producerId(), transaction.producerEpoch());
        if (ended.add(producer) && open.remove(producer) != null) {
            if (!committed) {
                batches.replaceAll(batch -> Producer.of(batch).equals(producer)
                        ? batchOf(EmptyBatch.spanning(batch.baseOffset(), batch.nextOffset(), leaderEpoch))
                        : batch);
            }
            batches.add(batchOf(EmptyBatch.spanning(nextOffset, nextOffset + 1, leaderEpoch)));
            nextOffset++;
            notifyAll();
        }
    }

    /** The last stable offset. */
    public synchronized long stableOffset() {
        return open.values().stream().min(Long::compare).orElse(nextOffset);
    }

    /**
     * Returns the batches, starting with the one that contains {@code offset}. The first batch is returned even if it
     * exceeds {@code maxBytes}.
     */
    synchronized ByteString read(long offset, int maxBytes) {
        ByteString read = ByteString.EMPTY;
        long end = stableOffset();
        for (RecordBatch batch : batches) {
            if (batch.baseOffset() >= end) {
                break;
            }
            if (batch.lastOffset() >= offset && (read.isEmpty() || read.size() + batch.sizeInBytes() <= maxBytes)) {
                read = read.concat(ByteString.copyFrom(batch.buffer()));
            } else if (!read.isEmpty()) {
                break;
            }
        }
        return read;
    }

    private RecordBatch stamp(RecordBatch batch) {
        ByteBuffer stamped = copy(batch.buffer());
        stamped.put(0, batch.stampedPrefix(nextOffset, leaderEpoch), 0, RecordBatch.PREFIX_BYTES);
        return batchOf(stamped);
    }

    static ProduceResponse refused(ErrorCode code, String message) {
        return ProduceResponse.newBuilder().setError(error(code, message)).build();
    }

    static Error.Builder error(ErrorCode code, String message) {
        return Error.newBuilder().setCode(code.id()).setMessage(message);
    }

    private static ByteBuffer copy(ByteBuffer bytes) {
        return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
    }

    private static RecordBatch batchOf(ByteBuffer bytes) {
        try {
            return RecordBatch.of(bytes);
        } catch (CorruptBatchException e) {
            throw new AssertionError(e);
        }
    }
}
