package io.raftlog.client.internal.producer;

import io.raftlog.record.ByteArrays;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Accumulates the records of one partition in an open batch, and queues closed batches in order. Only closed batches
 * are sent, so a batch never overtakes an older one.
 *
 * <p>Thread-safe. The lock is held only briefly, at most to copy a record.
 */
final class PartitionBuffer {
    /** The result of adding a record. */
    enum Added {
        TO_OPEN_BATCH,
        /** The record started a new batch. The caller must make sure that this batch is sent in time. */
        AS_FIRST,
        /** The previous batch was full and has been closed, and the record started a new batch. */
        AFTER_FULL_BATCH,
        /** The record was rejected because the buffer is closed. */
        NOT_ADDED
    }

    private final CompressionCodec codec;
    private final ByteArrays arrays;
    private final long deliveryTimeoutNanos;
    private final Queue<ProducerBatch> closed = new ArrayDeque<>();
    private int batchBytes;
    private @Nullable RecordBatchBuilder open;
    private List<DeliveryCallback> deliveries = new ArrayList<>();
    private long reservedBytes;
    private long openedAtNanos;
    private boolean closedForAppends;

    PartitionBuffer(CompressionCodec codec, int batchBytes, ByteArrays arrays, long deliveryTimeoutNanos) {
        this.codec = codec;
        this.arrays = arrays;
        this.batchBytes = batchBytes;
        this.deliveryTimeoutNanos = deliveryTimeoutNanos;
    }

    /** Adds a record. The caller has reserved {@code bytes} of the memory budget for it. */
    synchronized Added add(
            long timestampMs,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            List<RecordHeader> headers,
            DeliveryCallback delivery,
            long bytes,
            long nowNanos) {
        if (closedForAppends) {
            return Added.NOT_ADDED;
        }
        Added added = Added.TO_OPEN_BATCH;
        RecordBatchBuilder batch = open;
        if (batch == null) {
            batch = begin(nowNanos);
            added = Added.AS_FIRST;
        }
        if (!batch.tryAppend(timestampMs, key, value, headers)) {
            close(batch);
            batch = begin(nowNanos);
            added = Added.AFTER_FULL_BATCH;
            // This cannot fail: an empty batch accepts any record up to the maximum record size.
            batch.tryAppend(timestampMs, key, value, headers);
        }
        deliveries.add(delivery);
        reservedBytes += bytes;
        return added;
    }

    /** Takes the oldest closed batch; null if there is none. */
    synchronized @Nullable ProducerBatch takeClosed() {
        return closed.poll();
    }

    /** Closes the open batch even if it is not full. Returns false if there is no open batch. */
    synchronized boolean closeOpen() {
        RecordBatchBuilder batch = open;
        if (batch != null) {
            close(batch);
        }
        return batch != null;
    }

    /** Like {@link #closeOpen()}, but only if the batch is at least {@code minAgeNanos} old. */
    synchronized boolean closeOpen(long minAgeNanos, long nowNanos) {
        return nowNanos - openedAtNanos >= minAgeNanos && closeOpen();
    }

    /** Sets the size of batches that are opened from now on. */
    synchronized void batchBytes(int bytes) {
        batchBytes = bytes;
    }

    /** The age of the open batch; −1 if there is none. */
    synchronized long openAgeNanos(long nowNanos) {
        return open == null ? -1 : Math.max(0, nowNanos - openedAtNanos);
    }

    /** Rejects further records. Batches that are already buffered can still be taken. */
    synchronized void closeForAppends() {
        closedForAppends = true;
    }

    private RecordBatchBuilder begin(long nowNanos) {
        RecordBatchBuilder batch = new RecordBatchBuilder(codec, batchBytes, arrays);
        open = batch;
        openedAtNanos = nowNanos;
        return batch;
    }

    private void close(RecordBatchBuilder batch) {
        closed.add(new ProducerBatch(batch, deliveries, reservedBytes, openedAtNanos + deliveryTimeoutNanos));
        open = null;
        deliveries = new ArrayList<>();
        reservedBytes = 0;
    }
}
