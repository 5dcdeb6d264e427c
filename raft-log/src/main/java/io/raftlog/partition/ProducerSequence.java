package io.raftlog.partition;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.Sequences;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The most recent batches of one producer in one partition, to detect retries (KIP-98). Sequence numbers count records
 * and wrap from {@code Integer.MAX_VALUE} to zero.
 *
 * <p>Confined to the owner of the {@link PartitionState}.
 */
final class ProducerSequence {
    /** The largest result of {@link #toBytes}. */
    static final int MAX_BYTES = maxBytes(Sequences.REMEMBERED_BATCHES);

    private static final RecentBatch ORIGIN = new RecentBatch(0, 0, 0);

    private final Deque<RecentBatch> newest = new ArrayDeque<>();
    private short epoch;
    private long lastTimestamp = RecordBatch.NO_TIMESTAMP;
    private @Nullable LatestTransaction transaction;
    private String owner = "";

    ProducerSequence(short epoch) {
        this.epoch = epoch;
    }

    /**
     * Serializes the state, without its owner, as varints. Sequences and offsets are deltas from the previous batch.
     *
     * <pre>
     *   epoch | last timestamp | number of batches | batch… | transaction, if any
     *   batch:        base sequence | count | base offset
     *   transaction:  number | first offset | marker offset
     * </pre>
     */
    byte[] toBytes() throws IOException {
        byte[] bytes = new byte[maxBytes(newest.size())];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.writeSInt32NoTag(epoch);
        out.writeSInt64NoTag(lastTimestamp);
        out.writeUInt32NoTag(newest.size());
        RecentBatch previous = ORIGIN;
        for (RecentBatch batch : newest) {
            out.writeUInt32NoTag(batch.baseSequence() - previous.baseSequence());
            out.writeUInt32NoTag(batch.count());
            out.writeUInt64NoTag(batch.baseOffset() - previous.baseOffset());
            previous = batch;
        }
        if (transaction != null) {
            out.writeUInt64NoTag(transaction.number());
            out.writeSInt64NoTag(transaction.firstOffset() - previous.baseOffset());
            out.writeSInt64NoTag(transaction.markerOffset() - previous.baseOffset());
        }
        return Arrays.copyOf(bytes, out.getTotalBytesWritten());
    }

    /** A varint takes up to 10 bytes for a long, and 5 for an int. */
    private static int maxBytes(int batches) {
        return (5 + 10 + 5) + batches * (5 + 5 + 10) + (10 + 10 + 10);
    }

    /** Reads the result of {@link #toBytes}. */
    static ProducerSequence read(CodedInputStream in, String owner) throws IOException {
        var producer = new ProducerSequence((short) in.readSInt32());
        producer.owner = owner;
        producer.lastTimestamp = in.readSInt64();
        int batches = in.readUInt32();
        if (batches > Sequences.REMEMBERED_BATCHES) {
            throw new IOException("a producer with " + batches + " batches");
        }
        RecentBatch batch = ORIGIN;
        for (int i = 0; i < batches; i++) {
            batch = new RecentBatch(
                    batch.baseSequence() + in.readUInt32(), in.readUInt32(), batch.baseOffset() + in.readUInt64());
            producer.newest.addLast(batch);
        }
        if (!in.isAtEnd()) {
            producer.transaction = new LatestTransaction(
                    in.readUInt64(), batch.baseOffset() + in.readSInt64(), batch.baseOffset() + in.readSInt64());
        }
        return producer;
    }

    ActiveProducer describe(long producerId) {
        return new ActiveProducer(producerId, epoch, List.copyOf(newest), transaction, lastTimestamp);
    }

    /** The principal whose share of the heap the producer counts for; empty for none. */
    String owner() {
        return owner;
    }

    /** Sets the owner, unless the producer has one. */
    void claim(String principal) {
        owner = owner.isEmpty() ? principal : owner;
    }

    /** Whether appending the batch raises the number of remembered batches. */
    boolean growsBy(BatchMeta batch) {
        return batch.producerEpoch() == epoch && newest.size() < Sequences.REMEMBERED_BATCHES;
    }

    /** The producer's latest transaction in this partition; null if it had none. */
    @Nullable
    LatestTransaction transaction() {
        return transaction;
    }

    /** Whether to accept a batch of this producer. */
    Admission admit(BatchMeta batch) {
        Admission admission = admitSequence(batch);
        return admission instanceof Admission.Accepted && !fitsTransaction(batch.transaction())
                ? refused(
                        ErrorCode.INVALID_TRANSACTION_STATE,
                        "producer %d writes to %s, but its latest transaction in this partition is %s"
                                .formatted(batch.producerId(), describe(batch.transaction()), transaction))
                : admission;
    }

    /**
     * Whether the transaction state allows a batch. If a transaction is open, the batch must belong to it. A new
     * transaction must have a higher number than the previous one.
     */
    private boolean fitsTransaction(@Nullable TransactionPart part) {
        LatestTransaction latest = transaction;
        if (latest == null || part == null) {
            return latest == null || !latest.open();
        }
        return latest.open() ? part.number() == latest.number() : part.number() > latest.number();
    }

