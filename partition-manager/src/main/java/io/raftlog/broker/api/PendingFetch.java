package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.log.StoredBatches;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * A fetch in progress. If a {@link FetchRound} finds too few bytes, the fetch waits for a high watermark to advance and
 * runs another round. No records are read until enough bytes are available or the wait is over.
 */
final class PendingFetch<B> extends LongPoll<FetchReply<B>> {
    private final FetchRequest request;
    private final FetchRound.Order order;
    private final FetchRound.Replicas replicas;
    private final Function<FetchReply<StoredBatches>, FetchReply<B>> delivery;
    /** @param delivery creates the reply from the batches that were found, on the executor */
    PendingFetch(
            FetchRequest request,
            FetchRound.Order order,
            FetchRound.Replicas replicas,
            Function<FetchReply<StoredBatches>, FetchReply<B>> delivery,
            Executor executor) {
        super(executor);
        this.request = request;
        this.order = order;
        this.replicas = replicas;
        this.delivery = delivery;
    }

    CompletableFuture<FetchReply<B>> start(RequestTimer timer) {
        // The recheck also finds that this replica should no longer serve the reader's rack.
        return start(timer, request.maxWait(), request.reader().isRestricted() || request.hasRack());
    }

    @Override
    void poll() {
        FetchRound round = new FetchRound(request, order, replicas, /* mayWait= */ !isExpired());
        try {
            round.run();
        } catch (RuntimeException | Error e) {
            round.close();
            reply.completeExceptionally(e);
            return;
        }
        if (isExpired() || round.isUrgent() || round.bytes() >= request.minBytes()) {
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
