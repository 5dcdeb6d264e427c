package io.raftlog.log.disk;

import java.nio.ByteBuffer;
import java.util.concurrent.ArrayBlockingQueue;

/**
 * A small pool of direct buffers for file I/O, shared by all threads.
 *
 * <p>Thread-safe.
 */
public final class StagingBuffers {

    private static final int BUFFER_BYTES = 256 * 1024;
    private static final int MAX_IDLE = 16;

    private static final ArrayBlockingQueue<ByteBuffer> IDLE = new ArrayBlockingQueue<>(MAX_IDLE);

    private StagingBuffers() {}

    /** Returns a cleared buffer from the pool, or allocates one if the pool is empty. */
    public static ByteBuffer acquire() {
        ByteBuffer idle = IDLE.poll();
        return idle == null ? ByteBuffer.allocateDirect(BUFFER_BYTES) : idle.clear();
    }

    public static void release(ByteBuffer buffer) {
        // If the pool is full, the buffer is left to the garbage collector.
        IDLE.offer(buffer);
    }
}
