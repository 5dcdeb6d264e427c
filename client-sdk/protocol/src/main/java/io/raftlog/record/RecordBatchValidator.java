package io.raftlog.record;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.RecordError;
import io.raftlog.protocol.Refusal;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks every record of a batch before a leader appends it, and corrects the same fields as Kafka does: the largest
 * timestamp in the header, offset deltas, and the codec. The order of the checks and their errors are the same as in
 * Kafka. See {@code docs/design/write-path.md}.
 *
 * <p>Accepts any bytes, never changes them, and never throws. Thread-safe.
 */
public final class RecordBatchValidator {
    /**
     * The maximum number of record errors in one refusal. This equals librdkafka's default limit of records per batch.
     */
    public static final int MAX_RECORD_ERRORS = 10_000;

    /**
     * The base limit on the record errors reported for a batch. The limit grows by one for each
     * {@link #BYTES_PER_RECORD_ERROR} bytes of the batch, so that a refusal needs about as much memory as its batch.
     */
    private static final int MIN_RECORD_ERRORS = 16;

    private static final int BYTES_PER_RECORD_ERROR = 64;

    /** The smallest valid value of the length field in any message format version. */
    private static final int MIN_LENGTH = 14;

    /** The outcome of a check. */
    public sealed interface Result {
        /** Empty if the batch is valid. */
        default Optional<Refusal> refusal() {
            return this instanceof Invalid invalid ? Optional.of(invalid.reason()) : Optional.empty();
        }
    }

    /** @param batch the batch to append: either the original bytes or a corrected copy */
    public record Valid(ByteBuffer batch) implements Result {}

    public record Invalid(Refusal reason) implements Result {}

    private final RecordBatch batch;
    private final BatchRules rules;
    private final int maxUncompressedBytes;
    private final int maxErrors;
    private final List<RecordError> errors = new ArrayList<>();
    private @Nullable Refusal invalidTimestamp;
    private long maxTimestamp = RecordBatch.NO_TIMESTAMP;
    private int uncompressedBytes;
    /** The first record whose offset is not above the previous record's offset, or lies outside the batch's range. */
    private @Nullable RecordError misnumbered;

    private RecordBatchValidator(RecordBatch batch, BatchRules rules, int maxUncompressedBytes) {
        this.maxUncompressedBytes = maxUncompressedBytes;
        this.maxErrors = Math.min(MAX_RECORD_ERRORS, MIN_RECORD_ERRORS + batch.sizeInBytes() / BYTES_PER_RECORD_ERROR);
        this.batch = batch;
        this.rules = rules;
    }

    /** Checks the bytes between position and limit as one batch of a producer. The leader epoch is ignored. */
    public static Result validate(ByteBuffer oneBatch, BatchRules rules) {
        return validate(oneBatch, rules, RecordBatch.MAX_UNCOMPRESSED_BYTES);
    }

    /** @param maxUncompressedBytes decompression stops beyond this size, with {@code RECORD_TOO_LARGE} */
    public static Result validate(ByteBuffer oneBatch, BatchRules rules, int maxUncompressedBytes) {
        ByteBuffer bytes = oneBatch.slice();
        Refusal refusal = framing(bytes);
        if (refusal == null && bytes.getLong(BatchLayout.BASE_OFFSET) != 0) {
            refusal = invalid("base offset " + bytes.getLong(BatchLayout.BASE_OFFSET) + ": a producer sends 0");
        }
        if (refusal == null) {
            refusal = intact(bytes, rules.maxBytes());
        }
        return refusal != null
                ? new Invalid(refusal)
                : new RecordBatchValidator(RecordBatch.of(bytes), rules, maxUncompressedBytes).run(false);
    }

    /**
     * Validates a batch that was copied from another log. Unlike a produced batch, it may have LogAppendTime
     * timestamps, and compaction may have removed some or all of its records.
     */
    public static Result validateCopy(ByteBuffer oneBatch) {
        return validateCopy(oneBatch, RecordBatch.MAX_UNCOMPRESSED_BYTES);
    }

