package io.raftlog.tools.backup;

import io.raftlog.client.admin.Copies;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import io.raftlog.tools.mirror.Workers;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Deletes old backups, each only if a kept one succeeds it. A <i>successor</i> has its records, except those that the cluster has deleted, and
 * all files that the two do not share were read back. So if the old backup could be restored, then its successor can.
 *
 * <p>A topic counts as deleted only if the cluster says so, because a rollback or a recovery also makes topics disappear. And the
 * deletion counts only within the history that has made it, because a clone's says nothing about the backups of its original.
 *
 * <p>The oldest kept backup is tried first. It shares most, so the cost follows what was written between two backups.
 */
public final class Pruning {
    private final StoredBackup newest;
    private final List<StoredBackup> backups;
    private final Set<UUID> deletedTopics;
    private final Consumer<String> log;

    /** The {@linkplain PartitionFiles#fileKey keys} of the files that were read back. */
    private final Set<Object> intact = ConcurrentHashMap.newKeySet();

    private Pruning(StoredBackup newest, List<StoredBackup> backups, Set<UUID> deletedTopics, Consumer<String> log) {
        this.newest = newest;
        this.backups = backups;
        this.deletedTopics = deletedTopics;
        this.log = log;
    }

    /**
     * Deletes all but the newest backups, and spares those that a restore reads or that have no successor. Throws, and deletes nothing, if
     * the new backup is needed as a successor and is damaged.
     *
     * @param keep the number of backups to keep, including the new one
     * @param cluster the source of the new backup
     * @param log gets each backup that is deleted or spared
     */
    public static void prune(BackupStore store, StoredBackup newest, int keep, Copies cluster, Consumer<String> log)
            throws Exception {
        newest.requireFiles();
        List<StoredBackup> backups = store.list();
        Set<UUID> missing = backups.stream()
                .flatMap(backup -> backup.manifest().topics().stream())
                .map(Topic::id)
                .collect(Collectors.toCollection(HashSet::new));
        newest.manifest().topics().forEach(topic -> missing.remove(topic.id()));
        var pruning = new Pruning(
                newest, backups, missing.isEmpty() ? Set.of() : Workers.await(cluster.deletedAmong(missing)), log);
        List<StoredBackup> series = pruning.series();
        List<StoredBackup> kept = new ArrayList<>(series.subList(0, Math.min(keep, series.size())));
        List<StoredBackup> obsolete = new ArrayList<>();
        for (StoredBackup old : series.subList(kept.size(), series.size())) {
            if (pruning.hasSuccessor(old, kept)) {
                obsolete.add(old);
            } else {
                pruning.spare(old, pruning.reasonToSpare(old));
            }
        }
        Storage storage = store.storage();
        for (StoredBackup old : obsolete) {
            if (storage.isPinned(old.entry())) {
                log.accept("kept " + old.location() + " for now, because a restore has been reading it");
            } else {
                storage.delete(old.entry());
                log.accept("deleted " + old.location());
            }
        }
        storage.deleteUnusedFiles(newest.entry())
                .ifPresent(reason -> log.accept("unused files stay until a later backup with --keep: " + reason));
    }

    /**
     * Returns the new backup and the older ones that count with it, newest first. They have the same cluster and the same scope, so that a
     * backup of one topic, or one without users, displaces no complete one.
     */
    private List<StoredBackup> series() {
        Manifest own = newest.manifest();
        List<StoredBackup> series = new ArrayList<>(List.of(newest));
        for (StoredBackup backup : backups) {
            Manifest other = backup.manifest();
            if (!other.begun().isBefore(own.begun())
                    || !other.clusterId().equals(own.clusterId())
                    || !other.selection().equals(own.selection())
                    || other.access().isPresent() != own.access().isPresent()) {
                continue;
            }
            // The replacement of a lost cluster often has its id, but never the ids of its topics.
            if (other.topics().isEmpty() || !other.topics().stream().allMatch(this::hasVanished)) {
                series.add(backup);
            } else {
                spare(backup, "the cluster has none of its topics");
            }
        }
        return series;
    }

    /** Whether the cluster lacks a topic without evidence that it has deleted it. */
    private boolean hasVanished(Topic topic) {
        return newest.manifest().topic(topic.id()).isEmpty() && !deletedTopics.contains(topic.id());
    }

