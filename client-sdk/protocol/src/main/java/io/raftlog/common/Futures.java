package io.raftlog.common;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/** Additions to {@link CompletableFuture}. */
public final class Futures {
    private Futures() {}

    /** The original failure, without the exceptions in which futures wrap it. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /** The results for all items, in their order. Each batch begins when the one before is complete; a failure ends all. */
    public static <T, R> CompletableFuture<List<R>> inBatches(
            List<T> items, int batchSize, Function<T, CompletableFuture<R>> action) {
        List<R> results = new ArrayList<>();
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (int from = 0; from < items.size(); from += batchSize) {
            List<T> batch = items.subList(from, Math.min(items.size(), from + batchSize));
            done = done.thenCompose(before -> {
                List<CompletableFuture<R>> started = batch.stream().map(action).toList();
                return CompletableFuture.allOf(started.toArray(CompletableFuture[]::new))
                        .thenRun(() -> started.forEach(one -> results.add(one.join())));
            });
        }
        return done.thenApply(all -> List.copyOf(results));
    }

    /** The innermost cause. */
    public static Throwable rootCause(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root;
    }
}