    /** @param maxUncompressedBytes decompression stops beyond this size, with {@code RECORD_TOO_LARGE} */
    public static Result validateCopy(ByteBuffer oneBatch, int maxUncompressedBytes) {
        ByteBuffer bytes = oneBatch.slice();
        Refusal refusal = framing(bytes);
        if (refusal == null) {
            refusal = intact(bytes, RecordBatch.MAX_BYTES);
        }
        return refusal != null
                ? new Invalid(refusal)
                : new RecordBatchValidator(
                                RecordBatch.of(bytes), BatchRules.upTo(RecordBatch.MAX_BYTES), maxUncompressedBytes)
                        .run(true);
    }

    /**
     * Whether the header names a compression codec. Validating such a batch may take far longer than its size suggests.
     */
    public static boolean isCompressed(ByteBuffer oneBatch) {
        return codecId(oneBatch) != CompressionCodec.NONE.id();
    }

    /** The compression that validation would encode the batch with; empty if it would not compress anything. */
    public static Optional<CodecAndLevel> recompression(ByteBuffer oneBatch, BatchRules rules) {
        return rules.compression()
                .filter(target -> target.codec() != CompressionCodec.NONE
                        && target.codec().id() != codecId(oneBatch));
    }

    private static int codecId(ByteBuffer oneBatch) {
        return oneBatch.remaining() < RecordBatch.HEADER_BYTES
                ? CompressionCodec.NONE.id()
                : oneBatch.getShort(oneBatch.position() + BatchLayout.ATTRIBUTES) & BatchLayout.CODEC_BITS;
    }

    /** Checks that the bytes are exactly one batch of magic 2. */
    private static @Nullable Refusal framing(ByteBuffer bytes) {
        Refusal garbage = garbage(bytes);
        if (garbage != null) {
            return garbage;
        }
        int size = bytes.limit();
        if (size <= BatchLayout.MAGIC) {
            return invalid(size + " bytes: a batch header alone has " + RecordBatch.HEADER_BYTES);
        }
        if (bytes.get(BatchLayout.MAGIC) != BatchLayout.MAGIC_V2) {
            return unsupported(
                    "magic " + bytes.get(BatchLayout.MAGIC) + ": only record batches of magic 2 are supported");
        }
        int length = bytes.getInt(BatchLayout.LENGTH);
        int following = size - BatchLayout.LOG_OVERHEAD;
        if (length == following) {
            return null;
        }
        Refusal behind =
                length < following ? garbage(bytes.slice(BatchLayout.LOG_OVERHEAD + length, following - length)) : null;
        return Refusal.of(
                behind == null ? ErrorCode.INVALID_RECORD : behind.code(),
                "length field " + length + ", but " + following
                        + " bytes follow it: a request carries exactly one whole batch");
    }

    /** Returns a refusal if the bytes cannot be the start of a batch in any message format version, otherwise null. */
    private static @Nullable Refusal garbage(ByteBuffer bytes) {
        if (bytes.limit() >= BatchLayout.LOG_OVERHEAD && bytes.getInt(BatchLayout.LENGTH) < MIN_LENGTH) {
            return corrupt("length field " + bytes.getInt(BatchLayout.LENGTH) + " is below the minimum");
        }
        int magic = bytes.limit() > BatchLayout.MAGIC ? bytes.get(BatchLayout.MAGIC) : 0;
        return magic < 0 || magic > BatchLayout.MAGIC_V2 ? corrupt("magic " + magic + " is not defined") : null;
    }

    private static @Nullable Refusal intact(ByteBuffer bytes, int maxBytes) {
        int size = bytes.limit();
        if (size > maxBytes) {
            return tooLarge("a batch of " + size + " bytes", maxBytes);
        }
        if (size < RecordBatch.HEADER_BYTES) {
            return corrupt(size + " bytes: a batch header alone has " + RecordBatch.HEADER_BYTES);
        }
        int crc = bytes.getInt(BatchLayout.CRC);
        int computed = BatchLayout.crcOf(bytes, size);
        if (crc != computed) {
            return corrupt(String.format("CRC-32C %08x, but the bytes have %08x", crc, computed));
        }
        int codec = bytes.getShort(BatchLayout.ATTRIBUTES) & BatchLayout.CODEC_BITS;
        return CompressionCodec.isKnown(codec)
                ? null
                : unsupported("codec " + codec + ": 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd are known");
    }

