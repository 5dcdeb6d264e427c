package io.raftlog.tools.backup;

import io.raftlog.log.remote.DamagedObjectException;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.mirror.Fetcher;
import io.raftlog.tools.mirror.Refusals;
import io.raftlog.tools.mirror.Source;
import io.raftlog.tools.mirror.Span;
import io.raftlog.tools.mirror.TopicSelection;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * A backup as the source of a mirror.
 *
 * <p>Immutable.
 *
 * @param maxReplicas the number of nodes of the target
 */
record BackupSource(StoredBackup backup, int maxReplicas) implements Source {
    private static final int MAX_PARTITION_BYTES = 1 << 20;

    /** A file stays open between reads, because opening it in a bucket takes a round trip. A restore may have thousands of partitions. */
    private static final int MAX_OPEN_FILES = 64;

    private Manifest manifest() {
        return backup.manifest();
    }

    @Override
    public String id() {
        return backup.id();
    }

    @Override
    public boolean isLive() {
        return false;
    }

    @Override
    public List<Topic> topics(TopicSelection selected, Refusals refusals) {
        return manifest().topics().stream()
                .filter(topic -> selected.includes(topic.name()))
                .map(topic -> new Topic(
                        topic.name(),
                        topic.id().toString(),
                        topic.partitions().size(),
                        oddAtMost(Math.min(topic.replicas(), maxReplicas)),
                        withoutMark(topic.configs())))
                .toList();
    }

    /** The backup of a mirrored topic is no mirror. */
    private static Map<String, String> withoutMark(Map<String, String> configs) {
        Map<String, String> others = new HashMap<>(configs);
        others.remove(TopicConfigs.MIRROR_SOURCE);
        return others;
    }

    private static int oddAtMost(int count) {
        return count % 2 == 0 ? count - 1 : count;
    }

    @Override
    public List<Group> groups(Refusals refusals) {
        Map<String, Map<TopicPartition, Offset>> offsets = new TreeMap<>();
        manifest().groupConfigs().keySet().forEach(id -> offsets.put(id, new HashMap<>()));
        for (Manifest.Group group : manifest().groups()) {
            group.offsets()
                    .forEach(each -> offsets.computeIfAbsent(group.id(), id -> new HashMap<>())
                            .put(
                                    new TopicPartition(each.topic(), each.partition()),
                                    new Offset(
                                            each.offset(),
                                            each.metadata(),
                                            each.jobs()
                                                    .map(Base64.getDecoder()::decode)
                                                    .map(ByteBuffer::wrap),
                                            -1)));
        }
        // No backup has the state of mirrors, unless somebody has edited it.
        offsets.remove(MirrorReport.GROUP);
        Set<String> queues = manifest().groups().stream()
                .filter(Manifest.Group::queue)
                .map(Manifest.Group::id)
                .collect(Collectors.toSet());
        return offsets.entrySet().stream()
                .map(group -> new Group(
                        group.getKey(),
                        group.getValue(),
                        manifest().groupConfigs().getOrDefault(group.getKey(), Map.of()),
                        false,
                        queues.contains(group.getKey())))
                .toList();
    }

    private Map<TopicPartition, Manifest.Partition> partitions() {
        Map<TopicPartition, Manifest.Partition> all = new HashMap<>();
        manifest()
                .topics()
                .forEach(topic -> topic.partitions()
                        .forEach(each -> all.put(new TopicPartition(topic.name(), each.partition()), each)));
        return all;
    }

    @Override
    public Map<TopicPartition, Range> ranges(Set<TopicPartition> names) {
        Map<TopicPartition, Range> ranges = new HashMap<>();
        partitions()
                .forEach((name, partition) ->
                        ranges.put(name, new Range(partition.first(), partition.end(), partition.end())));
        return ranges;
    }

    @Override
    public Fetcher fetcher() {
        return new FileFetcher();
    }

