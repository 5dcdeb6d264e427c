package io.raftlog.broker.listener.grpc;

import io.raftlog.eventloop.EventLoops;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads of a gRPC server. It runs the callbacks of calls, and keeps the event loops alive until the last has returned. A
 * callback may still be queued when the server has terminated, and gRPC logs an error if it then finds no event loop.
 *
 * <p>Thread-safe.
 */
final class CallThreads implements Executor {
    private final EventLoops loops;
    private final Executor executor;

    /** One for each unfinished callback, and one for the server. */
    private final AtomicInteger references = new AtomicInteger(1);

    /** @param executor runs the callbacks */
    CallThreads(EventLoops loops, Executor executor) {
        this.loops = loops.retain();
        this.executor = executor;
    }

    @Override
    public void execute(Runnable callback) {
        references.incrementAndGet();
        try {
            executor.execute(() -> {
                try {
                    callback.run();
                } finally {
                    release();
                }
            });
        } catch (RejectedExecutionException e) {
            release();
            throw e;
        }
    }

    /** Call it once, when the server has terminated. */
    void release() {
        if (references.decrementAndGet() == 0) {
            loops.release();
        }
    }
}
