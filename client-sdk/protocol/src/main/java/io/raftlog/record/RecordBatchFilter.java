package io.raftlog.record;

import static io.raftlog.record.CompressionCodec.GZIP;
import static io.raftlog.record.CompressionCodec.NONE;
import static io.raftlog.record.CompressionCodec.ZSTD;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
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
 *
 * <p>The records are streamed twice: once to select them, and once to copy them. Only the rewritten batch is held in
 * memory.
 */
public final class RecordBatchFilter {
    /** Decides which records to keep. */
    @FunctionalInterface
    public interface Rule {
        /**
         * @param key see {@link RecordScanner#key}
         * @param hasValue false for a tombstone
         */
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
     * @param deleteHorizonMs the delete horizon of the new batch, after which its tombstones may be removed; -1 for
     *     none
     */
    public record Filtered(
            int kept, boolean changed, Optional<RecordBatch> rewritten, boolean tombstonesKept, long deleteHorizonMs) {
        public static Filtered unchanged(RecordBatch batch) {
            return new Filtered(batch.count(), false, Optional.empty(), false, NO_HORIZON);
        }
    }

    private static final long NO_HORIZON = -1;

    private final RecordBatch batch;
    private final long newHorizonMs;
    private final int maxDecompressedBytes;
    private final BitSet kept = new BitSet();
    private boolean tombstonesKept;
    private long maxTimestamp = RecordBatch.NO_TIMESTAMP;
    /** The uncompressed size of the retained records. */
    private long keptBytes;
    /** The size of the kept records if their timestamps are encoded relative to the new delete horizon. */
    private long keptBytesWithHorizon;

    private RecordBatchFilter(RecordBatch batch, long newHorizonMs, int maxDecompressedBytes) {
        this.batch = batch;
        this.newHorizonMs = newHorizonMs;
        this.maxDecompressedBytes = maxDecompressedBytes;
    }

    /**
     * Applies a rule to a batch. The original is not changed.
     *
     * @param newHorizonMs the delete horizon to set if one is needed
     * @throws CorruptBatchException if the records cannot be decoded
     * @throws IllegalStateException if the remaining records fit into no batch. The caller must not keep the original
     *     batch instead, because its obsolete records would reappear once their tombstones are removed
     */
    public static Filtered filter(RecordBatch batch, Rule rule, long newHorizonMs, int maxDecompressedBytes) {
        if (batch.count() == 0) {
            return Filtered.unchanged(batch);
        }
        RecordBatchFilter filter = new RecordBatchFilter(batch, newHorizonMs, maxDecompressedBytes);
        filter.select(rule);
        return filter.result();
    }

    private void select(Rule rule) {
        try (RecordScanner records = new RecordScanner(batch, true, maxDecompressedBytes)) {
            for (int i = 0; records.next(); i++) {
                ByteBuffer key = records.key();
                if (rule.keeps(records.offset(), key, records.hasValue())) {
                    kept.set(i);
                    tombstonesKept |= (key != null && !records.hasValue()) || batch.isControl();
                    long timestamp = batch.baseTimestamp() + records.timestampDelta();
                    maxTimestamp = Math.max(maxTimestamp, timestamp);
                    keptBytes += encodedBytes(records, records.timestampDelta());
                    keptBytesWithHorizon += encodedBytes(records, timestamp - newHorizonMs);
                }
            }
        }
    }

    private long encodedBytes(RecordScanner record, long timestampDelta) {
        long length = recordLength(timestampDelta, record.offset() - batch.baseOffset(), record.restBytes());
        return Varints.sizeOf(length) + length;
    }

    private static long recordLength(long timestampDelta, long offsetDelta, long restBytes) {
        return 1 + Varints.sizeOf(timestampDelta) + Varints.sizeOf(offsetDelta) + restBytes;
    }

    private Filtered result() {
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
        Optional<RecordBatch> rewritten = encode(getsHorizon);
        if (rewritten.isEmpty() && getsHorizon) {
            // Setting a delete horizon lengthened the timestamp deltas and made the batch too large for backups and
            // readers. So the batch is filtered again, and keeps its tombstones without a horizon.
            tombstonesKept = false;
            return result();
        }
        if (rewritten.isEmpty()) {
            throw new IllegalStateException(batch + " cannot be compacted: its remaining records take more than "
                    + RecordBatch.MAX_BYTES + " bytes, the limit of a batch; trim the partition before offset "
                    + batch.nextOffset());
        }
        return new Filtered(count, true, rewritten, tombstonesKept, horizon);
    }

