package io.raftlog.record;

import static io.raftlog.record.CompressionCodec.GZIP;
import static io.raftlog.record.CompressionCodec.ZSTD;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Removes records from a batch, for compaction. The retained records keep their offsets, timestamps, keys, values and
 * headers; the batch keeps its offset range, producer identity and codec. If tombstones remain, the batch gets a delete
 * horizon (the earliest time at which they may be removed) unless it already has one. As in Kafka, the horizon is
 * stored in place of the base timestamp, and a control record counts as a tombstone.
 *
 * <p>A batch that its producer compressed well may outgrow {@link RecordBatch#MAX_BYTES} at the codec's default level.
 * Such a batch is recompressed at the highest level, with another codec if necessary.
 */
public final class RecordBatchFilter {
    /** Decides which records to keep. */
    @FunctionalInterface
    public interface Rule {
        /** @param hasValue false for a tombstone */
        boolean keeps(long offset, @Nullable ByteBuffer key, boolean hasValue);
    }

    /**
     * The result of filtering.
     *
     * <p>Immutable.
     *
     * @param kept the number of records that remain
     * @param changed whether the batch differs from the original
     * @param rewritten the new batch; empty if it did not change, or no record remains
     * @param tombstonesKept whether tombstones remain
     * @param deleteHorizonMs the horizon of the new batch; -1 for none
     */
    public record Filtered(
            int kept, boolean changed, Optional<RecordBatch> rewritten, boolean tombstonesKept, long deleteHorizonMs) {
        public static Filtered unchanged(RecordBatch batch) {
            return new Filtered(batch.count(), false, Optional.empty(), false, NO_HORIZON);
        }
    }

    private static final long NO_HORIZON = -1;

    private final RecordBatch batch;
    private final ByteBuffer records;
    private final BitSet kept = new BitSet();
    private boolean tombstonesKept;
    private int encodedBytes;
    private long maxTimestamp = RecordBatch.NO_TIMESTAMP;

    private RecordBatchFilter(RecordBatch batch, ByteBuffer records) {
        this.batch = batch;
        this.records = records;
    }

    /**
     * Applies a rule to a batch. The original is not changed.
     *
     * @param newHorizonMs the delete horizon to set if one is needed
     * @throws CorruptBatchException if the records cannot be decoded
     * @throws IllegalStateException if the remaining records fit into no batch. The caller must not continue with the
     *     original: its obsolete records would reappear once their tombstones are removed
     */
    public static Filtered filter(RecordBatch batch, Rule rule, long newHorizonMs, int maxDecompressedBytes) {
        if (batch.count() == 0) {
            return Filtered.unchanged(batch);
        }
        RecordBatchFilter filter = new RecordBatchFilter(batch, batch.uncompressedRecords(maxDecompressedBytes));
        filter.select(rule);
        return filter.result(newHorizonMs);
    }

    private void select(Rule rule) {
        RecordCursor cursor = new RecordCursor(batch, records);
        for (int i = 0; cursor.hasNext(); i++) {
            cursor.advance();
            boolean hasKey = cursor.keyLength() >= 0;
            ByteBuffer key = hasKey ? records.slice(cursor.keyPosition(), cursor.keyLength()) : null;
            boolean hasValue = cursor.valueLength() >= 0;
            if (rule.keeps(batch.baseOffset() + cursor.offsetDelta(), key, hasValue)) {
                kept.set(i);
                tombstonesKept |= (hasKey && !hasValue) || batch.isControl();
                maxTimestamp = Math.max(maxTimestamp, batch.baseTimestamp() + cursor.timestampDelta());
            }
        }
    }

    private Filtered result(long newHorizonMs) {
        int count = kept.cardinality();
        boolean hadHorizon = batch.deleteHorizonMs().isPresent();
        boolean getsHorizon = tombstonesKept && !hadHorizon;
        long horizon = hadHorizon ? batch.baseTimestamp() : getsHorizon ? newHorizonMs : NO_HORIZON;
        if (count == 0) {
            return new Filtered(0, true, Optional.empty(), false, NO_HORIZON);
        }
        if (count == batch.count() && !getsHorizon) {
            return new Filtered(count, false, Optional.empty(), tombstonesKept, horizon);
        }
        RecordBatch rewritten = RecordBatch.of(encode(count, getsHorizon, newHorizonMs));
        if (getsHorizon
                && (rewritten.sizeInBytes() > RecordBatch.MAX_BYTES
                        || encodedBytes > RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
            // Setting a horizon lengthened the timestamp deltas and made the batch too large for backups and readers.
            // So the batch is filtered again, and keeps its tombstones without a horizon.
            tombstonesKept = false;
            return result(newHorizonMs);
        }
        if (rewritten.sizeInBytes() > RecordBatch.MAX_BYTES) {
            throw new IllegalStateException(batch + " cannot be compacted: its remaining records take "
                    + rewritten.sizeInBytes() + " bytes, and a batch has at most " + RecordBatch.MAX_BYTES
                    + "; trim the partition before offset " + batch.nextOffset());
        }
        return new Filtered(count, true, Optional.of(rewritten), tombstonesKept, horizon);
    }

    private ByteBuffer encode(int count, boolean getsHorizon, long newHorizonMs) {
        long baseTimestamp = getsHorizon ? newHorizonMs : batch.baseTimestamp();
        byte[] bytes = new byte[BatchLayout.RECORDS + maxEncodedBytes(count)];
        int size = copyKept(bytes, baseTimestamp);
        encodedBytes = size - BatchLayout.RECORDS;
        CompressionCodec codec = batch.compression();
        if (codec != CompressionCodec.NONE) {
            BoundedOutput out = afterHeader(size);
            Compression.of(codec).compress(bytes, BatchLayout.RECORDS, size, out);
            // If the batch is too large, gzip is tried before zstd, because not every reader supports zstd.
            for (CompressionCodec stronger : EnumSet.of(codec == ZSTD ? ZSTD : GZIP, ZSTD)) {
                if (Math.min(out.size(), size) > RecordBatch.MAX_BYTES) {
                    codec = stronger;
                    out = afterHeader(size);
                    Compression.of(codec).compressBest(bytes, BatchLayout.RECORDS, size, out);
                }
            }
            if (out.size() < size) {
                bytes = out.array();
                size = out.size();
            } else {
                codec = CompressionCodec.NONE;
            }
        }
        int attributes = (batch.attributes() & ~BatchLayout.CODEC_BITS) | codec.id();
        if (getsHorizon) {
            attributes |= BatchLayout.DELETE_HORIZON_BIT;
        }
        return stamp(ByteBuffer.wrap(bytes, 0, size).slice(), count, (short) attributes, baseTimestamp);
    }

    private static BoundedOutput afterHeader(int uncompressedBytes) {
        BoundedOutput out = new BoundedOutput(uncompressedBytes / 2, Integer.MAX_VALUE);
        out.reserve(BatchLayout.RECORDS);
        out.advance(BatchLayout.RECORDS);
        return out;
    }

    /**
     * An upper bound for the rewritten records. A new base timestamp can lengthen each record's timestamp delta and
     * length field.
     */
    private int maxEncodedBytes(int count) {
        return Math.addExact(records.limit(), Math.multiplyExact(count, 2 * Varints.sizeOf(Long.MAX_VALUE)));
    }

    private int copyKept(byte[] target, long baseTimestamp) {
        RecordCursor cursor = new RecordCursor(batch, records);
        long shift = batch.baseTimestamp() - baseTimestamp;
        int at = BatchLayout.RECORDS;
        for (int i = 0; cursor.hasNext(); i++) {
            int begin = cursor.endPosition();
            cursor.advance();
            if (!kept.get(i)) {
                continue;
            }
            if (shift == 0) {
                int length = cursor.endPosition() - begin;
                records.get(begin, target, at, length);
                at += length;
            } else {
                at = copyShifted(cursor, target, at, shift);
            }
        }
        return at;
    }

    private int copyShifted(RecordCursor cursor, byte[] target, int position, long shift) {
        long delta = cursor.timestampDelta() + shift;
        int rest = cursor.endPosition() - cursor.afterTimestampPosition();
        int at = Varints.write(target, position, 1 + Varints.sizeOf(delta) + rest);
        target[at++] = cursor.attributes();
        at = Varints.write(target, at, delta);
        records.get(cursor.afterTimestampPosition(), target, at, rest);
        return at + rest;
    }

    private ByteBuffer stamp(ByteBuffer target, int count, short attributes, long baseTimestamp) {
        int size = target.limit();
        target.put(0, batch.buffer(), 0, BatchLayout.RECORDS);
        target.putInt(BatchLayout.LENGTH, size - BatchLayout.LOG_OVERHEAD)
                .putShort(BatchLayout.ATTRIBUTES, attributes)
                .putLong(BatchLayout.BASE_TIMESTAMP, baseTimestamp)
                .putInt(BatchLayout.COUNT, count);
        if (!batch.hasLogAppendTime()) {
            target.putLong(BatchLayout.MAX_TIMESTAMP, maxTimestamp);
        }
        return target.putInt(BatchLayout.CRC, BatchLayout.crcOf(target, size));
    }
}
