package io.raftlog.client.internal;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecords;
import io.raftlog.client.OffsetAndTimestamp;
import io.raftlog.client.StartFrom;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.OffsetQuery;
import io.raftlog.common.Durations;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** The base class of consumers with and without a group. It implements the poll loop and the positions. */
abstract class ReadingConsumer<K, V> implements Consumer<K, V> {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    final ClusterRouter router;
    final PartitionOffsets offsets;
    final PartitionReaders<K, V> reads;
    private final Set<AutoCloseable> open;
    private final SingleThreadGuard guard = new SingleThreadGuard();
    private final AtomicBoolean wakeupRequested = new AtomicBoolean();
    private volatile boolean closing;
    private volatile boolean closed;

    ReadingConsumer(ClusterRouter router, PartitionReaders<K, V> reads, Set<AutoCloseable> open) {
        this.router = router;
        this.offsets = new PartitionOffsets(router);
        this.reads = reads;
        this.open = open;
    }

    /** Runs in each iteration of the poll loop, before records are read. */
    abstract void runDueTasks();

    /** Runs when a poll begins. */
    abstract void onPollStart();

    /** Called with the records that a poll is about to return. */
    abstract void delivered(ConsumerRecords<K, V> records);

    /** How long a poll may wait before the next {@link #runDueTasks}. */
    abstract Duration maxBlockTime();

    @Override
    public final ConsumerRecords<K, V> poll(Duration timeout) {
        return call(() -> {
            onPollStart();
            long deadline = System.nanoTime()
                    + Durations.requireNotNegative("timeout", timeout).toNanos();
            Duration wait = Duration.ZERO;
            while (true) {
                runDueTasks();
                ConsumerRecords<K, V> records = next(wait);
                long remaining = deadline - System.nanoTime();
                if (!records.isEmpty() || wakeupRequested.getAndSet(false) || remaining <= 0 || closing) {
                    delivered(records);
                    return records;
                }
                wait = Duration.ofNanos(Math.min(remaining, maxBlockTime().toNanos()));
            }
        });
    }

    private ConsumerRecords<K, V> next(Duration wait) {
        try {
            return reads.next(wait);
        } catch (InterruptedException e) {
            // Treat the interrupt as a wakeup: poll returns with the interrupt flag set.
            Thread.currentThread().interrupt();
            wakeupRequested.set(true);
            return new ConsumerRecords<>(Map.of());
        }
    }

    @Override
    public Set<TopicPartition> assignment() {
        return reads.partitions();
    }

    @Override
    public final void seek(TopicPartition partition, long offset) {
        if (offset < 0) {
            throw new IllegalArgumentException("offset " + offset + " is negative");
        }
        run(() -> reads.seek(partition, offset));
    }

    @Override
    public final void seekToBeginning(Collection<TopicPartition> partitions) {
        seekAll(StartFrom.beginning(), partitions);
    }

    @Override
    public final void seekToEnd(Collection<TopicPartition> partitions) {
        seekAll(StartFrom.end(), partitions);
    }

    @Override
    public final void seekToTime(Instant time, Collection<TopicPartition> partitions) {
        seekAll(StartFrom.at(time), partitions);
    }

    private void seekAll(StartFrom where, Collection<TopicPartition> partitions) {
        run(() -> {
            reads.requireAll(partitions);
            offsets.startOf(where, partitions).forEach(reads::seek);
        });
    }

    @Override
    public final long position(TopicPartition partition) {
        return call(() -> reads.position(partition));
    }

    @Override
    public final void pause(Collection<TopicPartition> partitions) {
        run(() -> partitions.forEach(each -> reads.pause(each, true)));
    }

    @Override
    public final void resume(Collection<TopicPartition> partitions) {
        run(() -> partitions.forEach(each -> reads.pause(each, false)));
    }

    @Override
    public final Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions) {
        return call(() -> offsets.lookUp(new OffsetQuery.Earliest(), partitions));
    }

    @Override
    public final Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        return call(() -> offsets.lookUp(new OffsetQuery.Latest(), partitions));
    }

    @Override
    public final Map<TopicPartition, Optional<OffsetAndTimestamp>> offsetsForTimes(Map<TopicPartition, Instant> times) {
        return call(() -> offsets.atTimes(times));
    }

    @Override
    public final void wakeup() {
        wakeupRequested.set(true);
        reads.wakeup();
    }

    /** Runs the action; throws if another thread is using the consumer. */
    final void run(Runnable action) {
        call(() -> {
            action.run();
            return true;
        });
    }

    /** Like {@link #run}, with a result. */
    final <T> T call(Supplier<T> action) {
        ensureOpen();
        return guard.call(action);
    }

    /** Closes the consumer, first waking up a poll on another thread. Calling it again has no effect. */
    @Override
    public final void close() {
        synchronized (open) {
            if (closing) {
                return;
            }
            closing = true;
        }
        open.remove(this);
        wakeup();
        try {
            if (guard.acquirePermanently(CLOSE_TIMEOUT)) {
                beforeClose();
            }
        } finally {
            closed = true;
            afterClose();
            reads.close();
        }
    }

    /**
     * Runs before closing, while the consumer still works. Skipped if another thread is still using the consumer after
     * the close timeout.
     */
    abstract void beforeClose();

    /** Runs at the end of {@link #close}, even if {@link #beforeClose} failed or was skipped. */
    abstract void afterClose();

    private void ensureOpen() {
        if (closed) {
            throw new RefusedException(Refusal.of(ErrorCode.CLOSED, "the consumer is closed"));
        }
    }
}
