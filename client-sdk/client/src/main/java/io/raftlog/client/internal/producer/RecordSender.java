package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.producer.PartitionBuffer.Added;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientClock;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.EventLoop;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.client.internal.routing.TopicEnd;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches and sends serialized records, and reports the outcome of each record. All in-flight state is confined to one
 * event loop.
 *
 * <p>Thread-safe.
 */
public final class RecordSender implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RecordSender.class);
    private static final AtomicInteger THREAD_IDS = new AtomicInteger();

    private static final Duration SWEEP_INTERVAL = Duration.ofMillis(25);
    private static final Duration STALL_TIMEOUT = Duration.ofMillis(200);
    private static final Duration IDENTITY_BACKOFF = Duration.ofMillis(100);

    /** The estimated memory overhead of a buffered record, for its future and its list entries. */
    private static final int OVERHEAD_BYTES = 64;

    private final ClusterRouter router;
    private final ClientClock clock;
    private final ProducerSettings settings;
    private final boolean transactional;
    private final MemoryBudget memory;
    private final BatchArrays arrays;
    private final StickyPartitions sticky = new StickyPartitions();
    private final Map<PartitionId, PartitionSender> senders = new ConcurrentHashMap<>();
    private final AtomicLong unsettled = new AtomicLong();
    private final EventLoop loop;
    private final NodeStreams streams;
    private final Owner owner = new Owner();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile boolean closed;

    // The fields below are confined to the event loop.
    private final List<PartitionSender> waitingForFirstIdentity = new ArrayList<>();
    private @Nullable ProducerIdentity firstIdentity;
    /** Whether the first identity was denied. It is then requested again only for a new record. */
    private boolean firstIdentityDenied;

    private final Set<NodeAddress> failingNodes = new HashSet<>();
    private boolean sweeping;
    private long refreshedAtNanos;

    public RecordSender(ClusterRouter router, ProducerSettings settings) {
        this(router, settings, false);
        loop.execute(this::requestFirstIdentity);
    }

    private RecordSender(ClusterRouter router, ProducerSettings settings, boolean transactional) {
        this.router = router;
        this.clock = router.clock();
        this.refreshedAtNanos = clock.nanoTime();
        this.settings = settings;
        this.transactional = transactional;
        this.memory = new MemoryBudget(settings.bufferBytes());
        this.arrays = new BatchArrays(settings.batchBytes(), settings.bufferBytes());
        this.loop = new EventLoop("raftlog-producer-" + THREAD_IDS.incrementAndGet(), clock);
        this.streams = new NodeStreams(router, loop, this::onDisconnect, failingNodes::remove);
    }

    /**
     * Creates a sender for consecutive transactions. {@link #begin} must be called before the first record is appended.
     */
    public static RecordSender ofTransactions(ClusterRouter router, ProducerSettings settings) {
        return new RecordSender(router, settings, true);
    }

    /**
     * Assigns all later records to this transaction. Every record of the previous transaction must have been
     * acknowledged or have failed first.
     */
    public void begin(ProducerIdentity transaction) {
        loop.execute(() -> {
            firstIdentity = transaction;
            senders.values().forEach(sender -> sender.begin(transaction));
        });
    }

    /** The partition for the next record without a key. */
    public int stickyPartition(CachedTopic topic) {
        return sticky.partition(topic, clock.nanoTime());
    }

    /**
     * Returns whether the current thread is running a callback of this producer, and so must not block on the producer.
     */
    public boolean inCallback() {
        return loop.inLoop();
    }

    /**
     * Buffers a record. Waits at most {@code maxWaitNanos} for buffer space, and does not wait at all when called from
     * a callback. If a failure is returned, the record was not buffered and {@code delivery} is not called.
     */
    public Optional<Failure> append(EncodedRecord record, DeliveryCallback delivery, long maxWaitNanos) {
        CachedTopic topic = record.topic();
        int partition = record.partition();
        long maxSize = RecordBatchBuilder.upperBound(record.key(), record.value(), record.headers());
        long bytes = maxSize + OVERHEAD_BYTES;
        if (maxSize > RecordBatch.MAX_UNCOMPRESSED_BYTES || bytes > memory.capacity()) {
            return Optional.of(Failure.of(
                    ErrorCode.RECORD_TOO_LARGE,
                    "a record of about " + maxSize + " bytes for " + topic.name() + "/" + partition
                            + " fits neither a batch of at most " + RecordBatch.MAX_UNCOMPRESSED_BYTES
                            + " bytes nor a buffer of " + memory.capacity()));
        }
        Optional<Failure> noRoom = reserve(bytes, maxWaitNanos);
        if (noRoom.isPresent()) {
            return noRoom;
        }
        unsettled.incrementAndGet();
        PartitionSender sender = senderOf(topic, partition);
        Added added = closed
                ? Added.NOT_ADDED
                : sender.buffer()
                        .add(
                                record.timestampMs(),
                                record.key(),
                                record.value(),
                                record.headers(),
                                delivery,
                                bytes,
                                clock.nanoTime());
        switch (added) {
            case TO_OPEN_BATCH -> {}
            case AS_FIRST -> signal(sender);
            case AFTER_FULL_BATCH -> {
                boolean backlogged = memory.used() > memory.capacity() / 2 && sender.hasLeader();
                sticky.filledBatch(topic, partition, backlogged, clock.nanoTime());
                signal(sender);
            }
            case NOT_ADDED -> {
                unsettled.decrementAndGet();
                memory.release(bytes);
                return Optional.of(closed ? closedFailure() : PartitionSender.ended(topic, TopicEnd.CREATED_AGAIN));
            }
        }
        return Optional.empty();
    }

    private Optional<Failure> reserve(long bytes, long maxWaitNanos) {
        try {
            boolean mayWait = maxWaitNanos > 0 && !loop.inLoop();
            if (mayWait ? memory.reserve(bytes, maxWaitNanos) : memory.tryReserve(bytes)) {
                return Optional.empty();
            }
            return Optional.of(Failure.of(
                    ErrorCode.BUFFER_FULL,
                    "no room for " + bytes + " bytes in the producer's buffer of " + memory.capacity()
                            + (mayWait
                                    ? " within "
                                            + Duration.ofNanos(maxWaitNanos).toMillis() + " ms"
                                    : ""),
                    "send more slowly, or raise bufferBytes or maxBlock"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.of(
                    Failure.of(ErrorCode.BUFFER_FULL, "interrupted while waiting for room in the producer's buffer"));
        }
    }

    private PartitionSender senderOf(CachedTopic topic, int partition) {
        PartitionId id = topic.partitionId(partition);
        PartitionSender known = senders.get(id);
        if (known != null) {
            known.updateTopic(topic);
            return known;
        }
        return senders.computeIfAbsent(
                id, absent -> new PartitionSender(topic, partition, settings, arrays, router, owner));
    }

    private void signal(PartitionSender sender) {
        if (sender.signal()) {
            loop.execute(sender::signalled);
        }
    }

    /**
     * Sends all buffered records immediately, and blocks until they have succeeded or failed. Must not be called from a
     * callback.
     */
    public void flush() {
        if (loop.inLoop()) {
            throw new IllegalStateException(
                    "flush and close cannot be called from a callback, because they wait for callbacks");
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> {
            List<PartitionSender> all = List.copyOf(senders.values());
            AtomicInteger remaining = new AtomicInteger(all.size() + 1);
            Runnable settled = () -> {
                if (remaining.decrementAndGet() == 0) {
                    done.complete(null);
                }
            };
            all.forEach(sender -> sender.flush(settled));
            settled.run();
        });
        // Use anyOf, which removes its callback from the long-lived `ended` future when the flush is done. A plain
        // callback would stay registered, leaking one object per flush until the sender closes.
        CompletableFuture.anyOf(done, ended).join();
    }

    /** Rejects new records, waits until all buffered records have succeeded or failed, and stops the event loop. */
    @Override
    public void close() {
        closed = true;
        if (ended.isDone()) {
            return;
        }
        // Flush repeatedly, because a concurrent append may have passed the check for a closed sender and still add its
        // record.
        do {
            flush();
        } while (unsettled.get() > 0);
        loop.execute(() -> {
            streams.finish();
            loop.stop();
            ended.complete(null);
        });
        ended.join();
    }

    private static Failure closedFailure() {
        return Failure.of(ErrorCode.CLOSED, "the producer is closed");
    }

    private void requestFirstIdentity() {
        router.initProducer()
                .whenComplete((identity, thrown) -> loop.execute(() -> {
                    if (thrown == null) {
                        firstIdentity = identity;
                        List<PartitionSender> waiting = List.copyOf(waitingForFirstIdentity);
                        waitingForFirstIdentity.clear();
                        waiting.forEach(sender -> sender.begin(identity));
                    } else if (CallFailedException.isDenial(thrown)) {
                        firstIdentityDenied = true;
                        List<PartitionSender> waiting = List.copyOf(waitingForFirstIdentity);
                        waitingForFirstIdentity.clear();
                        waiting.forEach(sender -> sender.failAll(CallFailedException.failureOf(thrown)));
                    } else {
                        identityRefused(thrown, this::requestFirstIdentity);
                    }
                }));
    }

    private void requestFreshIdentity(PartitionSender sender) {
        router.initProducer()
                .whenComplete((identity, thrown) -> loop.execute(() -> {
                    if (thrown == null) {
                        sender.begin(identity);
                    } else if (CallFailedException.isDenial(thrown)) {
                        sender.failAll(CallFailedException.failureOf(thrown));
                    } else {
                        identityRefused(thrown, () -> requestFreshIdentity(sender));
                    }
                }));
    }

    private void identityRefused(Throwable thrown, Runnable retry) {
        if (closed && unsettled.get() == 0) {
            return;
        }
        LOG.warn("cannot get a producer id, will retry: {}", CallFailedException.failureOf(thrown));
        loop.schedule(IDENTITY_BACKOFF.toNanos(), retry);
    }

    private void onDisconnect(NodeAddress node, Failure failure) {
        if (!closed && failingNodes.add(node)) {
            LOG.warn("lost the produce stream to {}, searching for new leaders: {}", node, failure);
        }
        for (PartitionSender sender : senders.values()) {
            if (sender.sendsTo(node)) {
                sender.onDisconnect(node, failure);
            }
        }
    }

    private void scheduleSweep() {
        if (!sweeping) {
            sweeping = true;
            loop.schedule(SWEEP_INTERVAL.toNanos(), this::sweep);
        }
    }

    private void sweep() {
        sweeping = false;
        boolean busy = false;
        boolean stalled = false;
        for (PartitionSender sender : senders.values()) {
            if (!sender.isIdle()) {
                busy = true;
                stalled |= sender.sweep(STALL_TIMEOUT.toNanos());
            }
        }
        if (stalled && clock.nanoTime() - refreshedAtNanos > STALL_TIMEOUT.toNanos()) {
            refreshedAtNanos = clock.nanoTime();
            router.metadata().refreshSoon();
        }
        if (busy) {
            scheduleSweep();
        }
    }

    /**
     * The callbacks through which each {@link PartitionSender} uses this {@code RecordSender}. Confined to the event
     * loop.
     */
    private final class Owner implements PartitionSender.Owner {
        @Override
        public void send(
                NodeAddress node, PartitionSender sender, List<ProducerBatch> batches, List<ByteBuffer> encoded) {
            streams.send(node, sender, batches, encoded);
            scheduleSweep();
        }

        @Override
        public void later(long delayNanos, Runnable task) {
            loop.schedule(delayNanos, task);
            scheduleSweep();
        }

        @Override
        public void findIdentity(PartitionSender sender, boolean fresh) {
            ProducerIdentity first = firstIdentity;
            if (fresh && transactional) {
                // A fresh identity (producer id and epoch) is requested only after a batch has failed. The transaction
                // is then incomplete, so its remaining batches must fail too.
                loop.execute(() -> sender.failAll(Failure.of(
                        ErrorCode.INVALID_TRANSACTION_STATE,
                        "an earlier batch of the transaction was not appended to "
                                + sender.topic().name() + "/"
                                + sender.partition().partition())));
            } else if (fresh) {
                requestFreshIdentity(sender);
            } else if (first == null) {
                waitingForFirstIdentity.add(sender);
                if (firstIdentityDenied) {
                    firstIdentityDenied = false;
                    requestFirstIdentity();
                }
            } else {
                loop.execute(() -> sender.begin(first));
            }
            scheduleSweep();
        }

        @Override
        public void checkTopic(PartitionSender sender) {
            router.metadata()
                    .endOf(sender.topic())
                    .thenAccept(end -> loop.execute(() -> end.ifPresent(how -> {
                        senders.remove(sender.partition());
                        sender.fail(PartitionSender.ended(sender.topic(), how));
                    })));
        }

        @Override
        public void settled(ProducerBatch batch) {
            batch.release();
            memory.release(batch.reservedBytes());
            try {
                batch.settle();
            } finally {
                unsettled.addAndGet(-batch.count());
            }
        }

        @Override
        public void batchClosedEarly(PartitionSender sender) {
            sticky.mayLeave(sender.topic(), sender.partition().partition(), clock.nanoTime());
        }

        @Override
        public void leave(PartitionSender sender) {
            sticky.leave(sender.topic(), sender.partition().partition(), clock.nanoTime());
        }
    }
}
