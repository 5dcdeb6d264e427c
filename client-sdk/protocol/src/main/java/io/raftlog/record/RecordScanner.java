package io.raftlog.record;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the offsets, timestamps and keys of a batch's records, and skips their values and headers. It holds only one
 * decompressed block in memory, so a node can read a batch that expands a thousandfold. Invalid bytes throw
 * {@link CorruptBatchException}.
 *
 * <p>Confined to one thread.
 */
public final class RecordScanner implements AutoCloseable {
    /**
     * The longest key that {@link #key} returns unchanged. A longer key is represented by its SHA-256 digest, padded
     * with zeros.
     */
    static final int MAX_KEY_BYTES = 64 << 10;

    private final RecordBatch batch;
    private final RecordStream records;
    private final boolean readsKeys;
    private ByteBuffer key = ByteBuffer.allocate(0);
    private int passed;
    private int offsetDelta = -1;
    private long restBytes;
    private boolean hasKey;
    private boolean hasValue;

    RecordScanner(RecordBatch batch, boolean readsKeys, int maxDecompressedBytes) {
        this.batch = batch;
        this.readsKeys = readsKeys;
        this.records = new RecordStream(batch, maxDecompressedBytes);
    }

    /** Creates a scanner for offsets and timestamps. */
    public static RecordScanner withoutKeys(RecordBatch batch) {
        return new RecordScanner(batch, false, RecordBatch.MAX_UNCOMPRESSED_BYTES);
    }

    public static RecordScanner withKeys(RecordBatch batch) {
        return new RecordScanner(batch, true, RecordBatch.MAX_UNCOMPRESSED_BYTES);
    }

    /** Moves to the next record, and checks all its fields. Returns false after the last one. */
    public boolean next() {
        if (passed >= batch.count()) {
            if (batch.count() < 0 || !records.atEnd()) {
                throw new CorruptBatchException(batch + ": the count does not match the records");
            }
            return false;
        }
        records.begin();
        if (records.offsetDelta() <= offsetDelta || records.offsetDelta() > batch.lastOffsetDelta()) {
            throw new CorruptBatchException(batch + ": offset delta " + records.offsetDelta() + " is not above "
                    + offsetDelta + " and at most " + batch.lastOffsetDelta());
        }
        offsetDelta = records.offsetDelta();
        restBytes = records.rest();
        if (readsKeys) {
            readKey();
            hasValue = records.skipValueAndHeaders();
        } else {
            records.skipRest();
        }
        passed++;
        return true;
    }

    private void readKey() {
        int length = records.fieldLength();
        hasKey = length >= 0;
        int size = Math.max(0, Math.min(length, MAX_KEY_BYTES + 1));
        key = size <= key.capacity() ? key.clear().limit(size) : ByteBuffer.allocate(size);
        if (length > MAX_KEY_BYTES) {
            MessageDigest digest = sha256();
            for (int left = length; left > 0; ) {
                ByteBuffer part = records.read(left);
                left -= part.remaining();
                digest.update(part);
            }
            Arrays.fill(key.array(), (byte) 0);
            key.put(0, digest.digest());
        } else {
            while (key.hasRemaining()) {
                key.put(records.read(key.remaining()));
            }
        }
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java platform has SHA-256", e);
        }
    }

    public long offset() {
        return batch.baseOffset() + offsetDelta;
    }

    public long timestamp() {
        return batch.hasLogAppendTime() ? batch.maxTimestamp() : batch.baseTimestamp() + timestampDelta();
    }

    /**
     * The record's key, valid until {@link #next}; null if it has none, or if the scanner reads no keys. A key above 64
     * KiB is replaced by its SHA-256, padded to 64 KiB plus one byte so that it cannot equal a shorter key. Two results
     * are therefore equal if and only if the keys are equal.
     */
    public @Nullable ByteBuffer key() {
        return hasKey ? key.slice(0, key.limit()) : null;
    }

    /** False for a tombstone. The result is valid only if the scanner reads keys. */
    boolean hasValue() {
        return hasValue;
    }

    long timestampDelta() {
        return records.timestampDelta();
    }

    /** The encoded size of the record's key, value and headers. */
    long restBytes() {
        return restBytes;
    }

    @Override
    public void close() {
        records.close();
    }
}
