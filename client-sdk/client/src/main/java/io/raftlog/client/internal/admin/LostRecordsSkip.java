package io.raftlog.client.internal.admin;

import io.raftlog.client.admin.LostRecords;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.SkipLostRecordsRequest;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Has each replica of a partition give up its lost records. One after the other, so that the later ones copy the first one's result. */
final class LostRecordsSkip {

    /** A node reads and rewrites whole segments. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ClusterRouter router;
    private final SkipLostRecordsRequest request;

    /** Only one call is in flight, so its callbacks do not overlap. */
    private final Set<LostRecords> lost =
            new TreeSet<>(Comparator.comparingLong(LostRecords::fromOffset).thenComparingLong(LostRecords::toOffset));

    private boolean answered;

    /** In a dry run, the refusal of a replica that needs an outcome. Another replica may know it. */
    private @Nullable Failure undecided;

    LostRecordsSkip(ClusterRouter router, SkipLostRecordsRequest request) {
        this.router = router;
        this.request = request;
    }

    CompletableFuture<List<LostRecords>> run(List<Integer> replicas) {
        List<NodeAddress> nodes = replicas.stream()
                .map(router.metadata().view().nodes()::get)
                .filter(Objects::nonNull)
                .toList();
        CompletableFuture<Void> all = CompletableFuture.completedFuture(null);
        // The replicas whose index can restore a lost abort marker go first. Otherwise aborted records could count as
        // committed.
        for (boolean onlyWithAborts : request.getDryRun() ? List.of(false) : List.of(true, false)) {
            var round = request.toBuilder().setOnlyWithAborts(onlyWithAborts).build();
            for (int i = 0; i < nodes.size(); i++) {
                NodeAddress node = nodes.get(i);
                boolean last = i == nodes.size() - 1;
                all = all.thenCompose(previous -> ask(node, round, last));
            }
        }
        return all.thenApply(done -> {
            if (undecided != null && lost.isEmpty()) {
                throw new CallFailedException(undecided);
            }
            return List.copyOf(lost);
        });
    }

    private CompletableFuture<Void> ask(NodeAddress node, SkipLostRecordsRequest round, boolean last) {
        return router.call(node, ClusterGrpc.getSkipLostRecordsMethod(), round, TIMEOUT)
                .handle((response, thrown) -> {
                    if (thrown == null) {
                        answered = true;
                        response.getLostList()
                                .forEach(
                                        range -> lost.add(new LostRecords(range.getFromOffset(), range.getToOffset())));
                        return null;
                    }
                    // The nodes that respond refuse if one that may have the records is down.
                    Failure failure = CallFailedException.failureOf(thrown);
                    if (round.getDryRun() && failure.code() == ErrorCode.OUTCOME_NEEDED) {
                        answered = true;
                        undecided = failure;
                    } else if (!failure.allowsIdempotentRetry() || (last && !answered)) {
                        throw new CallFailedException(failure);
                    }
                    return null;
                });
    }
}
