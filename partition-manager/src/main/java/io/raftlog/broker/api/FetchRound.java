package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.READ;

import io.raftlog.broker.api.FetchReply.Fetched;
import io.raftlog.broker.api.ReadReplicaSelector.Selection;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.log.StoredBatches;
import io.raftlog.log.remote.DownloadPendingException;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.partition.FetchResult;
import io.raftlog.partition.Isolation;
import io.raftlog.partition.LocalPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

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

    /** Larger reads are not searched for empty batches, because they are sent without being copied. */
    private static final int MAX_GAP_BYTES = 16 << 10;

    /** Bounds the work of skipping empty batches. With Kafka's default limit, each read covers 17,000 of them. */
    private static final int MAX_GAP_READS = 16;

    /**
     * How the partitions share the space in a reply.
     *
     * @param first the index in the request of the partition that is served first
     * @param strict whether a partition is skipped if its first batch exceeds a limit and the reply is not empty
     * @param skipsGaps whether a read that has only empty batches is replaced by what follows them
     */
    record Order(int first, boolean strict, boolean skipsGaps) {}

    /** Reads a partition as its leader, or as a follower. */
    private interface PartitionReader {
        FetchResult fetch(long offset, int maxBytes, Isolation isolation);
    }

    /** Decides which replica serves a partition. */
    record Replicas(Routing routing, ReadReplicaSelector selector, ReadLeases leases) {}

    private final FetchRequest request;
    private final Order order;
    private final Replicas replicas;
    private final Routing routing;
    private final boolean mayWait;
    private final boolean awaitsDownloads;
    /** The result for each partition, by its position in the request. */
    private final SortedMap<Integer, CompletableFuture<Fetched<StoredBatches>>> results = new TreeMap<>();

    private final List<Supplier<CompletableFuture<Void>>> changes = new ArrayList<>();
    private final List<StoredBatches> found = new ArrayList<>();
    private int bytes;
    private int gapBytes;
    private boolean urgent;
    private boolean downloading;

    /**
     * @param mayWait whether another round can follow this one
     * @param awaitsDownloads whether a partition whose records are being downloaded has no records yet. Otherwise it fails
     */
    FetchRound(FetchRequest request, Order order, Replicas replicas, boolean mayWait, boolean awaitsDownloads) {
        this.awaitsDownloads = awaitsDownloads;
        this.request = request;
        this.order = order;
        this.replicas = replicas;
        this.routing = replicas.routing();
        this.mayWait = mayWait;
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
                                    .map(partition -> findIfReadable(partition, target))
                                    .orElseGet(() -> noReplica(target)));
        }
    }

    /** The bytes that count towards the minimum of the fetch. */
    int bytes() {
        return bytes - gapBytes;
    }

    /**
     * Whether any partition has an error or a preferred read replica, or the request names no partition. In these
     * cases the fetch returns immediately.
     */
    boolean isUrgent() {
        return urgent || request.targets().isEmpty();
    }

    /** Whether the records of a partition are being downloaded. */
    boolean isDownloading() {
        return downloading;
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
     * Returns futures that complete when another round may have a different result, as when a partition has readable
     * records that this round did not see.
     */
    List<CompletableFuture<Void>> changes() {
        return changes.stream().map(Supplier::get).toList();
    }

    private CompletableFuture<Fetched<StoredBatches>> findIfReadable(
            LocalPartition partition, FetchRequest.Target target) {
        try {
            return find(partition, target);
        } catch (UncheckedIOException e) {
            return denied(target, routing.unreadable(target.partition(), e).refusal());
        }
    }

    private CompletableFuture<Fetched<StoredBatches>> find(LocalPartition partition, FetchRequest.Target target) {
        Optional<FetchResult.Refused> truncated = truncation(partition, target);
        if (truncated.isPresent()) {
            urgent = true;
            return CompletableFuture.completedFuture(
                    refused(target, truncated.get().refusal(), truncated.get()));
        }
        int epoch = partition.leadingEpoch();
        OptionalInt leaseEpoch = epoch == 0 ? replicas.leases().tryUse(target) : OptionalInt.empty();
        if (leaseEpoch.isPresent()) {
            return CompletableFuture.completedFuture(findAsFollower(partition, target, leaseEpoch.getAsInt()));
        }
        Selection selection = target.rack()
                .filter(rack -> epoch != 0)
                .map(rack -> replicas.selector().select(target.partition(), epoch, rack))
                .orElse(Selection.LEADER);
        // Hold the records back until the follower has responded, so that they do not cross racks needlessly.
        Optional<CompletableFuture<Void>> pending = selection.pending().filter(outcome -> mayWait);
        pending.ifPresent(outcome -> changes.add(outcome::copy));
        int limit = selection.follower() != 0 || pending.isPresent() ? 0 : limit(target);
        FetchResult result = read(partition::fetch, target, limit);
        if (result instanceof FetchResult.Fetched fetched) {
            urgent |= selection.follower() != 0;
            changes.add(() -> partition.readable(readableEnd(fetched), request.isolation()));
            return CompletableFuture.completedFuture(
                    collect(target, fetched, partition.leadingEpoch(), selection.follower()));
        }
        if (result instanceof FetchResult.Refused error) {
            urgent = true;
            boolean beyond =
                    error.refusal().code() == ErrorCode.OFFSET_OUT_OF_RANGE && target.offset() > error.highWatermark();
            return beyond
                    ? confirmedBeyond(partition, target, error)
                    : CompletableFuture.completedFuture(refused(target, error.refusal(), error));
        }
        throw new AssertionError(result);
    }

    private Fetched<StoredBatches> findAsFollower(
            LocalPartition partition, FetchRequest.Target target, int leaderEpoch) {
        FetchResult result = read(partition::fetchAsFollower, target, limit(target));
        if (result instanceof FetchResult.Fetched fetched) {
            changes.add(() -> partition.readableAsFollower(readableEnd(fetched), request.isolation()));
            return collect(target, fetched, leaderEpoch, /* preferredReadReplica= */ 0);
        }
        var error = (FetchResult.Refused) result;
        if (target.offset() > error.highWatermark()) {
            // The consumer comes from the leader, which is a little ahead. It is sent back only if the fetch ends
            // before this replica has caught up.
            changes.add(() -> partition.readableAsFollower(target.offset() - 1, Isolation.READ_UNCOMMITTED));
        } else {
            urgent = true;
        }
        return refused(target, error.refusal(), error);
    }

    private FetchResult read(PartitionReader reader, FetchRequest.Target target, int limit) {
        FetchResult result = read(reader, target.offset(), limit);
        for (int reads = 0;
                order.skipsGaps() && reads < MAX_GAP_READS && result instanceof FetchResult.Fetched fetched;
                reads++) {
            OptionalLong end = endOfGap(fetched.batches(), MAX_PARTITION_BYTES);
            if (end.isEmpty()) {
                break;
            }
            result = read(reader, end.getAsLong(), target.maxBytes());
        }
        return result;
    }

    /** The batches are closed with the round. */
    private FetchResult read(PartitionReader reader, long offset, int limit) {
        FetchResult result;
        try {
            result = reader.fetch(offset, Math.min(MAX_PARTITION_BYTES, limit), request.isolation());
        } catch (UncheckedIOException e) {
            if (!(e.getCause() instanceof DownloadPendingException pending) || !awaitsDownloads) {
                throw e;
            }
            downloading = true;
            changes.add(pending::ready);
            result = reader.fetch(offset, 0, request.isolation());
        }
        if (result instanceof FetchResult.Fetched fetched) {
            found.add(fetched.batches());
        }
        return result;
    }

    /** The bytes that the request still allows for this partition. */
    private int limit(FetchRequest.Target target) {
        return Math.min(Math.max(0, request.maxBytes() - bytes), target.maxBytes());
    }

    private long readableEnd(FetchResult.Fetched fetched) {
        return request.isolation() == Isolation.READ_COMMITTED ? fetched.lastStableOffset() : fetched.highWatermark();
    }

    /** Adds the batches to this round, unless they exceed a strict limit. */
    private Fetched<StoredBatches> collect(
            FetchRequest.Target target, FetchResult.Fetched fetched, int leaderEpoch, int preferredReadReplica) {
        boolean skipped = order.strict() && bytes > 0 && fetched.batches().sizeInBytes() > limit(target);
        StoredBatches batches = skipped ? StoredBatches.NONE : fetched.batches();
        bytes += batches.sizeInBytes();
        if (order.strict() && isFinalGap(batches, readableEnd(fetched))) {
            gapBytes += batches.sizeInBytes();
        }
        return new Fetched<>(
                target.partition(),
                batches,
                Optional.empty(),
                fetched.highWatermark(),
                fetched.logStartOffset(),
                fetched.lastStableOffset(),
                leaderEpoch,
                skipped ? List.of() : fetched.aborted(),
                preferredReadReplica);
    }

    /**
     * Whether these are empty batches at the end of the log, as a mirror leaves in place of markers. kafkajs does not move past
     * them, and would fetch in a busy loop if they ended the wait.
     */
    private static boolean isFinalGap(StoredBatches batches, long readableEnd) {
        return endOfGap(batches, MAX_GAP_BYTES).orElse(-1) >= readableEnd;
    }

    /** Returns the offset after the batches if all are empty. More than {@code maxBytes} are not examined. */
    private static OptionalLong endOfGap(StoredBatches batches, int maxBytes) {
        int size = batches.sizeInBytes();
        if (size == 0 || size > maxBytes || size % RecordBatch.HEADER_BYTES != 0) {
            return OptionalLong.empty();
        }
        try {
            long next = 0;
            for (RecordBatch batch : RecordBatches.in(batches.read())) {
                if (batch.count() > 0) {
                    return OptionalLong.empty();
                }
                next = batch.nextOffset();
            }
            return OptionalLong.of(next);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Detects log truncation (KIP-320): refuses an offset beyond the end of the client's leader epoch. Outside a mirror, only a recovery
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
        urgent = true;
        return CompletableFuture.completedFuture(
                Fetched.withoutRecords(target.partition(), Optional.of(new RequestException(denial)), 0, 0));
    }

    private CompletableFuture<Fetched<StoredBatches>> noReplica(FetchRequest.Target target) {
        urgent = true;
        return routing.noReplica(target.partition())
                .thenApply(failure -> Fetched.withoutRecords(target.partition(), Optional.of(failure), 0, 0));
    }
}
