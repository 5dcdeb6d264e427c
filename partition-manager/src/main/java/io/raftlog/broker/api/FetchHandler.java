package io.raftlog.broker.api;

import io.raftlog.broker.api.FetchReply.Fetched;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.log.StoredBatches;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.Isolation;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Handles fetches. A fetch that finds too few bytes waits for more (long polling).
 *
 * <p>Thread-safe.
 */
public final class FetchHandler {
    /** The longest wait of a fetch. Proxies and firewalls may drop a connection that is idle for longer. */
    static final Duration MAX_WAIT = Duration.ofSeconds(30);

    /**
     * The maximum number of partitions in one fetch. It is sized for a whole cluster, because a client with stale
     * metadata may request more partitions than this node holds.
     */
    static final int MAX_TARGETS = 5_000;

    /**
     * The upper limit for {@code minBytes}. It is only half of the byte limit per partition: a fetch returns whole
     * batches, so one that waited for the full limit might never be satisfied.
     */
    static final int MAX_MIN_BYTES = FetchRound.MAX_PARTITION_BYTES / 2;

    /** An event loop reads at most this many bytes for one fetch. */
    private static final long MAX_BYTES_ON_LOOP = 512 << 10;

    private static final Refusal NO_MEMORY = new Refusal(
            ErrorCode.BUSY,
            "this node's memory for fetch responses is exhausted",
            "try again shortly; the limit is fetch.memory.bytes");

    private final FetchRound.Replicas replicas;
    private final MemoryPool memory;
    private final int maxBytes;

    private final RequestTimer timer;
    private final Executor executor;
    private final RandomGenerator random;
    private final NodeMeter meter;

    /**
     * @param memory limits the memory for records that were read and are still being sent
     * @param maxBytes the maximum size of one response, even if the request allows more
     * @param executor reads the partitions, unless an event loop can
     * @param random chooses the partition that is served first
     */
    public FetchHandler(
            Routing routing,
            ReadReplicaSelector selector,
            ReadLeases leases,
            MemoryPool memory,
            int maxBytes,
            RequestTimer timer,
            Executor executor,
            RandomGenerator random,
            NodeMeter meter) {
        this.replicas = new FetchRound.Replicas(routing, selector, leases);
        this.memory = memory;
        this.maxBytes = maxBytes;

        this.timer = timer;
        this.executor = executor;
        this.random = random;
        this.meter = meter;
    }

    /** See {@link ReadReplicaSelector#withStrandedConsumers}. */
    public Stream<PartitionId> withStrandedConsumers() {
        return replicas.selector().withStrandedConsumers();
    }

    /**
     * Locates the requested records without reading them, for a zero-copy send. The caller must cancel the future if
     * the client disconnects, and must close the reply.
     *
     * <p>The limits are Kafka's (KIP-74): partitions are served in request order, and only the first batch may exceed a
     * limit.
     *
     * @param skipsGaps for a client that cannot read a response with only empty batches. It gets the records that follow them, or waits for some
     */
    public CompletableFuture<FetchReply<StoredBatches>> find(FetchRequest request, boolean skipsGaps) {
        return handle(
                request,
                new FetchRound.Order(
                        isLimitedByNode(request) ? randomStart(request) : 0, /* strict= */ true, skipsGaps),
                this::prefetched);
    }

    /**
     * Returns whether this node's response size limit is lower than the limits in the request. If so, the fetch must
     * start at a random partition. The client does not expect partitions to be left out, so it might always list them
     * in the same order, which would starve the last ones.
     */
    private boolean isLimitedByNode(FetchRequest request) {
        long requested = request.targets().stream()
                .mapToLong(target -> Math.min(target.maxBytes(), FetchRound.MAX_PARTITION_BYTES))
                .sum();
        return Math.min(request.maxBytes(), requested) > maxBytes;
    }

    /** Picks the first partition at random, so that none starves when a response has room for only one. */
    private int randomStart(FetchRequest request) {
        return request.targets().isEmpty()
                ? 0
                : random.nextInt(request.targets().size());
    }

