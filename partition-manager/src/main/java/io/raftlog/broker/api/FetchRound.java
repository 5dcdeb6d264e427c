package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.READ;

import io.raftlog.broker.api.FetchReply.Fetched;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.log.StoredBatches;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.partition.FetchResult;
import io.raftlog.partition.Isolation;
import io.raftlog.partition.LocalPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One pass over the partitions of a fetch, which collects batches up to the byte limits.
 *
 * <p>Confined to one thread at a time.
 */
final class FetchRound {
    private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The maximum bytes for one partition, unless its first batch is larger. The batches may be read into a single
     * array, which must stay below half of a node's 4 MiB G1 region. A larger array is a humongous allocation, and can
     * trigger a GC marking cycle.
     */
    static final int MAX_PARTITION_BYTES = (2 << 20) - 64;

    /**
     * How the partitions share the space in a reply.
     *
     * @param first the index in the request of the partition that is served first
     * @param strict whether a partition is skipped if its first batch exceeds a limit and the reply is not empty
     */
    record Order(int first, boolean strict) {}

    private final FetchRequest request;
    private final Order order;
    private final Routing routing;
    /** The result for each partition, by its position in the request. */
    private final SortedMap<Integer, CompletableFuture<Fetched<StoredBatches>>> results = new TreeMap<>();

    private final List<Watermark> watermarks = new ArrayList<>();
    private final List<StoredBatches> found = new ArrayList<>();
    private int bytes;
    private boolean refused;

    private record Watermark(LocalPartition partition, long end) {}

    FetchRound(FetchRequest request, Order order, Routing routing) {
        this.request = request;
        this.order = order;
        this.routing = routing;
    }

    void run() {
        int count = request.targets().size();
        Map<UUID, Optional<Refusal>> denials = new HashMap<>();
        boolean restricted = request.reader().isRestricted();
        for (int i = 0; i < count; i++) {
            int index = (order.first() + i) % count;
            FetchRequest.Target target = request.targets().get(index);
            Optional<Refusal> denial = restricted
                    ? denials.computeIfAbsent(
                            target.partition().topicId(), id -> request.reader().refusal(READ.topic(id)))
                    : Optional.empty();
            results.put(
                    index,
                    denial.isPresent()
                            ? denied(target, denial.get())
                            : routing.find(target.partition())
                                    .map(partition -> find(partition, target))
                                    .orElseGet(() -> noReplica(target)));
        }
    }

    int bytes() {
        return bytes;
    }

    /**
     * Whether any partition has an error, or the request names no partition. In both cases the fetch returns
     * immediately.
     */
    boolean refused() {
        return refused || request.targets().isEmpty();
    }

    CompletableFuture<List<Fetched<StoredBatches>>> results() {
        List<CompletableFuture<Fetched<StoredBatches>>> all = List.copyOf(results.values());
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
                .thenApply(done -> all.stream().map(CompletableFuture::join).toList());
    }