    private String reasonToSpare(StoredBackup old) {
        List<String> vanished = old.manifest().topics().stream()
                .filter(this::hasVanished)
                .map(Topic::name)
                .toList();
        if (vanished.isEmpty()
                && old.manifest().topics().stream().map(Topic::id).anyMatch(deletedTopics::contains)
                && !isOneHistory(old.manifest(), newest.manifest())) {
            return "it has a deleted topic, and all nodes have restarted since, so a clone may have deleted that";
        }
        return vanished.isEmpty()
                ? "no newer backup has all its records, as after a rollback or beside a clone"
                : "the new backup lacks " + String.join(", ", vanished)
                        + ", and the cluster reports no deletion, as after a rollback or with nodes of 0.10.0";
    }

    /** Whether a chain of backups leads from one to another, in which a node has served each pair without a restart. */
    private boolean isOneHistory(Manifest one, Manifest other) {
        Set<Long> reached = new HashSet<>(one.incarnations());
        for (boolean grows = true; grows; ) {
            grows = false;
            for (StoredBackup backup : backups) {
                Set<Long> incarnations = backup.manifest().incarnations();
                grows |= !Collections.disjoint(reached, incarnations) && reached.addAll(incarnations);
            }
        }
        return !Collections.disjoint(reached, other.incarnations());
    }

    private void spare(StoredBackup backup, String reason) {
        log.accept("kept " + backup.location() + ", because " + reason
                + "; delete it yourself once it is not needed, by removing that folder or object");
    }

    /** @param kept newest first; those that turn out to be damaged are removed */
    private boolean hasSuccessor(StoredBackup old, List<StoredBackup> kept) throws Exception {
        for (StoredBackup candidate : List.copyOf(kept.reversed())) {
            try {
                if (succeeds(candidate, old)) {
                    return true;
                }
            } catch (CommandFailure | NoSuchFileException damaged) {
                if (candidate.equals(newest)) {
                    throw damaged;
                }
                log.accept(candidate.location() + " cannot be restored: " + damaged.getMessage());
                kept.remove(candidate);
            }
        }
        return false;
    }

