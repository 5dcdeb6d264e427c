package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.log.StoredBatches;
import io.raftlog.log.remote.RemoteCache;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * A fetch in progress. If a {@link FetchRound} finds too few bytes, the fetch waits for a high watermark to advance and
 * runs another round. No records are read until enough bytes are available or the wait is over.
 *
 * <p>A fetch that has nothing but downloads in progress waits longer than it has asked for, and then fails. An empty response would tell the
 * caller that there are no records.
 */
final class PendingFetch<B> extends LongPoll<FetchReply<B>> {
    private final FetchRequest request;
    private final FetchRound.Order order;
    private final FetchRound.Replicas replicas;
    private final Function<FetchReply<StoredBatches>, FetchReply<B>> delivery;
    private final RequestTimer timer;

    /** Whether the requested wait is over, and the fetch only waits for a download. Confined to the rounds. */
    private boolean isOverdue;

    /** @param delivery creates the reply from the batches that were found, on the executor */
    PendingFetch(
            FetchRequest request,
            FetchRound.Order order,
            FetchRound.Replicas replicas,
            Function<FetchReply<StoredBatches>, FetchReply<B>> delivery,
            RequestTimer timer,
            Executor executor) {
        super(executor);
        this.timer = timer;
        this.request = request;
        this.order = order;
        this.replicas = replicas;
        this.delivery = delivery;
    }

    CompletableFuture<FetchReply<B>> start() {
        // The recheck also finds that this replica should no longer serve the reader's rack.
        return start(timer, request.maxWait(), request.reader().isRestricted() || request.hasRack());
    }

    @Override
    void poll() {
        FetchRound round = new FetchRound(
                request,
                order,
                replicas,
                /* mayWait= */ !isExpired() && !isOverdue,
                /* awaitsDownloads= */ !isExpired() || !isOverdue);
        try {
            round.run();
        } catch (RuntimeException | Error e) {
            round.close();
            reply.completeExceptionally(e);
            return;
        }
        boolean hasOnlyDownloads = round.isDownloading() && round.bytes() == 0;
        if (hasOnlyDownloads && isExpired() && !isOverdue && !round.isUrgent()) {
            isOverdue = true;
            waitFor(timer, RemoteCache.SLOW);
        }
        if (round.isUrgent()
                || (!hasOnlyDownloads && (isExpired() || isOverdue || round.bytes() >= request.minBytes()))) {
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
}