    /** Closes the batches that were found. */
    void close() {
        for (StoredBatches batches : found) {
            try {
                batches.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * Returns a future for each partition that was read. It completes when the partition has readable records that this
     * round did not see.
     */
    List<CompletableFuture<Void>> watermarksMoved() {
        return watermarks.stream()
                .map(watermark -> watermark.partition().readable(watermark.end(), request.isolation()))
                .toList();
    }

    private CompletableFuture<Fetched<StoredBatches>> find(LocalPartition partition, FetchRequest.Target target) {
        Optional<FetchResult.Refused> truncated = truncation(partition, target);
        if (truncated.isPresent()) {
            refused = true;
            return CompletableFuture.completedFuture(
                    refused(target, truncated.get().refusal(), truncated.get()));
        }
        int limit = Math.min(Math.max(0, request.maxBytes() - bytes), target.maxBytes());
        FetchResult result =
                partition.fetch(target.offset(), Math.min(MAX_PARTITION_BYTES, limit), request.isolation());
        if (result instanceof FetchResult.Fetched fetched) {
            boolean skipped = order.strict() && bytes > 0 && fetched.batches().sizeInBytes() > limit;
            StoredBatches batches = skipped ? StoredBatches.NONE : fetched.batches();
            bytes += batches.sizeInBytes();
            found.add(fetched.batches());
            watermarks.add(new Watermark(
                    partition,
                    request.isolation() == Isolation.READ_COMMITTED
                            ? fetched.lastStableOffset()
                            : fetched.highWatermark()));
            return CompletableFuture.completedFuture(new Fetched<>(
                    target.partition(),
                    batches,
                    Optional.empty(),
                    fetched.highWatermark(),
                    fetched.logStartOffset(),
                    fetched.lastStableOffset(),
                    partition.leadingEpoch(),
                    skipped ? List.of() : fetched.aborted()));
        }
        if (result instanceof FetchResult.Refused error) {
            refused = true;
            boolean beyond =
                    error.refusal().code() == ErrorCode.OFFSET_OUT_OF_RANGE && target.offset() > error.highWatermark();
            return beyond
                    ? confirmedBeyond(partition, target, error)
                    : CompletableFuture.completedFuture(refused(target, error.refusal(), error));
        }
        throw new AssertionError(result);
    }

    /**
     * Detects log truncation (KIP-320): refuses an offset beyond the end of the client's leader epoch. Only a recovery
     * from a lost majority truncates committed records, and new records then reuse the truncated offsets.
     */
    private static Optional<FetchResult.Refused> truncation(LocalPartition partition, FetchRequest.Target target) {
        int epoch = partition.leadingEpoch();
        // Check only if a recovery from a lost majority may have happened between the client's epoch and the current
        // one. After a normal election the check could fail wrongly, because a deposed leader may briefly serve newer
        // records under its old epoch.
        if (target.leaderEpoch() <= 0 || !RecoveryPlan.isBetween(target.leaderEpoch(), epoch)) {
            return Optional.empty();
        }
        return partition
                .endOf(target.leaderEpoch(), epoch)
                .filter(end -> end.endOffset() < target.offset())
                .flatMap(end -> partition
                        .status()
                        .map(status -> new FetchResult.Refused(
                                Refusal.of(
                                        ErrorCode.OFFSET_OUT_OF_RANGE,
                                        "a recovery has removed the records from offset " + end.endOffset() + " on"),
                                end.endOffset(),
                                status.logStartOffset())));
    }

    /**
     * Handles a fetch beyond the high watermark. OFFSET_OUT_OF_RANGE can make a consumer reset its position, and a
     * deposed leader may not know about newer records. The error is therefore returned only after a quorum has
     * confirmed the leadership.
     */
    private CompletableFuture<Fetched<StoredBatches>> confirmedBeyond(
            LocalPartition partition, FetchRequest.Target target, FetchResult.Refused error) {
        return partition
                .endOffset()
                .copy()
                .orTimeout(CONFIRMATION_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .handle((end, failure) -> {
                    if (end == null) {
                        Refusal unconfirmed = Refusal.of(
                                ErrorCode.READ_UNAVAILABLE,
                                "offset " + target.offset() + " of " + routing.name(target.partition())
                                        + " is beyond this node's high watermark, and no quorum has confirmed its"
                                        + " leadership");
                        return refused(target, unconfirmed, error);
                    }
                    return end < target.offset()
                            ? refused(target, error.refusal(), error)
                            : Fetched.withoutRecords(target.partition(), Optional.empty(), end, error.logStartOffset());
                });
    }

    private Fetched<StoredBatches> refused(FetchRequest.Target target, Refusal refusal, FetchResult.Refused error) {
        return Fetched.withoutRecords(
                target.partition(),
                Optional.of(routing.failure(target.partition(), refusal)),
                error.highWatermark(),
                error.logStartOffset());
    }

    private CompletableFuture<Fetched<StoredBatches>> denied(FetchRequest.Target target, Refusal denial) {
        refused = true;
        return CompletableFuture.completedFuture(
                Fetched.withoutRecords(target.partition(), Optional.of(new RequestException(denial)), 0, 0));
    }

    private CompletableFuture<Fetched<StoredBatches>> noReplica(FetchRequest.Target target) {
        refused = true;
        return routing.noReplica(target.partition())
                .thenApply(failure -> Fetched.withoutRecords(target.partition(), Optional.of(failure), 0, 0));
    }
}
