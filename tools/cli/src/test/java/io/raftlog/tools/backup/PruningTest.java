package io.raftlog.tools.backup;

import static io.raftlog.tools.backup.Archive.fileOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.tools.backup.Archive.Kind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what {@code --keep} verifies and spares. */
@ParameterizedClass
@EnumSource(Kind.class)
@SuppressWarnings("NullAway.Init")
class PruningTest {
    @Parameter
    private Kind kind;

    private final ModelCluster cluster = new ModelCluster();
    private Archive archive;

    @BeforeEach
    void open(@TempDir Path folder) {
        archive = new Archive(kind, folder);
    }

    /** The damaged file replaces the earlier backup's, follows it, or replaces the values of its keys. */
    @ParameterizedTest
    @CsvSource({"false, 1, 0", "false, 8, 1", "true, 8, 1"})
    void aDamagedBackupDoesNotDisplaceAnIntactOne(boolean compacted, int earlier, int damaged) throws Exception {
        cluster.compacted = compacted;
        archive.backUp(cluster.write(earlier));
        archive.damage(fileOf(archive.backUp(cluster.write(2)), damaged));

        assertThatThrownBy(() -> archive.prune(1)).hasMessageContaining("is damaged");
        assertThat(archive.locations()).hasSize(2);
    }

    @Test
    void aNewBackupSharesNoDamagedFile() throws Exception {
        archive.backUp(cluster.write(16));
        archive.damage(fileOf(archive.backUp(cluster.write(8)), 1));
        StoredBackup newest = archive.backUp(cluster.write(1));

        archive.prune(1);

        assertThat(archive.locations()).containsExactly(newest.location());
        assertThat(Archive.recordsOf(newest)).isEqualTo(cluster.readable());
        assertThat(archive.log.getFirst()).contains("is damaged");
    }

    @Test
    void aLaterBackupSucceedsInPlaceOfADamagedOne() throws Exception {
        archive.backUp(cluster.write(1));
        StoredBackup damaged = archive.backUp(cluster);
        archive.damage(fileOf(damaged, 0));
        StoredBackup newest = archive.backUp(cluster);

        archive.prune(2);
        assertThat(archive.locations()).containsExactly(newest.location(), damaged.location());
        assertThat(archive.log.getFirst()).startsWith(damaged.location() + " cannot be restored");

        archive.prune(1);
        assertThat(archive.locations()).containsExactly(newest.location());
    }

    @Test
    void onlyTheFilesThatTheSuccessorAddsAreRead() throws Exception {
        archive.backUp(cluster.write(8));
        archive.backUp(cluster.write(8));
        StoredBackup newest = archive.backUp(cluster.write(8));
        archive.damage(fileOf(newest, 0));
        archive.damage(fileOf(newest, 2));

        archive.prune(2);

        assertThat(archive.locations()).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "false, 4", "false, 9", "true, 0", "true, 4", "true, 9"})
    void aCloneDoesNotDisplaceItsOriginal(boolean compacted, int writtenByClone) throws Exception {
        cluster.compacted = compacted;
        StoredBackup common = archive.backUp(cluster.write(8));
        ModelCluster clone = cluster.snapshot();
        StoredBackup original = archive.backUp(cluster.write(4));
        archive.backUp(clone.write(writtenByClone));

        archive.prune(1);

        assertThat(archive.locations()).contains(original.location()).doesNotContain(common.location());
        assertThat(archive.log).anyMatch(line -> line.startsWith("kept " + original.location()));
    }

    @Test
    void aBackupWithAHoleIsNoSuccessor() throws Exception {
        StoredBackup good = archive.backUp(cluster.write(16));
        cluster.start = 8;
        archive.downgrade(archive.backUp(cluster), partition -> partition.put("first", 0));

        archive.prune(1);

        assertThat(archive.locations()).contains(good.location());
    }

    @Test
    void whatTheClusterHasDeletedKeepsNoBackup() throws Exception {
        cluster.compacted = true;
        archive.backUp(cluster.write(10));
        cluster.write(5).compact(offset -> offset % 2 == 1);
        cluster.start = 3;
        StoredBackup newest = archive.backUp(cluster);

        archive.prune(1);

        assertThat(archive.locations()).containsExactly(newest.location());
    }

    @Test
    void aTopicThatARollbackHasRemovedKeepsItsBackup() throws Exception {
        ModelCluster snapshot = cluster.write(2).snapshot();
        StoredBackup only = archive.backUp(cluster.createEmptyTopic());
        archive.backUp(snapshot);

        archive.prune(1);

        assertThat(archive.locations()).contains(only.location());
        assertThat(archive.log).singleElement().asString().contains("lacks quiet-", "delete it yourself");
    }

    @Test
    void deletedTopicsKeepNoBackup() throws Exception {
        archive.backUp(cluster.write(2).createEmptyTopic());
        archive.backUp(cluster.deleteEmptyTopic());
        cluster.recreateTopic();
        StoredBackup newest = archive.backUp(cluster);

        archive.prune(1);

        assertThat(archive.locations()).containsExactly(newest.location());
    }

    @Test
    void aTopicThatACloneHasDeletedKeepsTheBackupOfItsOriginal() throws Exception {
        ModelCluster clone = cluster.write(2).snapshot();
        StoredBackup original = archive.backUp(cluster.write(4));
        clone.recreateTopic();
        archive.backUp(clone);

        archive.prune(1);

        assertThat(archive.locations()).contains(original.location());
        assertThat(archive.log).singleElement().asString().contains("a clone may have deleted");
    }

    @Test
    void aRollingRestartKeepsNoBackupOfADeletedTopic() throws Exception {
        cluster.incarnations = Set.of(-1L, -2L);
        archive.backUp(cluster.write(2));
        cluster.recreateTopic();
        cluster.incarnations = Set.of(-2L, -3L);
        archive.backUp(cluster);
        cluster.incarnations = Set.of(-3L, -4L);
        StoredBackup newest = archive.backUp(cluster);

        archive.prune(1);

        assertThat(archive.locations()).containsExactly(newest.location());
    }

    @Test
    void aReplacementOfTheClusterWithItsIdDisplacesNoBackupOfTheLostOne() throws Exception {
        StoredBackup lost = archive.backUp(cluster);
        archive.backUp(new ModelCluster());

        archive.prune(1);

        assertThat(archive.locations()).hasSize(2);
        assertThat(archive.log).singleElement().asString().startsWith("kept " + lost.location());
    }

    @Test
    void aBackupIsKeptWhileARestoreReadsIt() throws Exception {
        StoredBackup restored = archive.backUp(cluster.write(1));
        StoredBackup unused = archive.backUp(cluster);
        StoredBackup newest = archive.backUp(cluster);

        try (BackupStore restoring = archive.open()) {
            restoring.pin(restored, archive.log::add);
            StoredBackup read = restoring.list().getLast();
            // Reading renews the pin.
            archive.bucket.now = archive.bucket.now.plus(Duration.ofDays(2));
            Backup.verify(read, _ -> {});
            archive.prune(1);

            assertThat(archive.log)
                    .containsExactly(
                            "deleted " + unused.location(),
                            "kept " + restored.location() + " for now, because a restore has been reading it");
            Backup.verify(read, _ -> {});
        }
        archive.bucket.now = archive.bucket.now.plus(Duration.ofDays(2));
        archive.prune(1);

        assertThat(archive.locations()).containsExactly(newest.location());
        assertThat(archive.bucket.objects.keySet()).noneMatch(key -> key.endsWith(".pinned"));
    }
}
