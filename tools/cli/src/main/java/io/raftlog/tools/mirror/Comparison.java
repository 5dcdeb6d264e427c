package io.raftlog.tools.mirror;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.OnTruncated;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.Topic;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.Names;
import io.raftlog.record.RecordHeader;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.topic.MirrorStatus;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Compares a source with its copy. Both sides are read with ordinary consumers, so a defect of the copy cannot hide itself. The
 * source may be in use: a record counts as missing only if the target does not get it within a timeout.
 *
 * <p>Confined to one thread. Partitions are compared in parallel.
 */
public final class Comparison {
    /** A record as a consumer sees it. */
    public record Row(
            long offset,
            long timestamp,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            List<RecordHeader> headers) {}

    /** Reads the committed records of one partition. Confined to one thread. */
    public interface Reader extends AutoCloseable {
        /**
         * Returns the next records; empty if none have arrived for a moment.
         *
         * @throws DeletedException if the position is below the log start offset
         */
        List<Row> poll();

        long position();

        @Override
        void close();
    }

    /** Opens a {@link Reader} at an offset. Thread-safe. */
    public interface Readers {
        Reader open(TopicPartition partition, long offset);
    }

    /** Retention has overtaken a {@link Reader}. */
    public static final class DeletedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public DeletedException(Throwable cause) {
            super(cause);
        }
    }

    /**
     * @param records the number of records that are equal on both sides
     * @param differences one line for each topic, partition or group that differs
     * @param notes what differs for a good reason
     */
    public record Result(
            int topics, int partitions, long records, int groups, List<String> differences, List<String> notes) {}

    /** A partition that changes while it is compared is compared again. */
    private static final int MAX_ATTEMPTS = 3;

    /** A compacted partition with more keys is compared in several passes. */
    private static final int MAX_KEYS = 150_000;

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    private final RaftlogClient client;
    private final Copies copies;
    private final Source source;
    private final Readers sourceReaders;
    private final Duration catchUpTimeout;
    private final MirrorClock clock;
    private final Set<String> differences = new ConcurrentSkipListSet<>();
    private final Set<String> notes = new ConcurrentSkipListSet<>();
    private final AtomicLong records = new AtomicLong();

    /** @param catchUpTimeout how long the target may make no progress towards the source's offsets */
    public Comparison(
            RaftlogClient client, Source source, Readers sourceReaders, Duration catchUpTimeout, MirrorClock clock) {
        this.client = client;
        this.copies = client.admin().copies();
        this.source = source;
        this.sourceReaders = sourceReaders;
        this.catchUpTimeout = catchUpTimeout;
        this.clock = clock;
    }

    /** @param overrides the settings that the mirror was told to change */
    public Result run(TopicSelection names, Map<String, String> overrides, Refusals refusals) throws Exception {
        List<Source.Group> groups = source.groups(refusals);
        List<Source.Topic> topics = source.topics(names, refusals);
        Map<String, Topic> onTarget =
                Workers.await(copies.topics()).stream().collect(Collectors.toMap(Topic::name, topic -> topic));
        Map<TopicPartition, Topic> compared = new LinkedHashMap<>();
        Set<String> compacted = new HashSet<>();
        for (Source.Topic topic : topics) {
            Topic copy = onTarget.get(topic.name());
            if (copy == null || copy.partitions().size() != topic.partitions()) {
                differences.add("topic " + topic.name() + " has " + Units.plural(topic.partitions(), "partition")
                        + " on the source, and "
                        + (copy == null ? "is missing" : copy.partitions().size()) + " on the target");
                continue;
            }
            TopicSettings settings = TopicSettings.of(topic, overrides, source.isLive());
            settings.notes().forEach(note -> notes.add(topic.name() + ": " + note));
            settings.changesOf(copy)
                    .forEach((key, value) -> differences.add(
                            "topic " + topic.name() + " has " + key + "=" + value + " on the source, and "
                                    + copy.effectiveConfigs().getOrDefault(key, "the default") + " on the target"));
            topic.topicPartitions().forEach(partition -> compared.put(partition, copy));
            if (settings.isCompacted()) {
                compacted.add(topic.name());
            }
        }
        Map<TopicPartition, Source.Range> ranges = source.ranges(compared.keySet());
        awaitRecords(compared, ranges);
        Workers.run(compared.entrySet().stream()
                .<Callable<Void>>map(each -> () -> {
                    compare(
                                    each.getKey(),
                                    each.getValue(),
                                    ranges.get(each.getKey()),
                                    compacted.contains(each.getKey().topic()))
                            .ifPresent(difference -> differences.add(each.getKey() + " " + difference));
                    return null;
                })
                .toList());
        List<Source.Group> relevant = groups.stream()
                .filter(group -> !group.complete()
                        || !Collections.disjoint(
                                compared.keySet(), group.offsets().keySet()))
                .toList();
        compareGroups(relevant, compared);
        differences.addAll(GroupSync.differentSettings(copies, relevant));
        relevant.stream()
                .filter(group -> !group.complete())
                .forEach(group -> differences.add(GroupSync.label(group.id())
                        + " could not be compared, because the source does not give all its offsets"));
        notes.addAll(GroupSync.repeatedJobs(relevant, ranges));
        return new Result(
                topics.size(),
                compared.size(),
                records.get(),
                relevant.size(),
                List.copyOf(differences),
                List.copyOf(notes));
    }

    private static PartitionId id(Topic copy, TopicPartition partition) {
        return new PartitionId(copy.id(), partition.partition());
    }

    /** Waits while a running mirror comes closer to these offsets. */
    private void awaitRecords(Map<TopicPartition, Topic> compared, Map<TopicPartition, Source.Range> ranges)
            throws Exception {
        List<TopicPartition> all = List.copyOf(ranges.keySet());
        awaitZero(() -> Workers.await(Futures.inBatches(
                        all,
                        64,
                        partition -> copies.endOffset(id(Objects.requireNonNull(compared.get(partition)), partition))
                                .thenApply(end -> Math.max(
                                        0,
                                        Objects.requireNonNull(ranges.get(partition))
                                                        .stable()
                                                - end))))
                .stream()
                .mapToLong(Long::longValue)
                .sum());
    }

    private void awaitZero(Callable<Long> missing) throws Exception {
        long advancedNanos = clock.nanoTime();
        long last = missing.call();
        while (last > 0 && clock.nanoTime() - advancedNanos < catchUpTimeout.toNanos()) {
            clock.sleep(POLL_TIMEOUT);
            long now = missing.call();
            advancedNanos = now < last ? clock.nanoTime() : advancedNanos;
            last = now;
        }
    }

    /** The source is confined to one thread at a time. */
    private synchronized Source.@Nullable Range rangeOf(TopicPartition partition) throws Exception {
        return source.ranges(Set.of(partition)).get(partition);
    }

    private Optional<String> compare(
            TopicPartition partition, Topic copy, Source.@Nullable Range first, boolean compacted) throws Exception {
        Source.Range range = first;
        for (int attempt = 1; range != null; attempt++) {
            Optional<String> difference;
            try {
                difference = compareOnce(partition, copy, range, compacted);
            } catch (DeletedException e) {
                difference =
                        Optional.of("could not be compared, because its records are deleted faster than they are read");
            }
            Source.Range later = difference.isEmpty() ? range : rangeOf(partition);
            if (range.equals(later) || later == null || attempt == MAX_ATTEMPTS) {
                return difference;
            }
            range = later;
            awaitRecords(Map.of(partition, copy), Map.of(partition, later));
        }
        return Optional.of("could not be compared, because it has no leader on the source");
    }

    private Optional<String> compareOnce(TopicPartition partition, Topic copy, Source.Range range, boolean compacted)
            throws Exception {
        long start = Workers.await(copies.firstOffset(id(copy, partition)));
        long end = Workers.await(copies.endOffset(id(copy, partition)));
        boolean isMirror = !MirrorStatus.sourceOf(copy).isEmpty();
        long from = Math.max(start, range.start());
        long to = Math.min(end, range.stable());
        long equal = 0;
        int shards = 1;
        for (int shard = 0; shard < shards && from < to; shard++) {
            var pass = new Pass(compacted, shard, shards);
            Optional<String> difference = pass.run(partition, from, to);
            if (difference.isPresent()) {
                return difference;
            }
            equal = pass.equal;
            if (pass.isFull()) {
                shards *= 4;
                shard = -1;
            }
        }
        if (end < range.stable()) {
            return Optional.of("ends at offset " + range.stable() + " on the source, and at " + end + " on the target");
        }
        if (isMirror && start > range.start()) {
            return Optional.of(
                    "begins at offset " + range.start() + " on the source, and at " + start + " on the target");
        }
        if (isMirror
                && end > range.end()
                && end > Optional.ofNullable(rangeOf(partition)).orElse(range).end()) {
            return Optional.of("ends at offset " + range.end() + " on the source, and at " + end + " on the target");
        }
        if (range.stable() < range.end()) {
            notes.add(partition + " is compared up to the transaction that is open at offset " + range.stable());
        }
        records.addAndGet(equal);
        return Optional.empty();
    }

    /** Reads both sides once. Of a compacted partition it compares the last value of the keys in one shard. */
    private final class Pass {
        private final boolean compacted;
        private final int shard;
        private final int shards;

        /** By the hash of a key: the offset of its last value on the source and on the target; -1 for none. */
        private final Map<UUID, long[]> lastValues = new HashMap<>();

        private long equal;

        Pass(boolean compacted, int shard, int shards) {
            this.compacted = compacted;
            this.shard = shard;
            this.shards = shards;
        }

        boolean isFull() {
            return lastValues.size() > MAX_KEYS;
        }

        Optional<String> run(TopicPartition partition, long from, long to) {
            try (Reader sourceReader = sourceReaders.open(partition, from);
                    Reader targetReader = openTarget(partition, from)) {
                var left = new RowCursor(partition, sourceReader, to, clock);
                var right = new RowCursor(partition, targetReader, to, clock);
                while (!isFull() && Math.min(left.offset(), right.offset()) < to) {
                    long offset = Math.min(left.offset(), right.offset());
                    Row ofSource = left.take(offset);
                    Row ofTarget = right.take(offset);
                    if ((ofSource != null && ofTarget != null) ? !ofSource.equals(ofTarget) : !compacted) {
                        return Optional.of("differs at offset " + offset + ": " + describe(ofSource, ofTarget));
                    }
                    equal += ofSource != null && ofTarget != null ? 1 : 0;
                    remember(ofSource, 0);
                    remember(ofTarget, 1);
                }
            }
            return lastValues.values().stream()
                    .filter(offsets -> !isFull() && offsets[0] != offsets[1])
                    .min(Comparator.comparingLong(offsets -> Math.max(offsets[0], offsets[1])))
                    .map(offsets -> "differs at offset " + Math.max(offsets[0], offsets[1]) + ": only the "
                            + (offsets[0] > offsets[1] ? "source" : "target")
                            + " has that record as the last value of its key");
        }

        private void remember(@Nullable Row row, int side) {
            ByteBuffer key = row == null || !compacted ? null : row.key();
            if (row != null && key != null) {
                byte[] bytes = new byte[key.remaining()];
                key.duplicate().get(bytes);
                UUID hash = UUID.nameUUIDFromBytes(bytes);
                if (Math.floorMod(hash.getLeastSignificantBits(), shards) == shard) {
                    lastValues.computeIfAbsent(hash, none -> new long[] {-1, -1})[side] =
                            row.value() == null ? -1 : row.offset();
                }
            }
        }
    }

    private static String describe(@Nullable Row ofSource, @Nullable Row ofTarget) {
        if (ofSource == null || ofTarget == null) {
            return "only the " + (ofSource == null ? "target" : "source") + " has a record there";
        }
        return "the records have different "
                + (!Objects.equals(ofSource.key(), ofTarget.key())
                        ? "keys"
                        : !Objects.equals(ofSource.value(), ofTarget.value())
                                ? "values"
                                : ofSource.timestamp() != ofTarget.timestamp() ? "timestamps" : "headers");
    }

    private Reader openTarget(TopicPartition partition, long offset) {
        Consumer<byte[], byte[]> consumer = client.consumer(Serdes.bytes(), Serdes.bytes())
                .onTruncated(OnTruncated.FAIL)
                .build();
        consumer.assign(List.of(partition));
        consumer.seek(partition, offset);
        return new Reader() {
            @Override
            public List<Row> poll() {
                List<Row> rows = new ArrayList<>();
                try {
                    consumer.poll(POLL_TIMEOUT).forEach(record -> rows.add(rowOf(record)));
                } catch (io.raftlog.client.error.OffsetOutOfRangeException e) {
                    throw new DeletedException(e);
                }
                return rows;
            }

            @Override
            public long position() {
                return consumer.position(partition);
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    private static Row rowOf(ConsumerRecord<byte[], byte[]> record) {
        return new Row(
                record.offset(),
                record.timestamp(),
                wrap(record.keyBytes()),
                wrap(record.valueBytes()),
                record.headers().stream()
                        .map(header -> new RecordHeader(header.key(), wrap(header.value())))
                        .toList());
    }

    /** Wraps the bytes of a key, a value or a header. */
    public static @Nullable ByteBuffer wrap(byte @Nullable [] bytes) {
        return bytes == null ? null : ByteBuffer.wrap(bytes);
    }

    private void compareGroups(List<Source.Group> groups, Map<TopicPartition, Topic> compared) throws Exception {
        Set<String> wrong = new TreeSet<>();
        Set<String> ahead = new TreeSet<>();
        awaitZero(() -> {
            wrong.clear();
            ahead.clear();
            var onTarget =
                    Workers.await(Futures.inBatches(groups, 64, group -> GroupSync.committed(copies, group.id())));
            // The source is read last, so a copied offset that is ahead of it was lowered there.
            Map<String, Source.Group> latest =
                    source.groups(new Refusals()).stream().collect(Collectors.toMap(Source.Group::id, group -> group));
            for (int i = 0; i < groups.size(); i++) {
                Source.Group group = groups.get(i);
                compareGroup(group, latest.getOrDefault(group.id(), group), onTarget.get(i), compared, wrong, ahead);
            }
            return (long) wrong.size();
        });
        differences.addAll(wrong);
        notes.addAll(ahead);
    }

    private static void compareGroup(
            Source.Group group,
            Source.Group latest,
            Map<PartitionId, CommittedOffset> onTarget,
            Map<TopicPartition, Topic> compared,
            Set<String> wrong,
            Set<String> ahead) {
        group.offsets().forEach((partition, offset) -> {
            Topic copy = compared.get(partition);
            CommittedOffset found = copy == null ? null : onTarget.get(id(copy, partition));
            String line = "group \"" + Names.printable(group.id()) + "\" is at offset " + offset.offset() + " of "
                    + partition + " on the source, and " + (found == null ? "has none" : "at " + found.offset())
                    + " on the target";
            long now = latest.offsets().getOrDefault(partition, offset).offset();
            if (copy != null
                    && (found == null
                            || found.offset() < Math.min(offset.offset(), now)
                            || (found.copied() && found.offset() > Math.max(offset.offset(), now)))) {
                wrong.add(line);
            } else if (found != null && !found.copied() && found.offset() > Math.max(offset.offset(), now)) {
                if (group.active()) {
                    wrong.add(line + "; it consumes on both sides, and would skip records after the switch");
                } else {
                    ahead.add(line + ", which is right only if its consumers have moved");
                }
            }
        });
    }
}
