package io.raftlog.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.common.FileTree;
import io.raftlog.tier.Slow;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Archive.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * A cluster and its clones are written, trimmed, compacted and rolled back, and all back up to one place with {@code --keep}. A bucket loses
 * and garbles writes.
 */
@Slow("makes and prunes many backups")
class BackupProperties {
    private static final int STEPS = 60;

    @Property(tries = 200)
    void inABucketEachBackupHasWhatWasReadableAndOnlyAGoodSuccessorDisplacesIt(@ForAll long seed) throws Exception {
        new World(new Archive(Kind.BUCKET, Path.of("unused")), seed).run();
    }

    @Property(tries = 10)
    void inAFolderEachBackupHasWhatWasReadableAndOnlyAGoodSuccessorDisplacesIt(@ForAll long seed) throws Exception {
        Path folder = Files.createTempDirectory("backups");
        try {
            new World(new Archive(Kind.FOLDER, folder), seed).run();
        } finally {
            FileTree.delete(folder);
        }
    }

    private static final class World {
        private final Archive archive;
        private final Random random;
        private final List<ModelCluster> snapshots = new ArrayList<>(List.of(new ModelCluster()));
        private final ModelCluster cluster = snapshots.getFirst().snapshot();

        /** The cluster at the moment of each backup, by location. */
        private final Map<String, ModelCluster> moments = new HashMap<>();

        World(Archive archive, long seed) {
            this.archive = archive;
            this.random = new Random(seed);
        }

        void run() throws Exception {
            for (int step = 0; step < STEPS; step++) {
                switch (random.nextInt(26)) {
                    case 0, 1, 2, 3, 4 -> cluster.write(1 + random.nextInt(6));
                    case 5, 6, 7 -> cluster.writeInTransaction(random.nextInt(2));
                    case 8 -> cluster.endTransactions(_ -> random.nextBoolean());
                    case 9, 10 -> cluster.start = random.nextLong(cluster.start, cluster.end + 1);
                    case 11, 12 -> snapshots.add(cluster.snapshot());
                    case 13, 14, 15 -> {
                        // A later step may return to this history, as if it had gone on as a clone.
                        snapshots.add(cluster.snapshot());
                        cluster.returnTo(
                                snapshots.get(snapshots.size() - 1 - random.nextInt(Math.min(4, snapshots.size()))));
                    }
                    case 16 -> cluster.leaderEpoch++;
                    case 17 -> changeTopic();
                    case 18, 19 -> {
                        if (cluster.emptyTopics.isEmpty()) {
                            cluster.createEmptyTopic();
                        } else {
                            cluster.deleteEmptyTopic();
                        }
                    }
                    default -> backUp();
                }
            }
        }

        private void changeTopic() {
            if (random.nextInt(5) == 0) {
                cluster.recreateTopic();
            } else {
                cluster.compact(_ -> random.nextInt(6) == 0);
                cluster.compacted = random.nextBoolean();
            }
        }

        private void backUp() throws Exception {
            cluster.endTransactions(_ -> random.nextBoolean());
            List<StoredBackup> before = goodBackups();
            int faults = random.nextInt(12);
            archive.bucket.loses = _ -> faults == 0 && random.nextInt(3) == 0;
            archive.bucket.garbles = _ -> faults == 1 && random.nextInt(3) == 0;
            try {
                StoredBackup backup = archive.backUp(cluster);
                moments.put(backup.location(), cluster.snapshot());
                assertThat(archive.locations()).contains(backup.location());
                Pruning.prune(archive.open(), backup, 1 + random.nextInt(3), cluster.copies(), _ -> {});
            } catch (CommandFailure failure) {
                assertThat(failure).hasMessageMatching("(?s)no backup was made, .* does not have .*|.* is damaged: .*");
            }

            List<StoredBackup> after = goodBackups();
            for (StoredBackup backup : after) {
                // A topic that was compacted only between two backups may keep the records that compaction has removed.
                ModelCluster moment = momentOf(backup);
                NavigableMap<Long, ByteBuffer> records = Archive.recordsOf(backup);
                records.keySet().removeIf(offset -> !moment.compacted && moment.isCompacted(offset));
                assertThat(records).as(backup.location()).isEqualTo(moment.readable());
            }
            for (StoredBackup old : before) {
                assertThat(after)
                        .as("the successor of %s", old.location())
                        .anyMatch(kept -> succeeds(momentOf(kept), momentOf(old)));
            }
        }

        private ModelCluster momentOf(StoredBackup backup) {
            return Objects.requireNonNull(moments.get(backup.location()), "a failed backup is listed");
        }

        /** Whether a later state has all topics and records of an earlier one that neither a deletion, compaction nor the current log start has deleted. */
        private boolean succeeds(ModelCluster later, ModelCluster earlier) {
            return earlier.emptyTopics.stream()
                            .allMatch(id -> later.emptyTopics.contains(id) || cluster.deletedTopics.contains(id))
                    && (cluster.deletedTopics.contains(earlier.topicId) || hasRecords(later, earlier));
        }

        private boolean hasRecords(ModelCluster later, ModelCluster earlier) {
            NavigableMap<Long, ByteBuffer> kept = later.readable();
            long needed = cluster.topicId.equals(earlier.topicId) ? cluster.start : 0;
            return later.topicId.equals(earlier.topicId)
                    && later.end >= earlier.end
                    && (later.compacted
                            || earlier.compacted
                            || earlier.readable().tailMap(needed).entrySet().stream()
                                    .allMatch(record -> record.getValue().equals(kept.get(record.getKey()))
                                            || later.isCompacted(record.getKey())));
        }

        private List<StoredBackup> goodBackups() throws Exception {
            List<StoredBackup> good = new ArrayList<>();
            for (StoredBackup backup : archive.open().list()) {
                try {
                    Archive.recordsOf(backup);
                    good.add(backup);
                } catch (CommandFailure | IOException damaged) {
                    assertThat(damaged).hasMessageContaining("is damaged");
                }
            }
            return good;
        }
    }
}
