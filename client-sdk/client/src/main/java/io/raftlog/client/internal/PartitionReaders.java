package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.ConsumerRecords;
import io.raftlog.client.OnTruncated;
import io.raftlog.client.Serde;
import io.raftlog.client.consumer.FetchSettings;
import io.raftlog.client.consumer.FetchedData;
import io.raftlog.client.consumer.Fetcher;
import io.raftlog.client.consumer.PartitionReader;
import io.raftlog.client.error.OffsetOutOfRangeException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.routing.CachedTopic;
import io.raftlog.client.routing.ClusterRouter;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The partitions that a consumer reads, with a fetcher that prefetches.
 *
 * <p>Confined to the consumer's thread, except for {@link #nudge} and {@link #close}.
 */
final class PartitionReaders<K, V> {
    /** The settings that concern reading. */
    record Options(OnTruncated onTruncated, int maxPollRecords) {}

    private final Fetcher fetcher;
    private final Options options;
    private final Serde<K> keys;
    private final Serde<V> values;

    /** In the order in which they are served next. */
    private final Map<TopicPartition, Read> reads = new LinkedHashMap<>();

    private long generations;

    PartitionReaders(ClusterRouter router, FetchSettings settings, Options options, Serde<K> keys, Serde<V> values) {
        this.fetcher = new Fetcher(router, settings);
        this.options = options;
        this.keys = keys;
        this.values = values;
    }

    private static final class Read {
        final TopicPartition name;
        final CachedTopic topic;
        final PartitionReader reader;
        boolean paused;
        boolean withheld;

        Read(TopicPartition name, CachedTopic topic, PartitionReader reader) {
            this.name = name;
            this.topic = topic;
            this.reader = reader;
        }

        boolean isSilent() {
            return paused || withheld;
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

    /** Returns no more records of the partition. Its position stays available. */
    void withhold(TopicPartition partition) {
        orThrow(partition).withheld = true;
        fetcher.stop(partition);
    }

    Set<TopicPartition> partitions() {
        return Set.copyOf(reads.keySet());
    }

    CachedTopic topicOf(TopicPartition partition) {
        return orThrow(partition).topic;
    }

    void seek(TopicPartition partition, long offset) {
        Read target = orThrow(partition);
        // A generation must never repeat for a partition, or late answers would be accepted.
        target.reader.seek(offset, ++generations);
        if (!target.withheld) {
            fetcher.read(partition, target.topic, generations, offset);
        }
    }

    long position(TopicPartition partition) {
        return orThrow(partition).reader.position();
    }

    /** See {@link PartitionReader#nextAfter}. */
    long nextAfter(TopicPartition partition, long offset) {
        Read read = reads.get(partition);
        return read == null ? offset : read.reader.nextAfter(offset);
    }

    void pause(TopicPartition partition, boolean now) {
        orThrow(partition).paused = now;
    }

    void requireAll(Iterable<TopicPartition> partitions) {
        partitions.forEach(this::orThrow);
    }

    private Read orThrow(TopicPartition partition) {
        Read found = reads.get(partition);
        if (found == null) {
            throw new IllegalStateException(partition + " is not assigned; assigned are " + reads.keySet());
        }
        return found;
    }

    /** The records that have arrived; waits at most {@code wait} if there are none. */
    ConsumerRecords<K, V> next(Duration wait) throws InterruptedException {
        takeArrivals(wait);
        throwProblems();
        return read();
    }

    /** Makes {@link #next} return at once. */
    void nudge() {
        fetcher.wakeup();
    }

    void close() {
        fetcher.close();
        nudge();
    }

    /** Waits for one arrival, then takes all that are there. */
    private void takeArrivals(Duration timeout) throws InterruptedException {
        FetchedData arrival = fetcher.next(timeout);
        while (arrival != null) {
            dispatch(arrival);
            arrival = fetcher.next(Duration.ZERO);
        }
    }

    private void dispatch(FetchedData arrival) {
        if (arrival instanceof FetchedData.Batches batches) {
            Read target = reads.get(batches.partition());
            if (target != null) {
                target.reader.accept(batches);
            }
        } else if (arrival instanceof FetchedData.Problem problem) {
            Read target = reads.get(problem.partition());
            if (target != null) {
                target.reader.accept(problem);
            }
        } else if (!(arrival instanceof FetchedData.Wakeup)) {
            throw new AssertionError(arrival);
        }
    }

    private void throwProblems() {
        for (Read each : List.copyOf(reads.values())) {
            Optional<FetchedData.Problem> problem = each.reader.problem();
            if (problem.isPresent() && !each.isSilent()) {
                long position = each.reader.position();
                // Fetching starts again, so that a later poll can succeed.
                FetchedData.Problem why = problem.get();
                if (why.failure().code() != ErrorCode.OFFSET_OUT_OF_RANGE) {
                    seek(each.name, position);
                    throw new RefusedException(why.failure().refusal());
                }
                outOfRange(each.name, position, why);
            }
        }
    }

    private void outOfRange(TopicPartition partition, long position, FetchedData.Problem why) {
        switch (options.onTruncated()) {
            case EARLIEST -> seek(partition, why.logStartOffset());
            case LATEST -> seek(partition, why.highWatermark());
            case FAIL -> {
                seek(partition, position);
                throw new OffsetOutOfRangeException(partition, position, why.logStartOffset(), why.highWatermark());
            }
        }
    }

    private ConsumerRecords<K, V> read() {
        Map<TopicPartition, List<ConsumerRecord<K, V>>> read = new LinkedHashMap<>();
        int left = options.maxPollRecords();
        for (Read each : List.copyOf(reads.values())) {
            if (left == 0) {
                break;
            }
            if (!each.isSilent()) {
                List<ConsumerRecord<K, V>> records = new ArrayList<>();
                left -= each.reader.read(
                        left,
                        (record, epoch) -> records.add(new ConsumerRecord<>(each.name, record, epoch, keys, values)));
                if (!records.isEmpty()) {
                    read.put(each.name, Collections.unmodifiableList(records));
                }
            }
        }
        // Partitions that were served go to the end of the line.
        for (TopicPartition partition : read.keySet()) {
            Read served = reads.remove(partition);
            if (served != null) {
                reads.put(partition, served);
            }
        }
        return new ConsumerRecords<>(read);
    }
}
