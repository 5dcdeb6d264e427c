package io.raftlog.common;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/** Additions to {@link CompletableFuture}. */
public final class Futures {
    private Futures() {}

    /** Unwraps {@link CompletionException} and {@link ExecutionException}, and returns the underlying cause. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /** The results of all futures, in their order. Completes when all have completed, and fails if any has failed. */
    public static <T> CompletableFuture<List<T>> all(Collection<? extends CompletableFuture<? extends T>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new))
                .thenApply(
                        done -> futures.stream().<T>map(CompletableFuture::join).toList());
    }

    /**
     * Applies the action to all items, {@code batchSize} at a time, and returns the results in their order. No further
     * batch starts after a failure.
     */
    public static <T, R> CompletableFuture<List<R>> inBatches(
            List<T> items, int batchSize, Function<T, CompletableFuture<R>> action) {
        List<R> results = new ArrayList<>();
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (int from = 0; from < items.size(); from += batchSize) {
            List<T> batch = items.subList(from, Math.min(items.size(), from + batchSize));
            done = done.thenCompose(previous -> all(batch.stream().map(action).toList()))
                    .thenAccept(results::addAll);
        }
        // List.copyOf would refuse the null that a future of Void completes with.
        return done.thenApply(all -> Collections.unmodifiableList(results));
    }

    /** Like {@code source.thenApply(mapper)}, but cancelling the result also cancels the source. */
    public static <T, R> CompletableFuture<R> mapCancellable(
            CompletableFuture<T> source, Function<? super T, ? extends R> mapper) {
        CompletableFuture<R> mapped = source.thenApply(mapper);
        if (!mapped.isDone()) {
            mapped.whenComplete((result, failure) -> {
                if (mapped.isCancelled()) {
                    source.cancel(false);
                }
            });
        }
        return mapped;
    }
}
