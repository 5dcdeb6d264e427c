package io.raftlog.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.common.FileTree;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
    private static final Instant LATER = NOON.plusSeconds(60);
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
        Path interrupted = interrupt(NOON.plusSeconds(1), topic(ID, false, FIRST, SECOND));
        assertThat(Path.of(store().find().location())).hasFileName("2026-01-31T12-00-00.000Z");

        assertThat(linked(topic(ID, false), 0)).containsExactly(FIRST, SECOND);

        complete(NOON.plusSeconds(2), topic(ID, false, FIRST));
        assertThat(interrupted).doesNotExist();
        assertThat(Path.of(store().find().location())).hasFileName("2026-01-31T12-00-02.000Z");
    }

    @Test
    void unfinishedFilesOfAnInterruptedBackupAreDeleted() throws IOException {
        Path killed = interrupt(NOON, topic(ID, false, FIRST));
        Path unfinished = BackupFolder.of(killed, "orders", 0).resolve(SECOND.name());
        Path killedAtOnce = incomplete(NOON.plusSeconds(1));
        Files.writeString(unfinished, "rec");
        Files.createDirectories(BackupFolder.of(killedAtOnce, "orders", 0));

        assertThat(linked(topic(ID, false), 0)).containsExactly(FIRST);

        assertThat(killed).exists();
        assertThat(unfinished).doesNotExist();
        assertThat(killedAtOnce).doesNotExist();
    }

    @Test
    void theUsersOwnFilesStay() throws IOException {
        Path own = Files.writeString(Files.createDirectories(folder).resolve("film.incomplete"), "half of it");

        store().begin(LATER, Set.of()).close();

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
        Files.writeString(backup.resolve("backup.json"), manifest(NOON, forged).json());

        assertThatThrownBy(() -> BackupFolder.of(backup, name)).hasMessageContaining("is not a valid name");
        try (NewBackup next = store().begin(LATER, Set.of())) {
            assertThatThrownBy(() -> next.writer(forged, 0)).hasMessageContaining("is not a valid name");
        }
        assertThatThrownBy(() -> Backup.verify(store().find(), bytes -> {}))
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
    void aSymbolicLinkInABackupIsNeitherReadNorReused(String part) throws IOException {
        Path link = complete(NOON, topic(ID, false, FIRST)).resolve(part);
        Files.createSymbolicLink(link, Files.move(link, directory.resolve("outside")));

        assertThatThrownBy(() -> Backup.verify(store().find(), bytes -> {})).hasMessageContaining("is a symbolic link");
        assertThat(linked(topic(ID, false), 0)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "topics", "topics/orders", "topics/orders/0"})
    void nothingIsDeletedThroughASymbolicLink(String part) throws IOException {
        Path interrupted = interrupt(NOON, topic(ID, false, FIRST));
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

        try (NewBackup next = store().begin(LATER, Set.of())) {
            NewBackup.PartitionWriter writer = next.writer(topic(ID, false), 0);
            assertThat(writer.reuse(0)).containsExactly(FIRST);

            assertThatThrownBy(() -> new RecordFileWriter(writer, FIRST.first()).close())
                    .isInstanceOf(FileAlreadyExistsException.class);
        }
        assertThat(earlier).hasContent("records");
    }

    @Test
    void onlyOneBackupAtATimeIsMade() throws IOException {
        try (NewBackup first = store().begin(NOON, Set.of())) {
            assertThat(first).isNotNull();
            assertThatThrownBy(() -> store().begin(LATER, Set.of()))
                    .hasMessage("another backup to " + folder + " is running");
        }
        store().begin(LATER, Set.of()).close();
    }

    @Test
    void pruningKeepsTheNewestBackupsAndRenamedOnes() throws IOException {
        Path renamed = Files.move(complete(NOON, topic(ID, false)), folder.resolve("1-before-the-migration"));
        Path old = complete(NOON.plusSeconds(1), topic(ID, false));
        Path kept = complete(NOON.plusSeconds(2), topic(ID, false));
        Path newest = complete(NOON.plusSeconds(3), topic(ID, false));

        assertThat(store().delete(Pruning.obsolete(store(), store().find(), 2, line -> {})))
                .isEmpty();

        assertThat(List.of(renamed, kept, newest)).allMatch(Files::isDirectory);
        assertThat(old).doesNotExist();
    }

    @Test
    void aReplacementOfTheClusterWithItsIdDisplacesNoBackupOfTheLostOne() throws IOException {
        Path lost = complete(NOON, topic(ID, false));
        complete(LATER, topic(UUID.randomUUID(), false));
        List<String> warnings = new ArrayList<>();

        assertThat(Pruning.obsolete(store(), store().find(), 1, warnings::add)).isEmpty();
        assertThat(warnings).singleElement().asString().startsWith("kept " + lost);
    }

    @Test
    void aBackupThatLacksAFileDisplacesNoOther() throws IOException {
        complete(NOON, topic(ID, false));
        Files.delete(BackupFolder.of(complete(LATER, topic(ID, false, FIRST)), "orders", 0)
                .resolve(FIRST.name()));

        assertThatThrownBy(() -> Pruning.obsolete(store(), store().find(), 1, line -> {}))
                .hasMessageEndingWith("is missing");
    }

    private BackupFolder store() {
        return new BackupFolder(folder);
    }

    private Path incomplete(Instant begun) {
        return folder.resolve(BackupStore.nameOf(begun) + ".incomplete");
    }

    /** Returns the files that a new backup links, after checking that exactly these files were created. */
    private List<RecordFile> linked(Topic topic, long first) throws IOException {
        try (NewBackup backup = store().begin(LATER, Set.of())) {
            List<RecordFile> files = backup.writer(topic, 0).reuse(first);
            try (Stream<Path> found = Files.list(BackupFolder.of(incomplete(LATER), topic.name(), 0))) {
                assertThat(found.map(each -> each.getFileName().toString()))
                        .containsExactlyInAnyOrderElementsOf(
                                files.stream().map(RecordFile::name).toList());
            }
            FileTree.delete(incomplete(LATER));
            return files;
        }
    }

    private Path complete(Instant at, Topic topic) throws IOException {
        try (NewBackup backup = store().begin(at, Set.of())) {
            return Path.of(backup.complete(write(at, topic)).location());
        }
    }

    private Path interrupt(Instant at, Topic topic) throws IOException {
        try (NewBackup backup = store().begin(at, Set.of())) {
            backup.checkpoint(write(at, topic));
            return incomplete(at);
        }
    }

    private Manifest write(Instant begun, Topic topic) throws IOException {
        Path partition = Files.createDirectories(BackupFolder.of(incomplete(begun), topic.name(), 0));
        for (RecordFile file : topic.files().toList()) {
            Files.writeString(partition.resolve(file.name()), "records");
        }
        return manifest(begun, topic);
    }

    private static Manifest manifest(Instant begun, Topic topic) {
        return new Manifest(
                Manifest.FORMAT, "c", begun, List.of(topic), List.of(), Map.of(), Optional.empty(), Set.of());
    }

    private static Topic topic(UUID id, boolean compacted, RecordFile... files) {
        return new Topic(
                "orders", id, 3, compacted, Map.of(), List.of(new Partition(0, 0, 300, List.of(files), List.of())));
    }

    private static RecordFile file(long first, long end, long bytes) {
        return new RecordFile(first, end, end - first, bytes, 0, 0, Optional.empty());
    }
}
