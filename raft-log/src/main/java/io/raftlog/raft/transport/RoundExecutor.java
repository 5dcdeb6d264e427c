package io.raftlog.raft.transport;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs the tasks that write to one peer in their order. The frames of the tasks that have queued up leave with one write.
 *
 * <p>Thread-safe.
 */
final class RoundExecutor implements Executor {
    /** Bounds how long the first frame of a round waits for the last. */
    private static final int MAX_TASKS = 64;

    private final Executor threads;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();

    RoundExecutor(Executor threads) {
        this.threads = threads;
    }

    /** If the threads reject the round, the task runs with the next one. */
    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        schedule();
    }

    private void schedule() {
        if (!tasks.isEmpty() && scheduled.compareAndSet(false, true)) {
            try {
                threads.execute(this::drain);
            } catch (RuntimeException | Error e) {
                scheduled.set(false);
                throw e;
            }
        }
    }

    private void drain() {
        try {
            while (!tasks.isEmpty()) {
                FrameWriter.corked(() -> {
                    for (int i = 0; i < MAX_TASKS && !tasks.isEmpty(); i++) {
                        tasks.remove().run();
                    }
                });
            }
        } finally {
            scheduled.set(false);
            schedule();
        }
    }
}
