package io.raftlog.partition;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.record.RecordBatch;
import io.raftlog.record.TransactionMarker;
import org.jspecify.annotations.Nullable;

/**
 * What the Raft log stores about a record batch. This metadata suffices to locate and verify the batch's bytes, and to
 * update the producer state without reading them.
 *
 * <p>Immutable.
 *
 * @param count the number of offsets that the batch covers, at least one. This equals its number of records, unless the
 *     batch was copied from a log that had removed some of its records
 * @param crc the batch's CRC-32C
 * @param producerId -1 for a batch without idempotence; epoch and sequence are then -1 too
 * @param baseSequence sequence number of the first record; -1 for a transaction marker or without idempotence
 * @param transaction the batch's role in its transaction; null if the batch is not transactional
 * @param owner the principal that the producer's state counts for from this batch on; empty if that does not change
 */
public record BatchMeta(
        int sizeBytes,
        int count,
        int crc,
        long maxTimestamp,
        long producerId,
        short producerEpoch,
        int baseSequence,
        @Nullable TransactionPart transaction,
        String owner) {

    /** Longer principals are truncated, so that a command has room for many batches. */
    private static final int MAX_OWNER_CHARS = 256;

    public BatchMeta {
        if (sizeBytes <= 0 || count <= 0) {
            throw new IllegalArgumentException("batch of " + count + " offsets in " + sizeBytes + " bytes");
        }
    }

    /** Creates the metadata of a non-transactional batch. */
    public BatchMeta(
            int sizeBytes,
            int count,
            int crc,
            long maxTimestamp,
            long producerId,
            short producerEpoch,
            int baseSequence) {
        this(sizeBytes, count, crc, maxTimestamp, producerId, producerEpoch, baseSequence, null, "");
    }

    static BatchMeta of(RecordBatch batch) {
        return new BatchMeta(
                batch.sizeInBytes(),
                batch.offsets(),
                batch.crc(),
                batch.maxTimestamp(),
                batch.producerId(),
                batch.producerEpoch(),
                batch.baseSequence());
    }

    /** Whether the header of a batch agrees with this metadata and the offset. The CRC is compared, not computed. */
    boolean describes(RecordBatch batch, long baseOffset) {
        return batch.baseOffset() == baseOffset
                && batch.sizeInBytes() == sizeBytes
                && batch.offsets() == count
                && batch.crc() == crc;
    }

    boolean idempotent() {
        return producerId >= 0;
    }

    BatchMeta in(@Nullable TransactionPart part) {
        return new BatchMeta(sizeBytes, count, crc, maxTimestamp, producerId, producerEpoch, baseSequence, part, owner);
    }

    BatchMeta ownedBy(String principal) {
        return new BatchMeta(
                sizeBytes, count, crc, maxTimestamp, producerId, producerEpoch, baseSequence, transaction, principal);
    }

    /** Returns the name under which a partition stores a principal as an owner. */
    public static String ownerName(String principal) {
        return new String(
                principal
                        .substring(0, Math.min(principal.length(), MAX_OWNER_CHARS))
                        .getBytes(UTF_8),
                UTF_8);
    }

    /** Returns a copy of this metadata with base sequence 0. */
    BatchMeta atSequenceZero() {
        return new BatchMeta(sizeBytes, count, crc, maxTimestamp, producerId, producerEpoch, 0, transaction, owner);
    }

    /** The transaction marker of a control batch; null for a batch with records. */
    @Nullable
    TransactionMarker marker() {
        return transaction == null ? null : transaction.marker();
    }
}