    private static String describe(@Nullable TransactionPart part) {
        return part == null ? "no transaction" : "transaction " + part.number();
    }

    private Admission admitSequence(BatchMeta batch) {
        if (batch.producerEpoch() < epoch) {
            return refused(
                    ErrorCode.STALE_PRODUCER_EPOCH,
                    "producer %d with epoch %d was fenced by epoch %d"
                            .formatted(batch.producerId(), batch.producerEpoch(), epoch));
        }
        if (batch.producerEpoch() > epoch) {
            return batch.baseSequence() == 0 ? Admission.ACCEPTED : outOfOrder(batch, 0);
        }
        if (newest.isEmpty() && batch.baseSequence() != 0) {
            // Only a transaction marker of this producer was appended so far, so its sequence is unknown.
            return unknown(batch);
        }
        RecentBatch same = find(batch);
        if (same != null) {
            return new Admission.Duplicate(same.baseOffset());
        }
        int expected = nextSequence();
        if (batch.baseSequence() == expected) {
            return Admission.ACCEPTED;
        }
        // The batch counts as an old retry only if it ends before the oldest remembered batch. If it overlaps a
        // remembered batch, some of its records may be new.
        int last = Sequences.plus(batch.baseSequence(), batch.count() - 1);
        return newest.size() == Sequences.REMEMBERED_BATCHES
                        && isBehind(last, newest.getFirst().baseSequence())
                        && isBehind(batch.baseSequence(), expected)
                ? refused(
                        ErrorCode.DUPLICATE_TOO_OLD,
                        "producer %d sent sequence %d again, %d is next; only the newest %d batches are remembered"
                                .formatted(
                                        batch.producerId(),
                                        batch.baseSequence(),
                                        expected,
                                        Sequences.REMEMBERED_BATCHES))
                : outOfOrder(batch, expected);
    }

    void append(BatchMeta batch, long baseOffset) {
        lastTimestamp = batch.maxTimestamp();
        if (batch.producerEpoch() != epoch) {
            epoch = batch.producerEpoch();
            newest.clear();
        }
        if (newest.size() == Sequences.REMEMBERED_BATCHES) {
            newest.removeFirst();
        }
        newest.addLast(new RecentBatch(batch.baseSequence(), batch.count(), baseOffset));
        TransactionPart part = batch.transaction();
        if (part != null && !isOpen()) {
            transaction = LatestTransaction.begunAt(baseOffset, part.number());
        }
    }

    /**
     * Records that the marker at {@code markerOffset} has ended the producer's transaction {@code number}. If the
     * marker has a higher producer epoch, the old epoch is fenced.
     */
    void end(long number, BatchMeta marker, long markerOffset) {
        lastTimestamp = marker.maxTimestamp();
        if (marker.producerEpoch() > epoch) {
            epoch = marker.producerEpoch();
            newest.clear();
        }
        LatestTransaction latest = transaction;
        long first = latest != null && latest.open() ? latest.firstOffset() : markerOffset;
        transaction = new LatestTransaction(number, first, markerOffset);
    }

    boolean isOpen() {
        return transaction != null && transaction.open();
    }

    /** Whether the producer may expire: it has no open transaction, and appended nothing at or beyond the offset. */
    boolean isIdleSince(long offset) {
        return !isOpen() && lastOffset() < offset;
    }

    /** Returns the base offset of the producer's latest batch or marker, or -1 if there is none. */
    long lastOffset() {
        RecentBatch last = newest.peekLast();
        return Math.max(last == null ? -1 : last.baseOffset(), transaction == null ? -1 : transaction.markerOffset());
    }

    private @Nullable RecentBatch find(BatchMeta batch) {
        for (RecentBatch remembered : newest) {
            if (remembered.baseSequence() == batch.baseSequence() && remembered.count() == batch.count()) {
                return remembered;
            }
        }
        return null;
    }

    private int nextSequence() {
        RecentBatch last = newest.peekLast();
        return last == null ? 0 : Sequences.plus(last.baseSequence(), last.count());
    }

    /** Whether {@code sequence} is before {@code expected}, given that sequences wrap. */
    static boolean isBehind(int sequence, int expected) {
        return sequence != expected && ((expected - sequence) & Integer.MAX_VALUE) <= Integer.MAX_VALUE / 2;
    }

    /**
     * Refuses a batch whose producer has no known sequence. The batch may be a retry, so accepting it could append it
     * twice.
     */
    static Admission unknown(BatchMeta batch) {
        return refused(
                ErrorCode.UNKNOWN_PRODUCER,
                "producer %d begins with sequence %d, but the partition has no state for it"
                        .formatted(batch.producerId(), batch.baseSequence()));
    }

    private static Admission outOfOrder(BatchMeta batch, int expected) {
        return refused(
                ErrorCode.OUT_OF_ORDER_SEQUENCE,
                "producer %d sent sequence %d, %d is next"
                        .formatted(batch.producerId(), batch.baseSequence(), expected));
    }

    private static Admission refused(ErrorCode code, String message) {
        return new Admission.Refused(Refusal.of(code, message));
    }
}
