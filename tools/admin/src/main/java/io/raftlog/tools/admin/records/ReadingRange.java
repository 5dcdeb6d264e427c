package io.raftlog.tools.admin.records;

import io.raftlog.client.Consumer;
import io.raftlog.client.OffsetAndTimestamp;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.output.CommandFailure;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The offset range to read in each partition. The start is inclusive, and the optional end is exclusive.
 *
 * <p>Confined to one thread.
 */
public final class ReadingRange {
    private final Map<TopicPartition, Long> from;
    private final Map<TopicPartition, Long> to;
    private final Set<TopicPartition> done = new HashSet<>();

    private ReadingRange(Map<TopicPartition, Long> from, Map<TopicPartition, Long> to) {
        this.from = from;
        this.to = to;
    }

    /** Resolves positions to offsets with requests to the cluster. */
    public static ReadingRange resolve(
            Consumer<?, ?> consumer,
            Collection<TopicPartition> partitions,
            LogPosition from,
            @Nullable LogPosition to) {
        Map<TopicPartition, Long> begin = offsets(consumer, partitions, from);
        return new ReadingRange(begin, to == null ? Map.of() : offsets(consumer, partitions, to));
    }

    public long from(TopicPartition partition) {
        return from.getOrDefault(partition, 0L);
    }

    public boolean contains(TopicPartition partition, long offset) {
        return offset < to.getOrDefault(partition, Long.MAX_VALUE);
    }

    /** Pauses the partitions that have reached their end offset, and returns whether all of them have. */
    public boolean isDone(Consumer<?, ?> consumer) {
        to.forEach((partition, end) -> {
            if (!done.contains(partition) && consumer.position(partition) >= end) {
                done.add(partition);
                consumer.pause(Set.of(partition));
            }
        });
        return !to.isEmpty() && done.size() == to.size();
    }

    /** Resolves one position to an offset for each partition. */
    public static Map<TopicPartition, Long> offsets(
            Consumer<?, ?> consumer, Collection<TopicPartition> partitions, LogPosition position) {
        return switch (position) {
            case LogPosition.Start _ -> consumer.beginningOffsets(partitions);
            case LogPosition.End _ -> consumer.endOffsets(partitions);
            case LogPosition.Offset exact -> all(partitions, exact.offset());
            case LogPosition.BeforeEnd back -> {
                Map<TopicPartition, Long> first = consumer.beginningOffsets(partitions);
                Map<TopicPartition, Long> offsets = new HashMap<>(consumer.endOffsets(partitions));
                offsets.replaceAll(
                        (partition, end) -> Math.max(first.getOrDefault(partition, 0L), end - back.records()));
                yield offsets;
            }
            case LogPosition.Time at -> atTime(consumer, partitions, at.time());
        };
    }

    /** The first offset of each partition at or after this time, or the end offset if no record is that recent. */
    private static Map<TopicPartition, Long> atTime(
            Consumer<?, ?> consumer, Collection<TopicPartition> partitions, Instant time) {
        Map<TopicPartition, Instant> timestamps = new HashMap<>();
        partitions.forEach(partition -> timestamps.put(partition, time));
        Map<TopicPartition, Long> offsets = new HashMap<>(consumer.endOffsets(partitions));
        Map<TopicPartition, Optional<OffsetAndTimestamp>> found = consumer.offsetsForTimes(timestamps);
        found.forEach((partition, place) -> place.ifPresent(it -> offsets.put(partition, it.offset())));
        return offsets;
    }

    private static Map<TopicPartition, Long> all(Collection<TopicPartition> partitions, long offset) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        partitions.forEach(partition -> offsets.put(partition, offset));
        return offsets;
    }

    /** Throws if the topic has no such partition. */
    public static void requirePartition(Topic topic, int partition) {
        int count = topic.partitions().size();
        if (partition < 0 || partition >= count) {
            throw CommandFailure.of(
                    ErrorCode.UNKNOWN_PARTITION,
                    "topic \"" + topic.name() + "\" has partitions 0 to " + (count - 1) + ", not " + partition);
        }
    }
}
