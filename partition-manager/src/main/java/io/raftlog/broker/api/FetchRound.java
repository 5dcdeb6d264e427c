package io.raftlog.broker.api;

import io.raftlog.broker.api.FetchReply.Fetched;
import io.raftlog.log.StoredBatches;
import io.raftlog.partition.FetchResult;
import io.raftlog.partition.Isolation;
import io.raftlog.partition.LocalPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Looks once for records in the partitions of a fetch, until the requested number of bytes is found.
 *
 * <p>Confined to the thread that looks.
 */
final class FetchRound {
    private static final Duration CONFIRMED_WITHIN = Duration.ofSeconds(2);

    /**
     * The most of one partition at a time, unless its first batch is larger. On some ways to a client it is read into one
     * array. For G1, an array of more than half a region (a node has regions of 4 MiB) is humongous, and allocating one can
     * start a marking cycle.
     */
    static final int MOST_OF_ONE_PARTITION = (2 << 20) - 64;

    /**
     * How the partitions share the room in a reply.
     *
     * @param first the place in the request of the partition that is looked at first
     * @param strict whether a partition is passed over if its first batch is above a limit, unless the reply is still empty
     */
    record Order(int first, boolean strict) {}

    private final FetchRequest request;
    private final Order order;
    private final Routing routing;
    /** By position in the request. */
    private final SortedMap<Integer, CompletableFuture<Fetched<StoredBatches>>> answers = new TreeMap<>();

    private final List<Seen> seen = new ArrayList<>();
    private final List<StoredBatches> found = new ArrayList<>();
    private int bytes;
    private boolean refused;

    private record Seen(LocalPartition partition, long end) {}

    FetchRound(FetchRequest request, Order order, Routing routing) {
        this.request = request;
        this.order = order;
        this.routing = routing;
    }

    void look() {
        int count = request.targets().size();
        for (int turn = 0; turn < count; turn++) {
            int place = (order.first() + turn) % count;
            FetchRequest.Target target = request.targets().get(place);
            answers.put(
                    place,
                    routing.find(target.partition())
                            .map(partition -> find(partition, target))
                            .orElseGet(() -> notHere(target)));
        }
    }

    int bytes() {
        return bytes;
    }

    /** Whether a partition could not be read. Then the consumer gets the error at once, without waiting. */
    boolean refused() {
        return refused || request.targets().isEmpty();
    }

    CompletableFuture<List<Fetched<StoredBatches>>> answers() {
        List<CompletableFuture<Fetched<StoredBatches>>> all = List.copyOf(answers.values());
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
                .thenApply(done -> all.stream().map(CompletableFuture::join).toList());
    }

    /** Releases what was found. */
    void close() {
        for (StoredBatches batches : found) {
            try {
                batches.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Each completes when records can be read that this round did not see. */
    List<CompletableFuture<Void>> watermarksMoved() {
        return seen.stream()
                .map(one -> one.partition().readable(one.end(), request.isolation()))
                .toList();
    }

    private CompletableFuture<Fetched<StoredBatches>> find(LocalPartition partition, FetchRequest.Target target) {
        int limit = Math.min(Math.max(0, request.maxBytes() - bytes), target.maxBytes());
        FetchResult result =
                partition.fetch(target.offset(), Math.min(MOST_OF_ONE_PARTITION, limit), request.isolation());
        if (result instanceof FetchResult.Fetched fetched) {
            boolean passedOver =
                    order.strict() && bytes > 0 && fetched.batches().sizeInBytes() > limit;
            StoredBatches batches = passedOver ? StoredBatches.NONE : fetched.batches();
            bytes += batches.sizeInBytes();
            found.add(fetched.batches());
            seen.add(new Seen(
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
                    passedOver ? List.of() : fetched.aborted()));
        }
        if (result instanceof FetchResult.Refused no) {
            refused = true;
            boolean beyond =
                    no.refusal().code() == ErrorCode.OFFSET_OUT_OF_RANGE && target.offset() > no.highWatermark();
            return beyond
                    ? confirmedBeyond(partition, target, no)
                    : CompletableFuture.completedFuture(refused(target, no.refusal(), no));
        }
        throw new AssertionError(result);
    }

    /**
     * An isolated leader may not know yet that there is a new leader with more records. So an offset beyond its own end
     * is refused only after a majority has confirmed its leadership: the refusal can make a consumer reset its
     * position.
     */
    private CompletableFuture<Fetched<StoredBatches>> confirmedBeyond(
            LocalPartition partition, FetchRequest.Target target, FetchResult.Refused no) {
        return partition
                .endOffset()
                .copy()
                .orTimeout(CONFIRMED_WITHIN.toMillis(), TimeUnit.MILLISECONDS)
                .handle((end, failure) -> {
                    if (end == null) {
                        Refusal unconfirmed = Refusal.of(
                                ErrorCode.READ_UNAVAILABLE,
                                "offset " + target.offset() + " of " + routing.name(target.partition())
                                        + " is beyond what this node has, and no majority confirms that it still leads");
                        return refused(target, unconfirmed, no);
                    }
                    return end < target.offset()
                            ? refused(target, no.refusal(), no)
                            : Fetched.withoutRecords(target.partition(), Optional.empty(), end, no.logStartOffset());
                });
    }

    private Fetched<StoredBatches> refused(FetchRequest.Target target, Refusal refusal, FetchResult.Refused no) {
        return Fetched.withoutRecords(
                target.partition(),
                Optional.of(routing.failure(target.partition(), refusal)),
                no.highWatermark(),
                no.logStartOffset());
    }

    private CompletableFuture<Fetched<StoredBatches>> notHere(FetchRequest.Target target) {
        refused = true;
        return routing.noReplica(target.partition())
                .thenApply(failure -> Fetched.withoutRecords(target.partition(), Optional.of(failure), 0, 0));
    }
}
