package io.raftlog.partition.queue;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The replacement code of the queues' mutants. */
public final class QueueBugs {
    private QueueBugs() {}

    public static CompletableFuture<Void> completed(CompletableFuture<Void> commit) {
        return CompletableFuture.completedFuture(null);
    }

    static <V> List<Ranges.Range<V>> noRanges(Ranges<V> ranges, long first, long end) {
        return List.of();
    }

    static QueueState.Progress deliveredOnce(QueueState.Progress progress) {
        return new QueueState.Progress(progress.status(), 1, progress.retries(), 0);
    }
}