    private Result run(boolean copy) {
        try {
            Refusal refusal = copy ? headerOfCopy() : header();
            if (refusal == null) {
                refusal = producer();
            }
            if (refusal != null) {
                return new Invalid(refusal);
            }
            readRecords(copy);
            return copy ? copied() : produced();
        } catch (BoundedOutput.LimitExceededException e) {
            return new Invalid(tooLargeUncompressed());
        } catch (CorruptBatchException e) {
            // The CRC matches, so the producer encoded the batch wrongly and a retry cannot succeed.
            return new Invalid(invalid(String.valueOf(e.getMessage())));
        } catch (CodecUnavailableException e) {
            return new Invalid(new Refusal(
                    ErrorCode.UNSUPPORTED_BATCH,
                    "the node cannot decompress the batch: " + e.getMessage(),
                    CodecUnavailableException.HINT));
        }
    }

    private @Nullable Refusal header() {
        if (batch.count() < 1) {
            return invalid("count " + batch.count() + ": a batch has at least one record");
        }
        if (batch.count() - 1 != batch.lastOffsetDelta()) {
            return invalid("count " + batch.count() + ", last offset delta " + batch.lastOffsetDelta()
                    + ": the delta must be the count minus one");
        }
        return batch.isControl() ? invalid("a control batch: only a broker writes them") : null;
    }

    private @Nullable Refusal headerOfCopy() {
        if (batch.isTransactional() || batch.isControl()) {
            return unsupported(
                    String.format("attributes 0x%04x: a copied batch must not be transactional", batch.attributes()));
        }
        if (batch.producerId() != RecordBatch.NO_PRODUCER_ID) {
            return invalid("producer id " + batch.producerId() + ": a copied batch has none");
        }
        return batch.offsets() < 1 || batch.count() < 0 || batch.count() > batch.offsets()
                ? invalid(batch.count() + " records do not fit into " + batch.offsets() + " offsets")
                : null;
    }

    private @Nullable Refusal producer() {
        // If the batch has no producer id, its epoch and sequence are ignored; kafkajs sends zeros for them.
        return batch.producerId() < 0 || (batch.producerEpoch() >= 0 && batch.baseSequence() >= 0)
                ? null
                : invalid("producer id " + batch.producerId() + ", epoch " + batch.producerEpoch() + ", sequence "
                        + batch.baseSequence() + ": a producer id requires an epoch and a sequence");
    }

    private void readRecords(boolean copy) {
        int count = batch.count();
        int lastOffsetDelta = batch.lastOffsetDelta();
        long baseTimestamp = batch.baseTimestamp();
        int maxRecordBytes = batch.compression() == CompressionCodec.NONE ? Integer.MAX_VALUE : rules.maxRecordBytes();
        // As in Kafka, a LogAppendTime flag set by the producer is normally just cleared. The flag is an error if the
        // batch has no timestamp, or if the topic uses LogAppendTime.
        boolean claimsAppendTime = !copy
                && batch.hasLogAppendTime()
                && (rules.logAppendTime() || batch.maxTimestamp() == RecordBatch.NO_TIMESTAMP);
        int index = 0;
        try (RecordStream records = new RecordStream(batch, maxUncompressedBytes)) {
            for (int previous = -1; index < count; index++) {
                records.begin();
                if (records.recordBytes() > maxRecordBytes) {
                    throw new CorruptBatchException(records.recordBytes()
                            + " bytes, but the topic's max.decompressed.message.bytes is " + maxRecordBytes);
                }
                int delta = records.offsetDelta();
                if ((delta <= previous || delta > lastOffsetDelta) && misnumbered == null) {
                    misnumbered = new RecordError(
                            index,
                            "offset delta " + delta + " is not above " + previous + " and at most " + lastOffsetDelta);
                }
                previous = delta;
                checkRecord(index, records.skipRest(), baseTimestamp + records.timestampDelta(), claimsAppendTime);
            }
            if (!records.atEnd()) {
                throw new CorruptBatchException("bytes remain after the last record");
            }
            uncompressedBytes = records.position();
        } catch (BoundedOutput.LimitExceededException e) {
            throw e;
        } catch (CorruptBatchException e) {
            throw new CorruptBatchException(
                    (index < count ? "record " + index + " of " + count : "count " + count) + ": " + e.getMessage(), e);
        }
    }

