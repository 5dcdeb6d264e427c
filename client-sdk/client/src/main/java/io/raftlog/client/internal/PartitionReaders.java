package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.ConsumerRecords;
import io.raftlog.client.Header;
import io.raftlog.client.OnTruncated;
import io.raftlog.client.Serde;
import io.raftlog.client.error.OffsetOutOfRangeException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.internal.consumer.FetchEvent;
import io.raftlog.client.internal.consumer.FetchSettings;
import io.raftlog.client.internal.consumer.Fetcher;
import io.raftlog.client.internal.consumer.PartitionReader;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.Record;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The partitions that a consumer reads, with a fetcher that prefetches.
 *
 * <p>Confined to the consumer's thread, except for {@link #wakeup} and {@link #close}.
 */
final class PartitionReaders<K, V> {
    /** The consumer settings that this class uses. */
    record Options(String groupId, OnTruncated onTruncated, int maxPollRecords) {}

    private final Fetcher fetcher;
    private final Observers observers;
    private final Options options;
    private final Serde<K> keys;
    private final Serde<V> values;

    /** The assigned partitions in round-robin order. The first one is served next. */
    private final Map<TopicPartition, Read> reads = new LinkedHashMap<>();

    private long generations;

    PartitionReaders(
            ClusterRouter router,
            Observers observers,
            FetchSettings settings,
            Options options,
            Serde<K> keys,
            Serde<V> values) {
        this.fetcher = new Fetcher(router, settings);
        this.observers = observers;
        this.options = options;
        this.keys = keys;
        this.values = values;
    }

    private static final class Read {
        final TopicPartition name;
        final CachedTopic topic;
        final PartitionReader reader;
        boolean paused;
        boolean suspended;

        Read(TopicPartition name, CachedTopic topic, PartitionReader reader) {
            this.name = name;
            this.topic = topic;
            this.reader = reader;
        }

        boolean isPaused() {
            return paused || suspended;
        }
    }

    void begin(TopicPartition partition, CachedTopic topic, long offset) {
        reads.put(
                partition,
                new Read(
                        partition, topic, new PartitionReader(partition, bytes -> fetcher.consumed(partition, bytes))));
        seek(partition, offset);
    }

    void end(TopicPartition partition) {
        if (reads.remove(partition) != null) {
            fetcher.stop(partition);
        }
    }

    /** Stops fetching and returning records of the partition, but keeps its position. */
    void suspend(TopicPartition partition) {
        require(partition).suspended = true;
        fetcher.stop(partition);
    }

    Set<TopicPartition> partitions() {
        return Set.copyOf(reads.keySet());
    }

    CachedTopic topicOf(TopicPartition partition) {
        return require(partition).topic;
    }

    void seek(TopicPartition partition, long offset) {
        // Stop the partition first, so that the fetcher forgets the partition's leader epoch. That epoch is valid only
        // for the previous position.
        fetcher.stop(partition);
        fetchFrom(partition, offset);
    }

    private void fetchFrom(TopicPartition partition, long offset) {
        Read target = require(partition);
        // Each seek gets a new generation number, which its fetches carry, so that late responses for an earlier
        // position are discarded.
        target.reader.seek(offset, ++generations);
        if (!target.suspended) {
            fetcher.read(partition, target.topic, generations, offset);
        }
    }

    long position(TopicPartition partition) {
        return require(partition).reader.position();
    }

    /**
     * Advances {@code offset} past any markers and gaps that the partition's reader has skipped; see
     * {@link PartitionReader#nextAfter}.
     */
    long nextAfter(TopicPartition partition, long offset) {
        Read read = reads.get(partition);
        return read == null ? offset : read.reader.nextAfter(offset);
    }

    void pause(TopicPartition partition, boolean paused) {
        require(partition).paused = paused;
    }

    void requireAll(Iterable<TopicPartition> partitions) {
        partitions.forEach(this::require);
    }

