package io.raftlog.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which files a backup links from earlier backups, and which files of the earlier backups remain. */
class BackupFolderTest {
    private static final Instant NOON = Instant.parse("2026-01-31T12:00:00Z");
    private static final UUID ID = UUID.randomUUID();
    private static final RecordFile FIRST = file(0, 100, 20 << 20);
    private static final RecordFile SECOND = file(100, 200, 20 << 20);
    private static final RecordFile SMALL = file(200, 210, 1000);

    @TempDir
    private Path directory;

    private Path folder;

    @BeforeEach
    void name() {
        folder = directory.resolve("backups");
    }

    @Test
    void largeFilesOfTheLastBackupAreLinked() throws IOException {
        Path old = complete(NOON, topic(ID, false, FIRST, SECOND, SMALL));

        assertThat(linked(topic(ID, false), 0)).containsExactly(FIRST, SECOND);
        assertThat(linked(topic(ID, false), 100)).containsExactly(SECOND);
        assertThat(linked(topic(ID, false), 200)).isEmpty();
        assertThat(old).isDirectory();
    }

    @Test
    void nothingIsLinkedThatMayHaveChanged() throws IOException {
        complete(NOON, topic(ID, false, FIRST));

        assertThat(linked(topic(ID, true), 0)).isEmpty();
        assertThat(linked(topic(UUID.randomUUID(), false), 0)).isEmpty();

        complete(NOON.plusSeconds(1), topic(ID, true, FIRST));
        assertThat(linked(topic(ID, false), 0)).isEmpty();
    }

    @Test
    void anInterruptedBackupIsResumedAndThenDeleted() throws IOException {
        complete(NOON, topic(ID, false, FIRST));
        Path interrupted;
        try (BackupFolder backups = BackupFolder.open(folder)) {
            interrupted = backups.begin(NOON.plusSeconds(1));
            write(interrupted, topic(ID, false, FIRST, SECOND));
        }
        assertThat(BackupFolder.find(folder)).hasFileName("2026-01-31T12-00-00.000Z");

        assertThat(linked(topic(ID, false), 0)).containsExactly(FIRST, SECOND);

        complete(NOON.plusSeconds(2), topic(ID, false, FIRST));
        assertThat(interrupted).doesNotExist();
        assertThat(BackupFolder.find(folder)).hasFileName("2026-01-31T12-00-02.000Z");
    }

    @Test
    void unfinishedFilesOfAnInterruptedBackupAreDeleted() throws IOException {
        Path killed;
        Path killedAtOnce;
        Path unfinished;
        try (BackupFolder backups = BackupFolder.open(folder)) {
            killed = backups.begin(NOON);
            write(killed, topic(ID, false, FIRST));
            unfinished = BackupFolder.of(killed, "orders", 0).resolve(SECOND.name());
            Files.writeString(unfinished, "rec");
            killedAtOnce = backups.begin(NOON.plusSeconds(1));
            Files.createDirectories(BackupFolder.of(killedAtOnce, "orders", 0));
        }

        assertThat(linked(topic(ID, false), 0)).containsExactly(FIRST);

        assertThat(killed).exists();
        assertThat(unfinished).doesNotExist();
        assertThat(killedAtOnce).doesNotExist();
    }

    @Test
    void theUsersOwnFilesStay() throws IOException {
        Path own = Files.writeString(Files.createDirectories(folder).resolve("film.incomplete"), "half of it");

        BackupFolder.open(folder).close();

        assertThat(own).hasContent("half of it");
    }