    /**
     * Loads the records into the page cache, because the network thread that sends them must not wait for the disk.
     */
    private FetchReply<StoredBatches> prefetched(FetchReply<StoredBatches> found) {
        Lease lease = memory.lease(this);
        try {
            return new FetchReply<>(load(found.partitions(), each -> prefetch(each, lease)), () -> {
                lease.release();
                found.close();
            });
        } catch (RuntimeException | Error e) {
            lease.release();
            throw e;
        }
    }

    /**
     * Also leaves out empty batches if two are adjacent, because kafka-go crashes on those. They are rare on Kafka, and common in a mirror's
     * copy. The last batch stays, so that the consumer's position moves past the gaps.
     */
    private static Fetched<StoredBatches> prefetch(Fetched<StoredBatches> found, Lease lease) {
        try {
            if (!found.batches().mayHaveAdjacentGaps()) {
                // Batches from the bucket stay in the heap until they are sent.
                return found.batches().isInMemory() && found.batches().sizeInBytes() > MemoryPool.SMALL_BYTES
                        ? withinMemory(found, lease)
                        : found;
            }
            Fetched<StoredBatches> admitted = withinMemory(found, lease);
            ByteBuffer bytes = ByteBuffer.allocate(admitted.batches().sizeInBytes());
            for (Iterator<RecordBatch> batches =
                            RecordBatches.in(admitted.batches().read()).iterator();
                    batches.hasNext(); ) {
                RecordBatch batch = batches.next();
                if (batch.count() > 0 || !batches.hasNext()) {
                    bytes.put(batch.buffer());
                }
            }
            return admitted.withBatches(StoredBatches.inMemory(bytes.flip()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Loads the batches of each partition. A damaged partition fails alone. */
    private <B> List<Fetched<B>> load(
            List<Fetched<StoredBatches>> partitions, Function<Fetched<StoredBatches>, Fetched<B>> loader) {
        List<Fetched<B>> loaded = new ArrayList<>(partitions.size());
        for (Fetched<StoredBatches> found : partitions) {
            try {
                loaded.add(loader.apply(found));
            } catch (UncheckedIOException e) {
                RequestException failure = replicas.routing().unreadable(found.partition(), e);
                loaded.add(loader.apply(Fetched.withoutRecords(found.partition(), Optional.of(failure), 0, 0)));
            }
        }
        return loaded;
    }

    /**
     * Like {@link #find}, but for SDK clients: reads the records into memory and omits those of open and aborted
     * transactions. The first partition is chosen at random, and each partition returns at least one batch while the
     * reply has room. If there is no fetch memory for a partition's batches, they are left for the next fetch. If the
     * reply is still empty at that point, the partition fails with BUSY, so that the client backs off.
     */
    public CompletableFuture<FetchReply<ByteBuffer>> read(FetchRequest request) {
        return read(request, memory.lease(this));
    }

    /** @param lease the caller's lease in the pool of responses; released when the reply is closed */
    public CompletableFuture<FetchReply<ByteBuffer>> read(FetchRequest request, Lease lease) {
        int first = randomStart(request);
        return handle(
                new FetchRequest(
                        request.maxWait(),
                        request.minBytes(),
                        request.maxBytes(),
                        request.targets(),
                        Isolation.READ_COMMITTED,
                        request.reader()),
                new FetchRound.Order(first, /* strict= */ false, /* skipsGaps= */ false),
                found -> readAll(found, first, lease));
    }

    private FetchReply<ByteBuffer> readAll(FetchReply<StoredBatches> found, int first, Lease lease) {
        try (found) {
            List<Fetched<StoredBatches>> partitions = new ArrayList<>(found.partitions());
            for (int i = 0; i < partitions.size(); i++) {
                int index = (first + i) % partitions.size();
                partitions.set(index, withinMemory(partitions.get(index), lease));
            }
            return new FetchReply<>(load(partitions, FetchHandler::read), lease::release);
        } catch (RuntimeException | Error e) {
            lease.release();
            throw e;
        }
    }

    private static Fetched<StoredBatches> withinMemory(Fetched<StoredBatches> found, Lease lease) {
        int bytes = found.batches().sizeInBytes();
        if (bytes == 0 || lease.tryAcquire(bytes)) {
            return found;
        }
        return lease.bytes() > 0
                ? found.withBatches(StoredBatches.NONE)
                : Fetched.withoutRecords(found.partition(), Optional.of(new RequestException(NO_MEMORY)), 0, 0);
    }

    /** Reads the batches into memory, without the records of aborted transactions. */
    static Fetched<ByteBuffer> read(Fetched<StoredBatches> found) {
        try {
            return found.withBatches(CommittedRecords.of(found.batches().read(), found.aborted()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private <B> CompletableFuture<FetchReply<B>> handle(
            FetchRequest request, FetchRound.Order order, Function<FetchReply<StoredBatches>, FetchReply<B>> delivery) {
        Optional<Refusal> refusal = check(request);
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(delivery.apply(refuseAll(
                    request.targets().stream()
                            .map(FetchRequest.Target::partition)
                            .toList(),
                    refusal.get())));
        }
        int responseBytes = Math.min(request.maxBytes(), maxBytes);
        FetchRequest bounded = new FetchRequest(
                request.maxWait().compareTo(MAX_WAIT) > 0 ? MAX_WAIT : request.maxWait(),
                Math.min(request.minBytes(), Math.min(responseBytes, MAX_MIN_BYTES)),
                responseBytes,
                request.targets(),
                request.isolation(),
                request.reader());
        CompletableFuture<FetchReply<B>> reply = new PendingFetch<>(
                        bounded,
                        order,
                        replicas,
                        delivery,
                        timer,
                        round -> executorFor(bounded).execute(round))
                .start();
        // Return the original future, not a dependent one, because the caller's cancellation must reach the pending
        // fetch.
        reply.thenAccept(this::recordMetrics);
        return reply;
    }

    /** A consumer that keeps up reads only what was just written. The event loop that has its request, or has woken it, does that itself. */
    private Executor executorFor(FetchRequest request) {
        return EventLoops.current()
                .<Executor>map(loop -> loop)
                .filter(loop -> isRecent(request))
                .orElse(executor);
    }

    private boolean isRecent(FetchRequest request) {
        long bytes = 0;
        for (FetchRequest.Target target : request.targets()) {
            OptionalLong recent = replicas.routing()
                    .find(target.partition())
                    .map(partition -> partition.recentBytesFrom(target.offset()))
                    .orElse(OptionalLong.empty());
            bytes += recent.orElse(MAX_BYTES_ON_LOOP + 1);
            if (bytes > MAX_BYTES_ON_LOOP) {
                return false;
            }
        }
        return true;
    }

    private void recordMetrics(FetchReply<?> reply) {
        for (Fetched<?> fetched : reply.partitions()) {
            int bytes = fetched.batches() instanceof StoredBatches stored
                    ? stored.sizeInBytes()
                    : ((ByteBuffer) fetched.batches()).remaining();
            if (bytes > 0) {
                meter.fetched(fetched.partition(), bytes);
            }
        }
    }

    private static Optional<Refusal> check(FetchRequest request) {
        if (request.targets().size() > MAX_TARGETS) {
            return Optional.of(new Refusal(
                    ErrorCode.LIMIT_EXCEEDED,
                    "a fetch of " + request.targets().size() + " partitions, more than " + MAX_TARGETS,
                    "fetch fewer partitions at a time"));
        }
        if (request.maxBytes() <= 0
                || request.minBytes() < 0
                || request.maxWait().isNegative()
                || request.targets().stream().anyMatch(target -> target.maxBytes() <= 0)) {
            return Optional.of(Refusal.of(
                    ErrorCode.INVALID_REQUEST,
                    "a fetch needs max_bytes above 0, and min_bytes and max_wait_ms of at least 0"));
        }
        return Optional.empty();
    }

    private static FetchReply<StoredBatches> refuseAll(List<PartitionId> partitions, Refusal refusal) {
        Optional<RequestException> failure = Optional.of(new RequestException(refusal));
        List<Fetched<StoredBatches>> refused = partitions.stream()
                .map(partition -> Fetched.withoutRecords(partition, failure, 0, 0))
                .toList();
        return new FetchReply<>(refused, () -> {});
    }
}
