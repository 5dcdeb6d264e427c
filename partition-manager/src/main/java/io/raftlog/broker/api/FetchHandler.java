package io.raftlog.broker.api;

import io.raftlog.broker.api.FetchReply.Fetched;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.log.StoredBatches;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.Isolation;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * Serves records. If there are too few yet, waits for more.
 *
 * <p>Thread-safe.
 */
public final class FetchHandler {
    /** After longer silence, proxies and firewalls may drop the connection. */
    static final Duration LONGEST_WAIT = Duration.ofSeconds(30);

    /** As many partitions as a cluster may have: a client may take one node for the leader of more than it holds. */
    static final int MOST_TARGETS = 5_000;

    /** No fetch waits for more than this, because a partition may return only about this much, in whole batches. */
    static final int ENOUGH_BYTES = FetchRound.MOST_OF_ONE_PARTITION / 2;

    private final Routing routing;
    private final ByteBudget memory;
    private final int maxBytes;

    private final RequestTimer timer;
    private final Executor executor;
    private final RandomGenerator random;
    private final NodeMeter meter;

    /**
     * @param memory for all records that were read and are being sent
     * @param maxBytes of one response, whatever the request asks for
     * @param executor looks into the files and reads them
     * @param random chooses the partition that is looked at first
     */
    public FetchHandler(
            Routing routing,
            ByteBudget memory,
            int maxBytes,
            RequestTimer timer,
            Executor executor,
            RandomGenerator random,
            NodeMeter meter) {
        this.routing = routing;
        this.memory = memory;
        this.maxBytes = maxBytes;

        this.timer = timer;
        this.executor = executor;
        this.random = random;
        this.meter = meter;
    }

    /**
     * Finds records and leaves them in their files. Cancel the future when the caller is gone. The receiver of the reply
     * closes it.
     *
     * <p>The limits are Kafka's (KIP-74): partitions are served in the order of the request, and only the first batch of the
     * reply may exceed a limit.
     */
    public CompletableFuture<FetchReply<StoredBatches>> find(FetchRequest request) {
        return handle(
                request,
                new FetchRound.Order(isLimitedByNode(request) ? anyOf(request) : 0, true),
                FetchHandler::prefetched);
    }

    /** Then a client would not expect to miss partitions, and may ask in the same order each time. */
    private boolean isLimitedByNode(FetchRequest request) {
        long wanted = request.targets().stream()
                .mapToLong(target -> Math.min(target.maxBytes(), FetchRound.MOST_OF_ONE_PARTITION))
                .sum();
        return Math.min(request.maxBytes(), wanted) > maxBytes;
    }

    /** A partition to begin with: if the response has room for only one, all of them get their turn. */
    private int anyOf(FetchRequest request) {
        return request.targets().isEmpty()
                ? 0
                : random.nextInt(request.targets().size());
    }

    /** The thread that sends them serves other clients, too, and must not wait for a disk. */
    private static FetchReply<StoredBatches> prefetched(FetchReply<StoredBatches> found) {
        for (Fetched<StoredBatches> partition : found.partitions()) {
            try {
                partition.batches().prefetch();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return found;
    }

    /**
     * As {@link #find}, for our own clients: reads the records into memory, without those of open and aborted transactions.
     * Any partition may come first, and each returns at least one batch while the reply has room.
     * Refused as BUSY if these requests hold as much as they may.
     */
    public CompletableFuture<FetchReply<ByteBuffer>> read(FetchRequest request) {
        return handle(
                new FetchRequest(
                        request.maxWait(),
                        request.minBytes(),
                        request.maxBytes(),
                        request.targets(),
                        Isolation.READ_COMMITTED),
                new FetchRound.Order(anyOf(request), false),
                this::readAll);
    }

    private FetchReply<ByteBuffer> readAll(FetchReply<StoredBatches> found) {
        try (found) {
            long bytes = found.partitions().stream()
                    .mapToLong(partition -> partition.batches().sizeInBytes())
                    .sum();
            if (bytes > 0 && !memory.tryTake(bytes)) {
                return readAll(refuseAll(
                        found.partitions().stream().map(Fetched::partition).toList(),
                        new Refusal(
                                ErrorCode.BUSY,
                                "this node is sending as many bytes to consumers as it may hold",
                                "try again shortly; the limit is fetch.memory.bytes")));
            }
            try {
                return new FetchReply<>(
                        found.partitions().stream().map(FetchHandler::read).toList(), () -> memory.giveBack(bytes));
            } catch (RuntimeException | Error e) {
                memory.giveBack(bytes);
                throw e;
            }
        }
    }

    private static Fetched<ByteBuffer> read(Fetched<StoredBatches> found) {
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
        int mostBytes = Math.min(request.maxBytes(), maxBytes);
        FetchRequest bounded = new FetchRequest(
                request.maxWait().compareTo(LONGEST_WAIT) > 0 ? LONGEST_WAIT : request.maxWait(),
                Math.min(request.minBytes(), Math.min(mostBytes, ENOUGH_BYTES)),
                mostBytes,
                request.targets(),
                request.isolation());
        CompletableFuture<FetchReply<B>> reply =
                new PendingFetch<>(bounded, order, routing, delivery, executor).start(timer);
        // Not a future that follows it: the caller cancels this one.
        reply.thenAccept(this::count);
        return reply;
    }

    private void count(FetchReply<?> reply) {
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
        if (request.targets().size() > MOST_TARGETS) {
            return Optional.of(new Refusal(
                    ErrorCode.LIMIT_EXCEEDED,
                    "a fetch of " + request.targets().size() + " partitions, more than " + MOST_TARGETS,
                    "ask for fewer at a time"));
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
