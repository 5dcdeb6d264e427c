package io.raftlog.partition;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Holds the high watermark (the first offset that is not known to be committed) and the readers that wait for it to
 * advance. A second instance tracks the last stable offset.
 *
 * <p>Thread-safe; advanced by one thread at a time.
 */
final class HighWatermark {
    private record Waiter(long offset, CompletableFuture<Void> reached) {}

    private final Set<Waiter> waiters = new HashSet<>();
    private final Executor executor;
    private volatile long offset;

    /** @param executor wakes the readers, except after {@link #advance} */
    HighWatermark(Executor executor, long offset) {
        this.executor = executor;
        this.offset = offset;
    }

    long offset() {
        return offset;
    }

    /** Wakes the readers within this call, which spares each write a switch between threads. Their continuations must not block. */
    void advance(long to) {
        if (to < offset) {
            throw new IllegalStateException("the readable offset would decrease from " + offset + " to " + to);
        }
        offset = to;
        wake(false, Runnable::run);
    }

    /** Sets the offset after a truncation or a seed, which may lower it. */
    void reset(long to) {
        offset = to;
        wake(false, executor);
    }

    /** Wakes all waiting readers. Called when this replica becomes or ceases to be the leader. */
    void wakeAll() {
        wake(true, executor);
    }

    private void wake(boolean all, Executor waker) {
        List<Waiter> reached = new ArrayList<>();
        synchronized (waiters) {
            waiters.removeIf(waiter -> {
                boolean wakes = all || waiter.offset() < offset;
                if (wakes) {
                    reached.add(waiter);
                }
                return wakes;
            });
        }
        if (!reached.isEmpty()) {
            waker.execute(() -> reached.forEach(waiter -> waiter.reached().complete(null)));
        }
    }

    /** Returns a future that completes once the offset exceeds {@code wanted}. Cancel the future to stop waiting. */
    CompletableFuture<Void> above(long wanted) {
        var waiter = new Waiter(wanted, new CompletableFuture<>());
        synchronized (waiters) {
            if (wanted < offset) {
                return CompletableFuture.completedFuture(null);
            }
            waiters.add(waiter);
        }
        // Most waits are cancelled, and whenComplete would wrap each cancellation in an exception with a stack trace.
        waiter.reached().exceptionally(cancelled -> {
            synchronized (waiters) {
                waiters.remove(waiter);
            }
            return null;
        });
        return waiter.reached();
    }
}
