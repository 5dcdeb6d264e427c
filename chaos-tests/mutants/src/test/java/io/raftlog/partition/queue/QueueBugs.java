package io.raftlog.partition.queue;

import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The replacement code of the queues' mutants. */
public final class QueueBugs {
    private QueueBugs() {}

    public static CompletableFuture<Void> completed(CompletableFuture<Void> commit) {
        return CompletableFuture.completedFuture(null);
    }

    static Stream<Ranges.Range<Progress>> noRanges(PackedRanges ranges, long first, long end) {
        return Stream.empty();
    }

    static Progress deliveredOnce(Progress progress, boolean toSession) {
        return new Progress(progress.status(), 1, progress.retries(), progress.excused(), toSession, 0);
    }
}
