package io.raftlog.client.internal.producer;

import io.raftlog.record.ByteArrays;
import io.raftlog.record.RecordBatchBuilder;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;

/**
 * A pool of byte arrays for batches, which avoids the cost of zeroing new arrays. A batch doubles its array as it
 * grows, and the pool keeps a few arrays of each of these sizes. The pool takes at most an eighth of the producer's
 * buffer size, but has room for at least one array of each size.
 *
 * <p>Thread-safe.
 */
final class BatchArrays implements ByteArrays {
    private static final int BUFFER_PER_LENGTH = 24;

    private final Map<Integer, Queue<byte[]>> free = new HashMap<>();

    BatchArrays(int batchBytes, long bufferBytes) {
        // The sizes double, so a set of one array per size takes less than 3 * batchBytes. The pool may take an eighth
        // of the buffer, so BUFFER_PER_LENGTH is 3 * 8 = 24.
        int perLength = (int) Math.max(1, Math.min(1_000, bufferBytes / BUFFER_PER_LENGTH / batchBytes));
        for (int length = RecordBatchBuilder.FIRST_CAPACITY; length < batchBytes; length *= 2) {
            free.put(length, new ArrayBlockingQueue<>(perLength));
        }
        free.put(batchBytes, new ArrayBlockingQueue<>(perLength));
    }

    @Override
    public byte[] take(int length) {
        Queue<byte[]> fitting = free.get(length);
        byte[] used = fitting == null ? null : fitting.poll();
        return used == null ? new byte[length] : used;
    }

    @Override
    public void release(byte[] array) {
        Queue<byte[]> fitting = free.get(array.length);
        if (fitting != null) {
            // If the pool is full, the array is left to the garbage collector.
            fitting.offer(array);
        }
    }
}