    private final class FileFetcher implements Fetcher {
        private final Map<String, Manifest.Topic> topics =
                manifest().topics().stream().collect(Collectors.toMap(Manifest.Topic::name, topic -> topic));
        private final Map<TopicPartition, Manifest.Partition> partitions = partitions();
        private final Map<TopicPartition, Cursor> cursors = new HashMap<>();

        /** The cursors that may have an open file, the least recently used first. */
        private final Set<Cursor> open = new LinkedHashSet<>();

        private final Semaphore wakeups = new Semaphore(0);

        @Override
        public List<Result> poll(Map<TopicPartition, Long> offsets, int maxBytes, boolean moreSoon, Duration timeout)
                throws InterruptedException {
            List<Result> results = new ArrayList<>();
            offsets.forEach((name, offset) -> {
                Manifest.Partition partition = Objects.requireNonNull(partitions.get(name));
                if (offset < partition.end() && (long) results.size() * MAX_PARTITION_BYTES < maxBytes) {
                    results.add(read(name, partition, offset));
                }
            });
            if (results.isEmpty() && wakeups.tryAcquire(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                wakeups.drainPermits();
            }
            return results;
        }

        private synchronized Result read(TopicPartition name, Manifest.Partition partition, long offset) {
            try {
                // A cursor is put back only after a successful read, because a failed one has skipped batches.
                Cursor cursor = cursors.remove(name);
                if (cursor == null || cursor.next != offset) {
                    Manifest.Topic topic = Objects.requireNonNull(topics.get(name.topic()));
                    cursor = new Cursor(backup.files(topic, name.partition()), partition, offset);
                }
                open.remove(cursor);
                closeOldest(MAX_OPEN_FILES - 1);
                open.add(cursor);
                List<Span> spans = cursor.read();
                cursors.put(name, cursor);
                return new Fetched(name, offset, spans);
            } catch (DamagedObjectException damaged) {
                return new Unreadable(name, String.valueOf(damaged.getMessage()));
            } catch (IOException e) {
                return new Unreadable(name, "its files cannot be read: " + e);
            } catch (CommandFailure damaged) {
                return new Unreadable(name, damaged.getMessage() + "; " + String.join("; ", damaged.advice()));
            }
        }

        private void closeOldest(int kept) {
            while (open.size() > kept) {
                Cursor oldest = open.iterator().next();
                open.remove(oldest);
                oldest.release();
            }
        }

        @Override
        public void wakeup() {
            wakeups.release();
        }

        @Override
        public synchronized void close() {
            closeOldest(0);
        }
    }

    /** Reads the files of one partition in order. A file is always read from its beginning, for its checksum. */
    private static final class Cursor {
        private final Manifest.Partition partition;
        private final Deque<BatchReader> files = new ArrayDeque<>();
        private long next;

        Cursor(PartitionFiles stored, Manifest.Partition partition, long offset) {
            this.partition = partition;
            this.next = offset;
            partition.filesFrom(offset).forEach(file -> files.add(stored.reader(file)));
        }

        /** Returns the next spans; none while it skips the batches before its offset. */
        List<Span> read() throws IOException {
            List<Span> spans = new ArrayList<>();
            if (files.isEmpty()) {
                spans.add(new Span.Gap(next, partition.end()));
                next = partition.end();
                return spans;
            }
            for (RecordBatch batch : files.element().read(MAX_PARTITION_BYTES)) {
                if (batch.nextOffset() > next) {
                    spans.add(
                            partition.isUncommitted(batch)
                                    ? new Span.Gap(batch.baseOffset(), batch.nextOffset())
                                    : Span.of(batch));
                    next = batch.nextOffset();
                }
            }
            if (files.element().isAtEnd()) {
                release();
                files.remove();
            }
            return spans;
        }

        /** Closes the current file until the next read. */
        void release() {
            try (Closeable file = files.peek()) {
                // Closing is all.
            } catch (IOException harmless) {
                // The file was only read.
            }
        }
    }
}
