package io.raftlog.tools.backup;

import io.raftlog.model.PartitionId;
import io.raftlog.tools.backup.Manifest.Topic;
import io.raftlog.tools.mirror.Workers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Deletes the backups that a new one displaces, after verifying what takes their place. */
public final class Pruning {
    private Pruning() {}

    /**
     * Deletes all but the newest backups, and spares those that a restore reads. Throws, and deletes nothing, if the new backup lacks a file,
     * or if one that replaces an older file is damaged.
     *
     * @param kept the number of backups to keep, including the new one
     * @param log gets each backup that is deleted or spared
     */
    public static void prune(BackupStore store, StoredBackup newest, int kept, Consumer<String> log) throws Exception {
        List<StoredBackup> obsolete = obsolete(store, newest, kept, log);
        readReplacements(newest, obsolete);
        List<StoredBackup> unused = new ArrayList<>();
        for (StoredBackup backup : obsolete) {
            if (store.isPinned(backup)) {
                log.accept("kept " + backup.location() + " for now, because a restore has been reading it");
            } else {
                unused.add(backup);
            }
        }
        var deferred = store.delete(unused);
        unused.forEach(backup -> log.accept("deleted " + backup.location()));
        deferred.ifPresent(reason -> log.accept("unused files stay until a later backup with --keep: " + reason));
    }

    /**
     * Returns the backups that a new one makes obsolete, after checking that it has all its files. Only older backups of the same cluster and
     * the same scope count, so that a backup of one topic, or one without users, displaces no complete one.
     *
     * @param kept the number of backups to keep, including the new one
     * @param warnings gets the backups that are spared
     */
    static List<StoredBackup> obsolete(BackupStore store, StoredBackup newest, int kept, Consumer<String> warnings)
            throws IOException {
        newest.requireFiles();
        Manifest successor = newest.manifest();
        Set<UUID> topicIds = successor.topics().stream().map(Topic::id).collect(Collectors.toSet());
        List<StoredBackup> older = new ArrayList<>();
        for (StoredBackup backup : store.list()) {
            Manifest other = backup.manifest();
            if (!other.begun().isBefore(successor.begun())
                    || !other.clusterId().equals(successor.clusterId())
                    || !other.selection().equals(successor.selection())
                    || other.access().isPresent() != successor.access().isPresent()) {
                continue;
            }
            // The replacement of a lost cluster often has its id, but never the ids of its topics.
            if (other.topics().isEmpty()
                    || other.topics().stream().map(Topic::id).anyMatch(topicIds::contains)) {
                older.add(backup);
            } else {
                warnings.accept("kept " + backup.location()
                        + ", because the cluster has none of its topics; delete it yourself once it is not needed");
            }
        }
        return older.stream().skip(kept - 1L).toList();
    }

    /**
     * Reads the files of the new backup that replace files of obsolete ones. Shared files stay in any case, and no obsolete backup has the
     * records of later files. So the cost follows what was copied again, and not the size of the backup.
     */
    private static void readReplacements(StoredBackup newest, List<StoredBackup> obsolete) throws Exception {
        Map<Object, Callable<Void>> reads = new LinkedHashMap<>();
        // Each backup is compared by itself: a file that one of them shares may replace a file of another.
        for (StoredBackup backup : obsolete) {
            Map<PartitionId, Long> oldEnds = new HashMap<>();
            Set<Object> oldFiles = new HashSet<>();
            backup.forEachFile((topic, partition, files, file) -> {
                oldEnds.merge(new PartitionId(topic.id(), partition), file.end(), Math::max);
                oldFiles.add(files.fileKey(file));
            });
            newest.forEachFile((topic, partition, files, file) -> {
                Long oldEnd = oldEnds.get(new PartitionId(topic.id(), partition));
                Object key = files.fileKey(file);
                // Compaction replaces a value by one at any later offset.
                if (oldEnd != null && (topic.compacted() || file.first() < oldEnd) && !oldFiles.contains(key)) {
                    reads.put(key, () -> {
                        file.read(files, batch -> {});
                        return null;
                    });
                }
            });
        }
        Workers.run(List.copyOf(reads.values()));
    }
}
