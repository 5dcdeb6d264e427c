package io.raftlog.tools.backup;

import static io.raftlog.tools.backup.Archive.fileOf;
import static io.raftlog.tools.backup.Archive.recordsOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.common.FileTree;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the links, locks and paths of backups in a folder. */
@SuppressWarnings("NullAway.Init")
class FolderStorageTest {
    private static final Instant LATER = Instant.parse("2030-01-01T00:00:00Z");

    @TempDir
    private Path directory;

    private final ModelCluster cluster = new ModelCluster().write(8);
    private Path folder;
    private Archive archive;

    @BeforeEach
    void name() {
        folder = directory.resolve("backups");
        archive = new Archive(Archive.Kind.FOLDER, folder);
    }

    @Test
    void aBackupSharesFilesByHardLinksAndIsRestoredWithoutTheOthers() throws Exception {
        StoredBackup earlier = archive.backUp(cluster);
        StoredBackup backup = archive.backUp(cluster.write(1));
        assertThat(Files.isSameFile(Path.of(fileOf(earlier, 0)), Path.of(fileOf(backup, 0))))
                .isTrue();

        Path moved = Files.move(Path.of(backup.location()), directory.resolve("elsewhere"));
        FileTree.delete(folder);

        assertThat(recordsOf(BackupStore.inFolder(moved).find())).isEqualTo(cluster.readable());
    }

    @Test
    void unfinishedFilesOfAnInterruptedBackupAreDeleted() throws Exception {
        Path killed = interrupt();
        Path unfinished = Files.writeString(killed.resolve("topics/orders/0/" + RecordFile.nameOf(8)), "rec");
        Path killedAtOnce = folder.resolve(BackupStore.nameOf(Instant.EPOCH) + ".incomplete");
        Files.createDirectories(killedAtOnce.resolve("topics/orders/0"));

        archive.open().begin(LATER, Set.of()).close();

        assertThat(unfinished.resolveSibling(RecordFile.nameOf(0))).exists();
        assertThat(unfinished).doesNotExist();
        assertThat(killedAtOnce).doesNotExist();
    }

    @Test
    void anInterruptedBackupThatIsRenamedIsKnownToBeShort() throws Exception {
        Path renamed = Files.move(interrupt(), directory.resolve("renamed"));

        assertThatThrownBy(() -> Backup.verify(BackupStore.inFolder(renamed).find(), _ -> {}))
                .hasMessageEndingWith("it was not finished");
    }

    @Test
    void theUsersOwnFilesStay() throws Exception {
        Path own = Files.writeString(Files.createDirectories(folder).resolve("film.incomplete"), "half of it");
        Path renamed =
                Files.move(Path.of(archive.backUp(cluster).location()), folder.resolve("1-before-the-migration"));
        Path old = Path.of(archive.backUp(cluster).location());
        archive.backUp(cluster);

        archive.prune(1);

        assertThat(own).hasContent("half of it");
        assertThat(renamed).isDirectory();
        assertThat(old).doesNotExist();
    }

    @Test
    void aFileThatIsGoneIsCopiedAgainAndItsBackupDisplacesNoOther() throws Exception {
        archive.backUp(cluster);
        Files.delete(Path.of(fileOf(archive.backUp(cluster.write(8)), 1)));

        assertThatThrownBy(() -> archive.prune(1)).hasMessageEndingWith("is missing");
        assertThat(recordsOf(archive.backUp(cluster))).isEqualTo(cluster.readable());
        assertThat(archive.copied()).isEqualTo(8);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/victim", "../../../victim", "orders/../../..", "..", ".", "", "a\0"})
    void aTopicNameFromANodeOrAManifestCannotLeaveTheBackup(String name) throws Exception {
        StoredBackup backup = archive.backUp(cluster);
        Manifest real = backup.manifest();
        var forged = new Topic(
                name,
                cluster.topicId,
                3,
                false,
                Map.of(),
                real.topics().getFirst().partitions());
        Files.write(
                Path.of(backup.location(), "backup.json"),
                new Manifest(
                                Manifest.FORMAT,
                                "east",
                                real.begun(),
                                List.of(forged),
                                List.of(),
                                Map.of(),
                                real.access(),
                                Set.of(),
                                real.coverage())
                        .toBytes());

        try (NewBackup next = archive.open().begin(LATER, Set.of())) {
            assertThatThrownBy(() -> next.writer(forged, 0)).hasMessageContaining("is not a valid name");
        }
        assertThatThrownBy(() -> Backup.verify(archive.open().find(), _ -> {}))
                .hasMessageContaining("is not a valid name");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "backup.json",
                "topics",
                "topics/orders",
                "topics/orders/0",
                "topics/orders/0/00000000000000000000.log"
            })
    void aSymbolicLinkInABackupIsNeitherReadNorShared(String part) throws Exception {
        Path link = Path.of(archive.backUp(cluster).location(), part);
        Files.createSymbolicLink(link, Files.move(link, directory.resolve("outside")));

        assertThatThrownBy(() -> Backup.verify(archive.open().find(), _ -> {}))
                .hasMessageContaining("is a symbolic link");
        archive.backUp(cluster);
        assertThat(archive.copied()).isEqualTo(8);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "topics", "topics/orders", "topics/orders/0"})
    void nothingIsDeletedThroughASymbolicLink(String part) throws Exception {
        Path interrupted = interrupt();
        Path victim = Files.createFile(interrupted.resolve("topics/orders/0/victim"));
        Path link = interrupted.resolve(part);
        Path outside = Files.move(link, directory.resolve("outside"));
        Files.createSymbolicLink(link, outside);

        archive.backUp(cluster);

        assertThat(outside.resolve(link.relativize(victim))).exists();
    }

    @Test
    void aLinkedFileOfAnEarlierBackupIsNeverOverwritten() throws Exception {
        StoredBackup earlier = archive.backUp(cluster);
        Topic topic = earlier.manifest().topics().getFirst();

        try (NewBackup next = archive.open().begin(LATER, Set.of())) {
            Storage.PartitionWriter target = next.writer(topic, 0);
            assertThat(target.share(earlier.entry(), topic.files().toList().getFirst()))
                    .isTrue();
            try (var writer = new RecordFileWriter(target, 0)) {
                writer.write(ModelCluster.batch(0, 9, 9, -1));
                writer.finish();
            }
        }

        assertThat(recordsOf(earlier)).isEqualTo(cluster.readable());
    }

    @Test
    void onlyOneBackupAtATimeIsMade() throws IOException {
        try (NewBackup _ = archive.open().begin(Instant.EPOCH, Set.of())) {
            assertThatThrownBy(() -> archive.open().begin(LATER, Set.of()))
                    .hasMessage("another backup to " + folder + " is running");
        }
        archive.open().begin(LATER, Set.of()).close();
    }

    /** Returns the folder of a backup that has failed after its first file. */
    private Path interrupt() {
        ModelCluster failing = cluster.snapshot();
        failing.afterMoment = () -> {
            throw new IllegalStateException("interrupted");
        };
        assertThatThrownBy(() -> archive.backUp(failing)).hasMessageContaining("interrupted");
        return folder.resolve(BackupStore.nameOf(archive.bucket.now) + ".incomplete");
    }
}