    @Test
    void aFileThatIsGoneIsCopiedAgain() throws IOException {
        Path old = complete(NOON, topic(ID, false, FIRST, SECOND));
        Files.delete(BackupFolder.of(old, "orders", 0).resolve(SECOND.name()));

        assertThat(linked(topic(ID, false), 0)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/victim", "../../../victim", "orders/../../..", "..", ".", "", "a\0"})
    void aTopicNameFromANodeOrAManifestCannotLeaveTheBackup(String name) throws IOException {
        Path backup = complete(NOON, topic(ID, false, FIRST));
        var forged =
                new Topic(name, ID, 3, false, Map.of(), topic(ID, false, FIRST).partitions());
        BackupFolder.write(
                backup,
                new Manifest(Manifest.FORMAT, "c", NOON, List.of(forged), List.of(), Map.of(), Optional.empty()));

        assertThatThrownBy(() -> BackupFolder.of(backup, name)).hasMessageContaining("is not a valid name");
        assertThatThrownBy(() -> BackupFolder.create(backup, name, 0)).hasMessageContaining("is not a valid name");
        assertThatThrownBy(() -> Backup.verify(folder)).hasMessageContaining("is not a valid name");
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
    void aSymbolicLinkInABackupIsNeitherReadNorReused(String part) throws IOException {
        Path link = complete(NOON, topic(ID, false, FIRST)).resolve(part);
        Files.createSymbolicLink(link, Files.move(link, directory.resolve("outside")));

        assertThatThrownBy(() -> Backup.verify(folder)).hasMessageContaining("is a symbolic link");
        assertThat(linked(topic(ID, false), 0)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "topics", "topics/orders", "topics/orders/0"})
    void nothingIsDeletedThroughASymbolicLink(String part) throws IOException {
        Path interrupted;
        try (BackupFolder backups = BackupFolder.open(folder)) {
            interrupted = backups.begin(NOON);
            write(interrupted, topic(ID, false, FIRST));
        }
        Path victim = Files.createFile(BackupFolder.of(interrupted, "orders", 0).resolve("victim"));
        Path link = interrupted.resolve(part);
        Path outside = Files.move(link, directory.resolve("outside"));
        Files.createSymbolicLink(link, outside);

        complete(NOON.plusSeconds(1), topic(ID, false, FIRST));

        assertThat(outside.resolve(link.relativize(victim))).exists();
    }

    @Test
    void aLinkedFileOfAnEarlierBackupIsNeverOverwritten() throws IOException {
        Path earlier = BackupFolder.of(complete(NOON, topic(ID, false, FIRST)), "orders", 0)
                .resolve(FIRST.name());
        Files.createLink(directory.resolve(FIRST.name()), earlier);

        assertThatThrownBy(() -> new RecordFileWriter(directory, FIRST.first()).close())
                .isInstanceOf(FileAlreadyExistsException.class);
        assertThat(earlier).hasContent("records");
    }

    @Test
    void onlyOneBackupAtATimeIsMade() throws IOException {
        try (BackupFolder first = BackupFolder.open(folder)) {
            assertThat(first).isNotNull();
            assertThatThrownBy(() -> BackupFolder.open(folder))
                    .hasMessage("another backup to " + folder + " is running");
        }
        BackupFolder.open(folder).close();
    }

    /** Returns the files that a new backup links, after checking that exactly these files were created. */
    private List<RecordFile> linked(Topic topic, long first) throws IOException {
        Path into = Files.createTempDirectory(directory, "into");
        try (BackupFolder backups = BackupFolder.open(folder)) {
            List<RecordFile> files = backups.link(topic, 0, first, into);
            try (Stream<Path> found = Files.list(into)) {
                assertThat(found.map(each -> each.getFileName().toString()))
                        .containsExactlyInAnyOrderElementsOf(
                                files.stream().map(RecordFile::name).toList());
            }
            return files;
        }
    }

    private Path complete(Instant at, Topic topic) throws IOException {
        try (BackupFolder backups = BackupFolder.open(folder)) {
            Path begun = backups.begin(at);
            return backups.complete(begun, write(begun, topic));
        }
    }

    private static Manifest write(Path backup, Topic topic) throws IOException {
        Path partition = Files.createDirectories(BackupFolder.of(backup, topic.name(), 0));
        for (RecordFile file : topic.files().toList()) {
            Files.writeString(partition.resolve(file.name()), "records");
        }
        Manifest manifest =
                new Manifest(Manifest.FORMAT, "c", NOON, List.of(topic), List.of(), Map.of(), Optional.empty());
        BackupFolder.write(backup, manifest);
        return manifest;
    }

    private static Topic topic(UUID id, boolean compacted, RecordFile... files) {
        return new Topic(
                "orders", id, 3, compacted, Map.of(), List.of(new Partition(0, 0, 300, List.of(files), List.of())));
    }

    private static RecordFile file(long first, long end, long bytes) {
        return new RecordFile(first, end, end - first, bytes, 0, 0);
    }
}