    private void checkRecord(int index, boolean hasKey, long timestamp, boolean claimsAppendTime) {
        maxTimestamp = Math.max(maxTimestamp, timestamp);
        if (errors.size() == maxErrors && invalidTimestamp != null) {
            return;
        }
        if (rules.keyRequired() && !hasKey) {
            addError(index, "it has no key, but the topic is compacted");
            return;
        }
        Refusal refusal = null;
        if (claimsAppendTime) {
            refusal = Refusal.of(ErrorCode.INVALID_TIMESTAMP, "timestamp type LogAppendTime: only a broker sets it");
        } else if (timestamp != RecordBatch.NO_TIMESTAMP && !rules.logAppendTime()) {
            refusal = rules.timestampCheck().apply(timestamp).orElse(null);
        }
        if (refusal != null) {
            addError(index, invalidTimestamp == null ? refusal.message() : "its timestamp is not allowed");
            invalidTimestamp = invalidTimestamp == null ? refusal : invalidTimestamp;
        }
    }

    private void addError(int index, String message) {
        if (errors.size() < maxErrors) {
            errors.add(new RecordError(index, message));
        }
    }

    private Result copied() {
        if (misnumbered != null) {
            return new Invalid(invalid(describe(misnumbered)));
        }
        boolean ownTimestamps = batch.count() > 0 && !batch.hasLogAppendTime();
        return withHeader(
                batch.attributes() & ~BatchLayout.UNDEFINED_BITS, ownTimestamps ? maxTimestamp : batch.maxTimestamp());
    }

    private Result produced() {
        if (invalidTimestamp != null) {
            return new Invalid(
                    new Refusal(invalidTimestamp.code(), invalidTimestamp.message(), invalidTimestamp.hint(), errors));
        }
        if (!errors.isEmpty()) {
            return new Invalid(new Refusal(
                    ErrorCode.INVALID_RECORD,
                    describe(errors.get(0)),
                    "give every record a key, or set cleanup.policy=delete",
                    errors));
        }
        CodecAndLevel target = rules.compression().orElse(CodecAndLevel.of(batch.compression()));
        // Of the producer's attribute flags, keep only the transactional bit. In particular, its delete horizon flag
        // would let compaction remove tombstones too early.
        int attributes = (batch.attributes() & BatchLayout.TRANSACTIONAL_BIT)
                | target.codec().id();
        if (target.codec() != batch.compression()) {
            return rewrite(target, attributes);
        }
        if (misnumbered == null) {
            return withHeader(attributes, maxTimestamp);
        }
        return target.codec() == CompressionCodec.NONE
                ? rewrite(target, attributes)
                : new Invalid(invalid(describe(misnumbered)));
    }

    private String describe(RecordError error) {
        return "record " + error.index() + " of " + batch.count() + ": " + error.message();
    }

    /** The batch itself if its header already has these values, otherwise a copy with a corrected header. */
    private Result withHeader(int attributes, long largestTimestamp) {
        if (attributes == batch.attributes()
                && largestTimestamp == batch.maxTimestamp()
                && batch.producerId() >= RecordBatch.NO_PRODUCER_ID) {
            return new Valid(batch.bytes());
        }
        return seal(ByteBuffer.allocate(batch.sizeInBytes()).put(batch.buffer()).flip(), attributes, largestTimestamp);
    }