    private Read require(TopicPartition partition) {
        Read found = reads.get(partition);
        if (found == null) {
            throw new IllegalStateException(partition + " is not assigned; the assignment is " + reads.keySet());
        }
        return found;
    }

    /** Returns the buffered records, waiting at most {@code wait} if there are none. */
    ConsumerRecords<K, V> next(Duration wait) throws InterruptedException {
        drainEvents(wait);
        throwErrors();
        return read();
    }

    /** Makes {@link #next} return at once. */
    void wakeup() {
        fetcher.wakeup();
    }

    void close() {
        fetcher.close();
        wakeup();
    }

    /** Waits for one event, then drains the queue. */
    private void drainEvents(Duration timeout) throws InterruptedException {
        FetchEvent event = fetcher.next(timeout);
        while (event != null) {
            dispatch(event);
            event = fetcher.next(Duration.ZERO);
        }
    }

    private void dispatch(FetchEvent event) {
        switch (event) {
            case FetchEvent.Batches batches -> {
                Read target = reads.get(batches.partition());
                if (target != null) {
                    target.reader.accept(batches);
                }
            }
            case FetchEvent.Failed error -> {
                Read target = reads.get(error.partition());
                if (target != null) {
                    target.reader.accept(error);
                }
            }
            case FetchEvent.Wakeup _ -> {}
        }
    }

    private void throwErrors() {
        for (Read each : List.copyOf(reads.values())) {
            Optional<FetchEvent.Failed> error = each.reader.error();
            if (error.isPresent() && !each.isPaused()) {
                long position = each.reader.position();
                // Fetching from this partition stopped at the error. The code below restarts the fetching, so that a
                // later poll can succeed.
                FetchEvent.Failed why = error.get();
                if (why.failure().code() != ErrorCode.OFFSET_OUT_OF_RANGE) {
                    fetchFrom(each.name, position);
                    throw new RefusedException(why.failure().refusal());
                }
                outOfRange(each.name, position, why);
            }
        }
    }

    private void outOfRange(TopicPartition partition, long position, FetchEvent.Failed why) {
        switch (options.onTruncated()) {
            case EARLIEST -> seek(partition, why.logStartOffset());
            case LATEST -> seek(partition, why.highWatermark());
            case FAIL -> {
                fetchFrom(partition, position);
                throw new OffsetOutOfRangeException(partition, position, why.logStartOffset(), why.highWatermark());
            }
        }
    }

    private ConsumerRecords<K, V> read() {
        Map<TopicPartition, List<ConsumerRecord<K, V>>> read = new LinkedHashMap<>();
        int remaining = options.maxPollRecords();
        for (Read each : List.copyOf(reads.values())) {
            if (remaining == 0) {
                break;
            }
            if (!each.isPaused()) {
                List<ConsumerRecord<K, V>> records = new ArrayList<>();
                remaining -= each.reader.read(
                        remaining, (record, epoch) -> records.add(decode(each.name, record, epoch, keys, values)));
                if (!records.isEmpty()) {
                    read.put(each.name, Collections.unmodifiableList(records));
                    observers.received(options.groupId(), each.name, records.size(), each.reader.lag());
                }
            }
        }
        // Move the partitions that returned records to the end, so that the next poll reads the others first.
        for (TopicPartition partition : read.keySet()) {
            Read served = reads.remove(partition);
            if (served != null) {
                reads.put(partition, served);
            }
        }
        return new ConsumerRecords<>(read);
    }

    static <K, V> ConsumerRecord<K, V> decode(
            TopicPartition partition, Record record, int leaderEpoch, Serde<K> keys, Serde<V> values) {
        Supplier<List<Header>> headers = () -> record.headers().stream()
                .map(header -> Header.of(header.key(), header.valueBytes()))
                .toList();
        return new ConsumerRecord<>(
                partition,
                record.offset(),
                record.timestamp(),
                leaderEpoch,
                record.key(),
                record.value(),
                headers,
                keys,
                values);
    }
}
