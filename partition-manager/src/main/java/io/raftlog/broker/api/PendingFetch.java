package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.log.StoredBatches;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A fetch in progress. If a {@link FetchRound} finds too few bytes, the fetch waits for a high watermark to advance and
 * runs another round. No records are read until enough bytes are available or the wait is over.
 *
 * <p>Rounds run one at a time on the executor. A high watermark, the timer or a cancellation may end the wait from any
 * thread.
 */
final class PendingFetch<B> {
    /**
     * How often a fetch that waits checks that its reader still has the permission, and that this replica should still
     * serve the reader's rack.
     */
    static final Duration RECHECK_INTERVAL = Duration.ofSeconds(2);

    private final FetchRequest request;
    private final FetchRound.Order order;
    private final FetchRound.Replicas replicas;
    private final Function<FetchReply<StoredBatches>, FetchReply<B>> delivery;
    private final Executor executor;
    private final CompletableFuture<FetchReply<B>> reply = new CompletableFuture<>();
    private volatile boolean expired;
    private volatile RequestTimer.@Nullable Alarm recheck;
    private volatile Runnable wake = () -> {};

    /** @param delivery creates the reply from the batches that were found, on the executor */
    PendingFetch(
            FetchRequest request,
            FetchRound.Order order,
            FetchRound.Replicas replicas,
            Function<FetchReply<StoredBatches>, FetchReply<B>> delivery,
            Executor executor) {
        this.request = request;
        this.order = order;
        this.replicas = replicas;
        this.delivery = delivery;
        this.executor = executor;
    }

    CompletableFuture<FetchReply<B>> start(RequestTimer timer) {
        if (request.maxWait().isZero()) {
            expired = true;
        } else {
            RequestTimer.Alarm alarm = timer.after(request.maxWait(), () -> {
                expired = true;
                wake.run();
            });
            reply.whenComplete((done, failure) -> {
                alarm.cancel();
                Optional.ofNullable(recheck).ifPresent(RequestTimer.Alarm::cancel);
                wake.run();
            });
            if (request.maxWait().compareTo(RECHECK_INTERVAL) > 0
                    && (request.reader().isRestricted() || request.hasRack())) {
                recheckLater(timer);
            }
        }
        executor.execute(this::run);
        return reply;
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
        if (reply.isDone()) {
            return;
        }
        FetchRound round = new FetchRound(request, order, replicas, /* mayWait= */ !expired);
        try {
            round.run();
        } catch (RuntimeException | Error e) {
            round.close();
            reply.completeExceptionally(e);
            return;
        }
        if (expired || round.isUrgent() || round.bytes() >= request.minBytes()) {
            finish(round);
        } else {
            round.close();
            await(round.changes());
        }
    }

    private void finish(FetchRound round) {
        CompletableFuture<List<FetchReply.Fetched<StoredBatches>>> results = round.results();
        Executor continuation = results.isDone() ? Runnable::run : executor;
        results.thenApplyAsync(all -> delivery.apply(new FetchReply<>(all, round::close)), continuation)
                .whenComplete((ready, failure) -> {
                    if (failure != null) {
                        round.close();
                        reply.completeExceptionally(failure);
                    } else if (!reply.complete(ready)) {
                        ready.close();
                    }
                });
    }

    private void await(List<CompletableFuture<Void>> changes) {
        AtomicBoolean woken = new AtomicBoolean();
        Runnable wakeOnce = () -> {
            if (woken.compareAndSet(false, true)) {
                changes.forEach(change -> change.cancel(false));
                executor.execute(this::run);
            }
        };
        wake = wakeOnce;
        changes.forEach(change -> change.whenComplete((done, failure) -> wakeOnce.run()));
        if (expired || reply.isDone()) {
            wakeOnce.run();
        }
    }
}
