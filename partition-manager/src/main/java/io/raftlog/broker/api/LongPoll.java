package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestTimer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A request that runs in rounds, and waits between them for a change, until it has a result or its wait is over.
 *
 * <p>Rounds run one at a time on the executor. A change, the timer or a cancellation may end the wait from any thread.
 */
abstract class LongPoll<R> {
    /** How often a request that waits checks what no event reports, such as whether its caller still has the permission. */
    static final Duration RECHECK_INTERVAL = Duration.ofSeconds(2);

    /**
     * Cancels the changes that have not happened. {@link CompletableFuture#cancel} would record a stack trace for each, and {@code
     * whenComplete} another one. A fetch has a change for each partition that it names.
     */
    @SuppressWarnings("StaticAssignmentOfThrowable") // It is never thrown.
    private static final CancellationException NO_LONGER_AWAITED = new CancellationException();

    final Executor executor;
    final CompletableFuture<R> reply = new CompletableFuture<>();
    private volatile boolean expired;
    private volatile RequestTimer.@Nullable Alarm recheck;
    private volatile Runnable wake = () -> {};

    LongPoll(Executor executor) {
        this.executor = executor;
    }

    /** Runs a round, which must complete {@link #reply} sooner or later, or call {@link #await}. */
    abstract void poll();

    /** Whether the wait is over, so that the current round is the last. */
    final boolean isExpired() {
        return expired;
    }

    /** @param rechecks whether a round runs at least every {@link #RECHECK_INTERVAL} */
    final CompletableFuture<R> start(RequestTimer timer, Duration maxWait, boolean rechecks) {
        if (maxWait.isZero()) {
            expired = true;
        } else {
            waitFor(timer, maxWait);
            if (rechecks && maxWait.compareTo(RECHECK_INTERVAL) > 0) {
                recheckLater(timer);
            }
        }
        executor.execute(this::run);
        return reply;
    }

    /** Begins the wait, or another one after it is over. */
    final void waitFor(RequestTimer timer, Duration wait) {
        expired = false;
        RequestTimer.Alarm alarm = timer.after(wait, () -> {
            expired = true;
            wake.run();
        });
        reply.whenComplete((done, failure) -> {
            alarm.cancel();
            Optional.ofNullable(recheck).ifPresent(RequestTimer.Alarm::cancel);
            wake.run();
        });
    }

    private void recheckLater(RequestTimer timer) {
        recheck = timer.after(RECHECK_INTERVAL, () -> {
            if (!reply.isDone()) {
                recheckLater(timer);
                wake.run();
            }
        });
    }

    private void run() {
        if (!reply.isDone()) {
            poll();
        }
    }

    /** Runs the next round after the first of these changes, and cancels the others. */
    final void await(List<CompletableFuture<Void>> changes) {
        AtomicBoolean woken = new AtomicBoolean();
        Runnable wakeOnce = () -> {
            if (woken.compareAndSet(false, true)) {
                changes.forEach(change -> change.completeExceptionally(NO_LONGER_AWAITED));
                executor.execute(this::run);
            }
        };
        wake = wakeOnce;
        changes.forEach(change -> change.handle((done, failure) -> {
            wakeOnce.run();
            return null;
        }));
        if (expired || reply.isDone()) {
            wakeOnce.run();
        }
    }
}
