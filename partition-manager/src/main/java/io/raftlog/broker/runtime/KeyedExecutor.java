package io.raftlog.broker.runtime;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Runs the tasks of each key one at a time, in their order. Only one task of a key is in the executor's queue, so the
 * keys are served round-robin, and a long queue of one key does not delay the others.
 *
 * <p>Thread-safe.
 */
public final class KeyedExecutor {
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final Executor executor;
    /** For each key with unfinished tasks, a future that completes when the key's last task has finished. */
    private final Map<Object, CompletableFuture<?>> tails = new ConcurrentHashMap<>();

    public KeyedExecutor(Executor executor) {
        this.executor = executor;
    }

    /** The underlying executor, on which a task can continue after an asynchronous wait. */
    public Executor executor() {
        return executor;
    }

    /** Whether the key has no unfinished task. */
    public boolean isIdle(Object key) {
        return !tails.containsKey(key);
    }

    /** Starts a task once the futures of the key's earlier tasks have completed. Cancelling the result has no effect. */
    public <R> CompletableFuture<R> submit(Object key, Supplier<CompletableFuture<R>> task) {
        CompletableFuture<Void> finished = new CompletableFuture<>();
        CompletableFuture<?> tail = tails.put(key, finished);
        return (tail == null ? DONE : tail)
                .thenComposeAsync(previous -> task.get(), executor)
                .whenComplete((result, failure) -> {
                    tails.remove(key, finished);
                    finished.complete(null);
                })
                // Return a copy. Cancelling the original future would skip the callback above, and the key's later
                // tasks would never start.
                .copy();
    }

    /** Runs a synchronous task once the key's earlier tasks have completed. */
    public <R> CompletableFuture<R> supply(Object key, Supplier<R> task) {
        return submit(key, () -> CompletableFuture.completedFuture(task.get()));
    }
}
