package io.raftlog.broker.metrics;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Supplies each scrape with the newest reports on groups. Lag needs a query to all partition leaders. If that is slow or
 * fails, the scrape gets the previous result, however long ago the last scrape was, because a gap would reset alerts.
 *
 * <p>Thread-safe.
 */
final class GroupReports<T> {
    private static final Duration MAX_WAIT = Duration.ofMillis(250);

    private final Supplier<CompletableFuture<List<T>>> query;
    private List<T> previous = List.of();
    private CompletableFuture<List<T>> current = CompletableFuture.completedFuture(previous);

    GroupReports(Supplier<CompletableFuture<List<T>>> query) {
        this.query = query;
    }

    /** @param coordinates whether this node is the group coordinator; no other node reports on groups */
    synchronized CompletableFuture<List<T>> next(boolean coordinates) {
        if (!coordinates) {
            current = CompletableFuture.completedFuture(List.of());
        } else if (current.isDone()) {
            previous = current.isCompletedExceptionally() ? previous : current.join();
            current = query.get();
        }
        List<T> fallback = previous;
        return current.exceptionally(failure -> fallback)
                .completeOnTimeout(fallback, MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    }
}
