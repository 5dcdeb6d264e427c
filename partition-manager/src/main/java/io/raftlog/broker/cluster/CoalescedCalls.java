package io.raftlog.broker.cluster;

import io.raftlog.broker.runtime.RequestTimer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares one execution of an expensive action among concurrent callers. A caller gets the result of an execution that
 * started after its call. One execution runs at a time, with a pause between two.
 *
 * <p>Thread-safe.
 */
final class CoalescedCalls {
    private final Supplier<CompletableFuture<Void>> round;
    private final RequestTimer timer;
    private final Duration pause;
    private boolean busy;
    private @Nullable CompletableFuture<Void> following;

    CoalescedCalls(Supplier<CompletableFuture<Void>> round, RequestTimer timer, Duration pause) {
        this.round = round;
        this.timer = timer;
        this.pause = pause;
    }

    /** Completes with the next execution that starts. */
    CompletableFuture<Void> next() {
        CompletableFuture<Void> mine;
        synchronized (this) {
            if (following == null) {
                following = new CompletableFuture<>();
            }
            mine = following;
            if (busy) {
                return mine.copy();
            }
            busy = true;
            following = null;
        }
        run(mine);
        return mine.copy();
    }

    private void run(CompletableFuture<Void> asked) {
        round.get().whenComplete((done, failure) -> {
            timer.after(pause, this::afterPause);
            if (failure == null) {
                asked.complete(null);
            } else {
                asked.completeExceptionally(failure);
            }
        });
    }

    private void afterPause() {
        CompletableFuture<Void> waiting;
        synchronized (this) {
            waiting = following;
            following = null;
            busy = waiting != null;
        }
        if (waiting != null) {
            run(waiting);
        }
    }
}
