package io.raftlog.record;

import static io.raftlog.record.RecordBatch.HEADER_BYTES;
import static io.raftlog.record.RecordBatch.MAX_UNCOMPRESSED_BYTES;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds one batch. Records are encoded when they are added.
 *
 * <p>Confined to one thread.
 */
public final class RecordBatchBuilder {
    /**
     * The initial size of the builder's array, or the batch size limit if that is smaller. The array doubles as needed,
     * up to that limit.
     */
    public static final int FIRST_CAPACITY = 4 << 10;

    private static final byte[] RELEASED = {};
    private static final byte[][] NO_HEADER_KEYS = {};

    private final CompressionCodec codec;
    private final int maxBytes;
    private final ByteArrays arrays;

    private byte[] bytes;
    private int size = HEADER_BYTES;
    private int count;
    private long baseTimestamp = RecordBatch.NO_TIMESTAMP;
    private long maxTimestamp = RecordBatch.NO_TIMESTAMP;

    private byte @Nullable [] built;
    private int builtSize;
    private CompressionCodec builtCodec = CompressionCodec.NONE;

    /**
     * @param maxBytes the size at which the batch is full, before compression and including the header; a larger record
     *     gets a batch of its own, up to {@link RecordBatch#MAX_UNCOMPRESSED_BYTES}
     */
    public RecordBatchBuilder(CompressionCodec codec, int maxBytes) {
        this(codec, maxBytes, ByteArrays.FROM_HEAP);
    }

    /** Creates a builder that takes its arrays from {@code arrays}, which may pool them. */
    public RecordBatchBuilder(CompressionCodec codec, int maxBytes, ByteArrays arrays) {
        if (maxBytes < HEADER_BYTES || maxBytes > MAX_UNCOMPRESSED_BYTES) {
            throw new IllegalArgumentException(
                    "maxBytes " + maxBytes + " is not in " + HEADER_BYTES + ".." + MAX_UNCOMPRESSED_BYTES);
        }
        this.codec = codec;
        this.maxBytes = maxBytes;
        this.arrays = arrays;
        this.bytes = arrays.take(Math.min(maxBytes, FIRST_CAPACITY));
    }

    /** An upper bound for the size of a batch with only this record, before compression. */
    public static long upperBound(@Nullable ByteBuffer key, @Nullable ByteBuffer value, List<RecordHeader> headers) {
        // The numbers are the maximum encoded sizes of these fields: length, attributes, timestamp delta, offset delta,
        // key length, value length and header count.
        long maxSize = HEADER_BYTES + 5 + 1 + 10 + 5 + 5 + 5 + 5;
        maxSize += (key == null ? 0 : key.remaining()) + (long) (value == null ? 0 : value.remaining());
        for (RecordHeader header : headers) {
            ByteBuffer headerValue = header.value();
            maxSize += 10 + 3L * header.key().length() + (headerValue == null ? 0 : headerValue.remaining());
        }
        return maxSize;
    }

    /**
     * Adds a record. Returns false, and changes nothing, if the batch would exceed its size; the first record is always
     * accepted. The positions of the buffers do not change.
     *
     * @param timestampMs milliseconds since 1970; −1 for none
     * @throws IllegalArgumentException if the record fits into no batch, or the timestamp is below −1
     */
    public boolean tryAppend(
            long timestampMs, @Nullable ByteBuffer key, @Nullable ByteBuffer value, List<RecordHeader> headers) {
        if (built != null) {
            throw new IllegalStateException("the batch is already built");
        }
        if (timestampMs < RecordBatch.NO_TIMESTAMP) {
            throw new IllegalArgumentException("timestamp " + timestampMs + " is negative");
        }
        long timestampDelta = count == 0 ? 0 : timestampMs - baseTimestamp;
        byte[][] headerKeys = headers.isEmpty() ? NO_HEADER_KEYS : encodeKeys(headers);
        long body = 1L
                + Varints.sizeOf(timestampDelta)
                + Varints.sizeOf(count)
                + sizeOf(key)
                + sizeOf(value)
                + sizeOf(headers, headerKeys);
        long end = size + Varints.sizeOf(body) + body;
        if (end > maxBytes && count > 0) {
            return false;
        }
        if (end > MAX_UNCOMPRESSED_BYTES) {
            throw new IllegalArgumentException("a record of " + body + " bytes exceeds the maximum batch size of "
                    + MAX_UNCOMPRESSED_BYTES + " bytes");
        }
        reserve((int) end);

        int at = Varints.write(bytes, size, (int) body);
        bytes[at++] = 0;
        at = Varints.write(bytes, at, timestampDelta);
        at = Varints.write(bytes, at, count);
        at = write(at, key);
        at = write(at, value);
        size = write(at, headers, headerKeys);

        if (count == 0) {
            baseTimestamp = timestampMs;
        }
        maxTimestamp = Math.max(maxTimestamp, timestampMs);
        count++;
        return true;
    }

    public int count() {
        return count;
    }

    /** The current size of the batch before compression, including the header. No built batch is larger. */
    public int sizeInBytes() {
        return size;
    }

    /**
     * Completes the batch with base offset 0, leader epoch −1, and the given producer id, epoch and sequence. All three
     * are −1 for a batch without a producer. If compression does not make the records smaller, they are stored
     * uncompressed.
     *
     * <p>May be called again with a different producer id, epoch or sequence, without compressing again. Buffers
     * returned by earlier calls do not change, because they may still be in flight. The caller must not modify them.
     */
    public ByteBuffer build(long producerId, short producerEpoch, int baseSequence) {
        return build(producerId, producerEpoch, baseSequence, false);
    }