    /** Throws if the candidate is damaged. */
    private boolean succeeds(StoredBackup candidate, StoredBackup old) throws Exception {
        if (!candidate.manifest().shortfalls().isEmpty() || !spansOffsets(candidate.manifest(), old.manifest())) {
            return false;
        }
        candidate.requireFiles();
        var continues = new AtomicBoolean(true);
        List<Callable<Void>> comparisons = new ArrayList<>();
        for (Topic topic : old.manifest().topics()) {
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                int number = partition;
                candidate
                        .manifest()
                        .topic(topic.id())
                        .ifPresent(later -> comparisons.add(() -> {
                            if (continues.get() && !hasBatches(candidate, later, old, topic, number)) {
                                continues.set(false);
                            }
                            return null;
                        }));
            }
        }
        Workers.run(comparisons);
        if (continues.get()) {
            readUnshared(candidate, old);
        }
        return continues.get();
    }

    /** Whether a candidate spans the offsets of an old backup, except those that are deleted as of the newest one. */
    private boolean spansOffsets(Manifest candidate, Manifest old) {
        for (Topic topic : old.topics()) {
            Optional<Topic> current = newest.manifest().topic(topic.id());
            Optional<Topic> later = candidate.topic(topic.id());
            boolean deleted = deletedTopics.contains(topic.id());
            if (deleted && later.isEmpty() && isOneHistory(old, candidate)) {
                continue;
            }
            for (Partition earlier : topic.partitions()) {
                long needed = current.flatMap(it -> it.partition(earlier.partition()))
                        .map(it -> Math.max(it.first(), earlier.first()))
                        .orElse(deleted ? Long.MAX_VALUE : earlier.first());
                if (later.flatMap(it -> it.partition(earlier.partition()))
                        .filter(it -> it.first() <= needed && it.end() >= earlier.end())
                        .isEmpty()) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Whether the candidate has the batches of the old backup's partition. Only files that they do not share are read. */
    private static boolean hasBatches(
            StoredBackup candidate, Topic laterTopic, StoredBackup old, Topic oldTopic, int partition)
            throws IOException {
        Partition later = laterTopic.partitions().get(partition);
        PartitionFiles laterFiles = candidate.files(laterTopic, partition);
        PartitionFiles oldFiles = old.files(oldTopic, partition);
        Set<Object> shared = new HashSet<>();
        for (RecordFile file : later.files()) {
            shared.add(laterFiles.fileKey(file));
        }
        List<RecordFile> unshared = new ArrayList<>();
        for (RecordFile file : oldTopic.partitions().get(partition).filesFrom(later.first())) {
            if (!shared.contains(oldFiles.fileKey(file))) {
                unshared.add(file);
            }
        }
        // Compaction removes records anywhere, so all that can be seen is another history, and that shows at the end.
        boolean compacted = oldTopic.compacted() || laterTopic.compacted();
        try (var laterBatches = new Batches(laterFiles, later.files())) {
            for (RecordFile file :
                    unshared.subList(compacted ? Math.max(0, unshared.size() - 1) : 0, unshared.size())) {
                try (var oldBatches = new Batches(oldFiles, List.of(file))) {
                    for (RecordBatch batch = oldBatches.intactFrom(later.first());
                            batch != null;
                            batch = oldBatches.intactFrom(batch.nextOffset())) {
                        RecordBatch other = laterBatches.from(Math.max(later.first(), batch.baseOffset()));
                        if (compacted
                                ? !mayBeCompacted(batch, other)
                                : other == null || !other.buffer().equals(batch.buffer())) {
                            return false;
                        }
                    }
                }
            }
        }
        return true;
    }

    /** Whether compaction can explain that a log has {@code later} as its first batch from the offset of {@code earlier} on. */
    private static boolean mayBeCompacted(RecordBatch earlier, @Nullable RecordBatch later) {
        return later == null
                || later.baseOffset() >= earlier.nextOffset()
                || (later.leaderEpoch() == earlier.leaderEpoch()
                        && later.producerId() == earlier.producerId()
                        && (later.count() != earlier.count() || later.maxTimestamp() == earlier.maxTimestamp()));
    }

    private void readUnshared(StoredBackup candidate, StoredBackup old) throws Exception {
        Set<Object> shared = new HashSet<>();
        old.forEachFile((_, _, files, file) -> shared.add(files.fileKey(file)));
        List<Callable<Void>> reads = new ArrayList<>();
        candidate.forEachFile((_, _, files, file) -> {
            Object key = files.fileKey(file);
            if (!shared.contains(key) && !intact.contains(key)) {
                reads.add(() -> {
                    file.read(files, _ -> {});
                    intact.add(key);
                    return null;
                });
            }
        });
        Workers.run(reads);
    }

    /** Reads the batches of a partition at rising offsets, and opens only the files that have them. Confined to one thread. */
    private static final class Batches implements Closeable {
        private static final int READ_BYTES = 1 << 20;

        private final PartitionFiles stored;
        private final Deque<RecordFile> files;
        private final Deque<RecordBatch> buffered = new ArrayDeque<>();
        private @Nullable BatchReader reader;

        Batches(PartitionFiles stored, List<RecordFile> files) {
            this.stored = stored;
            this.files = new ArrayDeque<>(files);
        }

        /** The first batch that ends after an offset; null if there is none. */
        @Nullable
        RecordBatch from(long offset) throws IOException {
            while (!files.isEmpty() && files.element().end() <= offset) {
                files.remove();
                close();
            }
            while (!files.isEmpty()) {
                if (buffered.isEmpty()) {
                    BatchReader open = reader == null ? stored.reader(files.element()) : reader;
                    reader = open;
                    buffered.addAll(open.read(READ_BYTES));
                } else if (buffered.element().nextOffset() > offset) {
                    return buffered.element();
                } else {
                    buffered.remove();
                }
            }
            return null;
        }

        /** Like {@link #from}, but damage ends the batches, because what a backup has lost is no reason to keep it. */
        @Nullable
        RecordBatch intactFrom(long offset) throws IOException {
            try {
                return from(offset);
            } catch (CommandFailure | NoSuchFileException _) {
                return null;
            }
        }

        @Override
        public void close() throws IOException {
            buffered.clear();
            try (BatchReader open = reader) {
                reader = null;
            }
        }
    }
}