    /** Encodes the retained records; empty if they exceed the maximum size of a batch. */
    private Optional<RecordBatch> encode(boolean getsHorizon) {
        long plainBytes = getsHorizon ? keptBytesWithHorizon : keptBytes;
        if (plainBytes > RecordBatch.MAX_UNCOMPRESSED_BYTES) {
            return Optional.empty();
        }
        long plainSize = BatchLayout.RECORDS + plainBytes;
        CompressionCodec codec = batch.compression();
        Optional<RecordBatch> encoded = codec == NONE
                ? Optional.empty()
                : encode(codec, false, getsHorizon).filter(compressed -> compressed.sizeInBytes() < plainSize);
        if (encoded.isEmpty() && plainSize <= RecordBatch.MAX_BYTES) {
            return encode(NONE, false, getsHorizon);
        }
        // If the batch is still too large, compress it harder. Try gzip before zstd, because not every reader supports
        // zstd.
        for (CompressionCodec stronger : EnumSet.of(codec == ZSTD ? ZSTD : GZIP, ZSTD)) {
            if (encoded.isEmpty() && codec != NONE) {
                encoded = encode(stronger, true, getsHorizon);
            }
        }
        return encoded;
    }

    /**
     * Encodes the retained records with one codec; empty if the batch is too large.
     *
     * @param best whether to use the codec's highest compression level instead of its default
     */
    private Optional<RecordBatch> encode(CompressionCodec codec, boolean best, boolean getsHorizon) {
        long baseTimestamp = getsHorizon ? newHorizonMs : batch.baseTimestamp();
        int plainBytes = (int) (getsHorizon ? keptBytesWithHorizon : keptBytes);
        BoundedOutput out = new BoundedOutput(
                codec == NONE ? BatchLayout.RECORDS + plainBytes : batch.sizeInBytes(),
                RecordBatch.MAX_BYTES + Compression.MAX_RESERVE_BYTES);
        out.reserve(BatchLayout.RECORDS);
        out.advance(BatchLayout.RECORDS);
        try (OutputStream encoder = codec == NONE ? out : encoder(codec, best, plainBytes, out)) {
            copyKept(encoder, batch.baseTimestamp() - baseTimestamp);
        } catch (BoundedOutput.LimitExceededException e) {
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("compressing in memory", e);
        }
        int attributes = (batch.attributes() & ~BatchLayout.CODEC_BITS)
                | codec.id()
                | (getsHorizon ? BatchLayout.DELETE_HORIZON_BIT : 0);
        return out.size() > RecordBatch.MAX_BYTES
                ? Optional.empty()
                : Optional.of(
                        RecordBatch.of(stamp(out.toBuffer(), kept.cardinality(), (short) attributes, baseTimestamp)));
    }

    private static OutputStream encoder(CompressionCodec codec, boolean best, int plainBytes, BoundedOutput out)
            throws IOException {
        Compression compression = Compression.of(codec);
        return new BufferedOutputStream(
                best
                        ? compression.bestEncoder(plainBytes, out)
                        : compression.encoder(CodecAndLevel.of(codec).level(), plainBytes, out));
    }

    /** @param shift the amount to add to each timestamp delta */
    private void copyKept(OutputStream out, long shift) throws IOException {
        byte[] scratch = new byte[4096];
        try (RecordStream records = new RecordStream(batch, maxDecompressedBytes)) {
            for (int i = 0; i < kept.length(); i++) {
                records.begin();
                if (kept.get(i)) {
                    long delta = records.timestampDelta() + shift;
                    int at = Varints.write(scratch, 0, recordLength(delta, records.offsetDelta(), records.rest()));
                    scratch[at++] = records.attributes();
                    at = Varints.write(scratch, at, delta);
                    out.write(scratch, 0, Varints.write(scratch, at, records.offsetDelta()));
                    records.copyRest(out, scratch);
                } else {
                    records.skipRest();
                }
            }
        }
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