    /**
     * Like {@link #build(long, short, int)}. A {@code transactional} batch belongs to its producer's open transaction.
     */
    public ByteBuffer build(long producerId, short producerEpoch, int baseSequence, boolean transactional) {
        if (count == 0) {
            throw new IllegalStateException("a batch without records");
        }
        boolean none = producerId == RecordBatch.NO_PRODUCER_ID
                && producerEpoch == RecordBatch.NO_PRODUCER_EPOCH
                && baseSequence == RecordBatch.NO_SEQUENCE;
        if (!none && (producerId < 0 || producerEpoch < 0 || baseSequence < 0)) {
            throw new IllegalArgumentException("producer id " + producerId + ", epoch " + producerEpoch + ", sequence "
                    + baseSequence + " are neither all -1 nor all set");
        }
        byte[] batch = built;
        batch = batch == null ? compress() : Arrays.copyOf(batch, builtSize);
        built = batch;
        int attributes = builtCodec.id() | (transactional ? BatchLayout.TRANSACTIONAL_BIT : 0);
        return stamp(ByteBuffer.wrap(batch, 0, builtSize), (short) attributes, producerId, producerEpoch, baseSequence);
    }

    /**
     * Releases the builder's array for reuse, which invalidates the buffer returned by the first {@link #build}. The
     * builder must not be used afterwards.
     */
    public void release() {
        byte[] last = bytes;
        bytes = RELEASED;
        count = 0;
        arrays.release(last);
    }

    private byte[] compress() {
        if (codec != CompressionCodec.NONE) {
            BoundedOutput out = new BoundedOutput(size / 2, Integer.MAX_VALUE);
            out.reserve(HEADER_BYTES);
            out.advance(HEADER_BYTES);
            Compression.of(codec).compress(bytes, HEADER_BYTES, size, out);
            if (out.size() < size) {
                arrays.release(bytes);
                bytes = out.array();
                builtSize = out.size();
                builtCodec = codec;
                return bytes;
            }
        }
        builtSize = size;
        return bytes;
    }

    private ByteBuffer stamp(
            ByteBuffer batch, short attributes, long producerId, short producerEpoch, int baseSequence) {
        batch.putLong(BatchLayout.BASE_OFFSET, 0)
                .putInt(BatchLayout.LENGTH, builtSize - BatchLayout.LOG_OVERHEAD)
                .putInt(BatchLayout.LEADER_EPOCH, RecordBatch.NO_LEADER_EPOCH)
                .put(BatchLayout.MAGIC, BatchLayout.MAGIC_V2)
                .putShort(BatchLayout.ATTRIBUTES, attributes)
                .putInt(BatchLayout.LAST_OFFSET_DELTA, count - 1)
                .putLong(BatchLayout.BASE_TIMESTAMP, baseTimestamp)
                .putLong(BatchLayout.MAX_TIMESTAMP, maxTimestamp)
                .putLong(BatchLayout.PRODUCER_ID, producerId)
                .putShort(BatchLayout.PRODUCER_EPOCH, producerEpoch)
                .putInt(BatchLayout.BASE_SEQUENCE, baseSequence)
                .putInt(BatchLayout.COUNT, count);
        return batch.putInt(BatchLayout.CRC, BatchLayout.crcOf(batch, builtSize));
    }

    private void reserve(int end) {
        if (end > bytes.length) {
            byte[] larger = arrays.take(Math.max(end, Math.min(2 * bytes.length, maxBytes)));
            System.arraycopy(bytes, 0, larger, 0, size);
            arrays.release(bytes);
            bytes = larger;
        }
    }

    private static byte[][] encodeKeys(List<RecordHeader> headers) {
        byte[][] keys = new byte[headers.size()][];
        for (int i = 0; i < keys.length; i++) {
            keys[i] = headers.get(i).key().getBytes(StandardCharsets.UTF_8);
        }
        return keys;
    }

    private static long sizeOf(@Nullable ByteBuffer field) {
        int length = field == null ? -1 : field.remaining();
        return Varints.sizeOf(length) + (long) Math.max(length, 0);
    }

    private static long sizeOf(List<RecordHeader> headers, byte[][] keys) {
        long sum = Varints.sizeOf(keys.length);
        for (int i = 0; i < keys.length; i++) {
            sum += Varints.sizeOf(keys[i].length)
                    + keys[i].length
                    + sizeOf(headers.get(i).value());
        }
        return sum;
    }

    private int write(int position, @Nullable ByteBuffer field) {
        if (field == null) {
            return Varints.write(bytes, position, -1);
        }
        int length = field.remaining();
        int at = Varints.write(bytes, position, length);
        field.get(field.position(), bytes, at, length);
        return at + length;
    }

    private int write(int position, List<RecordHeader> headers, byte[][] keys) {
        int at = Varints.write(bytes, position, keys.length);
        for (int i = 0; i < keys.length; i++) {
            at = Varints.write(bytes, at, keys[i].length);
            System.arraycopy(keys[i], 0, bytes, at, keys[i].length);
            at = write(at + keys[i].length, headers.get(i).value());
        }
        return at;
    }
}
