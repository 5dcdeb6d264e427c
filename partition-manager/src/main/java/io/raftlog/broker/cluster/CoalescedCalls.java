package io.raftlog.broker.cluster;

import io.raftlog.broker.runtime.RequestTimer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares one execution of an expensive action among concurrent callers. A caller gets the result of an execution that
 * started after its call. One execution runs at a time, with a minimum interval between executions.
 *
 * <p>Thread-safe.
 */
final class CoalescedCalls {
    private final Supplier<CompletableFuture<Void>> action;
    private final RequestTimer timer;
    private final Duration minInterval;
    private boolean inFlight;
    private @Nullable CompletableFuture<Void> pending;

    CoalescedCalls(Supplier<CompletableFuture<Void>> action, RequestTimer timer, Duration minInterval) {
        this.action = action;
        this.timer = timer;
        this.minInterval = minInterval;
    }

    /** Returns a future for the result of the next execution that starts after this call. */
    CompletableFuture<Void> next() {
        CompletableFuture<Void> result;
        synchronized (this) {
            if (pending == null) {
                pending = new CompletableFuture<>();
            }
            result = pending;
            if (inFlight) {
                return result.copy();
            }
            inFlight = true;
            pending = null;
        }
        run(result);
        return result.copy();
    }

    private void run(CompletableFuture<Void> result) {
        action.get().whenComplete((done, failure) -> {
            timer.after(minInterval, this::runPending);
            if (failure == null) {
                result.complete(null);
            } else {
                result.completeExceptionally(failure);
            }
        });
    }

    private void runPending() {
        CompletableFuture<Void> waiting;
        synchronized (this) {
            waiting = pending;
            pending = null;
            inFlight = waiting != null;
        }
        if (waiting != null) {
            run(waiting);
        }
    }
}