    /** Re-encodes the records with offset deltas from 0, using the topic's compression. */
    private Result rewrite(CodecAndLevel target, int attributes) {
        boolean plain = target.codec() == CompressionCodec.NONE;
        // Compressors reserve room for their worst case, so the buffer may exceed the batch size limit. The exact limit
        // is checked after compression.
        int limit = rules.maxBytes() + Compression.MAX_RESERVE_BYTES;
        BoundedOutput out =
                new BoundedOutput(plain ? RecordBatch.HEADER_BYTES + uncompressedBytes : batch.sizeInBytes(), limit);
        out.reserve(RecordBatch.HEADER_BYTES);
        out.advance(RecordBatch.HEADER_BYTES);
        // A large batch gets the codec's default level: a slow level could take minutes, and cannot be interrupted.
        int level = target.isSlow() && uncompressedBytes > RecordBatch.DEFAULT_MAX_BYTES
                ? CodecAndLevel.of(target.codec()).level()
                : target.level();
        String rewritten = "with the topic's compression (" + target.codec() + ") the batch has ";
        try (OutputStream encoder = plain
                ? out
                : new BufferedOutputStream(Compression.of(target.codec()).encoder(level, uncompressedBytes, out))) {
            if (copyRecords(encoder) > RecordBatch.MAX_UNCOMPRESSED_BYTES) {
                return new Invalid(tooLargeUncompressed());
            }
        } catch (BoundedOutput.LimitExceededException e) {
            return new Invalid(tooLarge(rewritten + "too many bytes", rules.maxBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException("compressing in memory", e);
        }
        return out.size() > rules.maxBytes()
                ? new Invalid(tooLarge(rewritten + out.size() + " bytes", rules.maxBytes()))
                : seal(out.toBuffer().put(0, batch.buffer(), 0, RecordBatch.HEADER_BYTES), attributes, maxTimestamp);
    }

    /**
     * Writes the batch's records to {@code out} with consecutive offset deltas. Returns the number of bytes written.
     */
    private long copyRecords(OutputStream out) throws IOException {
        byte[] scratch = new byte[4096];
        long written = 0;
        try (RecordStream records = new RecordStream(batch, maxUncompressedBytes)) {
            for (int index = 0; index < batch.count(); index++) {
                records.begin();
                long length = 1 + Varints.sizeOf(records.timestampDelta()) + Varints.sizeOf(index) + records.rest();
                int at = Varints.write(scratch, 0, length);
                written += at + length;
                scratch[at++] = 0;
                at = Varints.write(scratch, at, records.timestampDelta());
                out.write(scratch, 0, Varints.write(scratch, at, index));
                records.copyRest(out, scratch);
            }
        }
        return written;
    }

    private Result seal(ByteBuffer copy, int attributes, long largestTimestamp) {
        copy.putInt(BatchLayout.LENGTH, copy.limit() - BatchLayout.LOG_OVERHEAD)
                .putShort(BatchLayout.ATTRIBUTES, (short) attributes)
                .putLong(BatchLayout.MAX_TIMESTAMP, largestTimestamp)
                .putLong(BatchLayout.PRODUCER_ID, Math.max(batch.producerId(), RecordBatch.NO_PRODUCER_ID));
        return new Valid(copy.putInt(BatchLayout.CRC, BatchLayout.crcOf(copy, copy.limit())));
    }

    private static Refusal tooLarge(String what, int maxBytes) {
        return new Refusal(
                ErrorCode.RECORD_TOO_LARGE,
                what + ": the topic takes at most " + maxBytes,
                maxBytes < RecordBatch.MAX_BYTES
                        ? "raise max.message.bytes of the topic, which allows batches of " + RecordBatch.MAX_BYTES
                                + " at most, or send smaller records"
                        : "send smaller records or smaller batches: no topic takes larger ones");
    }

    private static Refusal tooLargeUncompressed() {
        return new Refusal(
                ErrorCode.RECORD_TOO_LARGE,
                "the records of the batch have more than " + RecordBatch.MAX_UNCOMPRESSED_BYTES
                        + " bytes before compression",
                "send smaller records or smaller batches: no topic takes larger ones");
    }

    private static Refusal corrupt(String message) {
        return Refusal.of(ErrorCode.CORRUPT_BATCH, message);
    }

    private static Refusal invalid(String message) {
        return Refusal.of(ErrorCode.INVALID_RECORD, message);
    }

    private static Refusal unsupported(String message) {
        return Refusal.of(ErrorCode.UNSUPPORTED_BATCH, message);
    }
}
