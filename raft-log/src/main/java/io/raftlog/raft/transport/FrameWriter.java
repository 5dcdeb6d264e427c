package io.raftlog.raft.transport;

import java.io.IOException;
import java.io.OutputStream;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;

/**
 * Lets many threads write frames to one connection, without a dedicated writer thread. If no other thread is writing,
 * the caller writes its own frame and all frames that arrive meanwhile. So a single frame needs no thread switch, and
 * frames of many groups share a system call.
 *
 * <p>Thread-safe. Frames of one thread are written in the order of its calls.
 */
final class FrameWriter {
    private static final int BUFFER_BYTES = 64 << 10;
    private static final long IDLE = -1;
    private static final ThreadLocal<Set<FrameWriter>> CORKED = new ThreadLocal<>();

    private final ConcurrentLinkedQueue<Frame> queue = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean writing = new AtomicBoolean();
    private final CodedOutputStream buffer;
    private final OutputStream out;
    private final Consumer<IOException> onFailure;
    private final AtomicLong unwrittenBytes = new AtomicLong();
    private volatile long busySinceNanos = IDLE;
    private volatile boolean failed;

    /** @param onFailure called once, by the thread whose write failed; later frames are dropped */
    FrameWriter(OutputStream out, Consumer<IOException> onFailure) {
        this.out = out;
        this.buffer = CodedOutputStream.newInstance(out, BUFFER_BYTES);
        this.onFailure = onFailure;
    }

    void write(Frame frame) {
        if (failed) {
            return;
        }
        unwrittenBytes.addAndGet(frame.weight());
        queue.add(frame);
        Set<FrameWriter> corked = CORKED.get();
        if (corked == null) {
            flush();
        } else {
            corked.add(this);
        }
    }

    /** Runs a task, and writes the frames of its thread only when it ends. The task must not wait for a reply. */
    static void corked(Runnable task) {
        Set<FrameWriter> writers = new HashSet<>();
        CORKED.set(writers);
        try {
            task.run();
        } finally {
            CORKED.remove();
            writers.forEach(FrameWriter::flush);
        }
    }

    private void flush() {
        // Check the queue again after clearing the flag. Another thread may have added a frame in the meantime and
        // failed to acquire the flag.
        while (!queue.isEmpty() && writing.compareAndSet(false, true)) {
            try {
                writeQueued();
            } finally {
                writing.set(false);
            }
        }
    }

    /** Returns the total size of the frames that are queued but not yet written. */
    long unwrittenBytes() {
        return unwrittenBytes.get();
    }

    /** How long the current write has been blocked; 0 if there is none. */
    long busyNanos() {
        long since = busySinceNanos;
        return since == IDLE ? 0 : System.nanoTime() - since;
    }

    private void writeQueued() {
        if (failed) {
            queue.clear();
            return;
        }
        busySinceNanos = System.nanoTime();
        try {
            for (Frame frame = queue.poll(); frame != null; frame = queue.poll()) {
                unwrittenBytes.addAndGet(-frame.weight());
                busySinceNanos = System.nanoTime();
                frame.writeTo(buffer);
            }
            buffer.flush();
            out.flush();
        } catch (IOException | RuntimeException e) {
            failed = true;
            queue.clear();
            onFailure.accept(e instanceof IOException io ? io : new IOException(e));
        } finally {
            busySinceNanos = IDLE;
        }
    }
}
