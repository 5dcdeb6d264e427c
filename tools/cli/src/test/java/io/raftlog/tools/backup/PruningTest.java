package io.raftlog.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.objectstore.DirectoryStore;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.tier.Slow;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what {@code --keep} verifies and spares, in both kinds of store. */
@Slow("writes and prunes many backups")
class PruningTest {
    enum Kind {
        FOLDER,
        BUCKET
    }

    private static final int VALUE_BYTES = 9 << 20;

    @TempDir
    private Path directory;

    private Instant now = Instant.now();
    private final List<String> log = new ArrayList<>();

    @ParameterizedTest
    @EnumSource
    void aDamagedCopyDoesNotDisplaceAnIntactOne(Kind kind) throws Exception {
        backUp(kind, false, 0, 1);
        StoredBackup newest = backUp(kind, false, 0, 1);
        damage(newest, 0);

        assertThatThrownBy(() -> prune(kind)).hasMessageContaining("is damaged");
        assertThat(open(kind).list()).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource
    void aDamagedCopyThatLaterBackupsShareDoesNotEither(Kind kind) throws Exception {
        backUp(kind, false, 0, 1);
        damage(backUp(kind, false, 0, 2), 0);
        backUp(kind, false, 0, 3);

        assertThatThrownBy(() -> prune(kind)).hasMessageContaining("is damaged");
        assertThat(open(kind).list()).hasSize(3);
    }

    @ParameterizedTest
    @EnumSource
    void aDamagedValueOfACompactedTopicDoesNotDisplaceOneAtAnEarlierOffset(Kind kind) throws Exception {
        backUp(kind, true, 0, 1);
        damage(backUp(kind, true, 5, 6), 0);

        assertThatThrownBy(() -> prune(kind)).hasMessageContaining("is damaged");
        assertThat(open(kind).list()).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource
    void filesThatReplaceNothingAreNotRead(Kind kind) throws Exception {
        backUp(kind, false, 0, 2);
        StoredBackup newest = backUp(kind, false, 0, 3);
        damage(newest, 0);
        damage(newest, 1);

        prune(kind);

        assertThat(open(kind).list()).map(StoredBackup::location).containsExactly(newest.location());
    }

    @ParameterizedTest
    @EnumSource
    void aBackupIsKeptWhileARestoreReadsIt(Kind kind) throws Exception {
        StoredBackup restored = backUp(kind, false, 0, 1);
        StoredBackup unused = backUp(kind, false, 0, 1);
        StoredBackup newest = backUp(kind, false, 0, 1);

        try (BackupStore restoring = open(kind)) {
            restoring.pin(restored, log::add);
            prune(kind);

            assertThat(log)
                    .containsExactly(
                            "kept " + restored.location() + " for now, because a restore has been reading it",
                            "deleted " + unused.location());
            Backup.verify(restoring.list().get(1), bytes -> {});
        }
        now = now.plus(BackupBucket.LEASE_DURATION).plusSeconds(3_600);
        prune(kind);

        assertThat(open(kind).list()).map(StoredBackup::location).containsExactly(newest.location());
        assertThat(new DirectoryStore(directory).list("").keySet()).noneMatch(key -> key.endsWith(".pinned"));
    }

    @Test
    void aLongRestoreRenewsItsPin() throws Exception {
        backUp(Kind.BUCKET, false, 0, 1);
        BackupStore restoring = open(Kind.BUCKET);
        StoredBackup backup = restoring.find();
        restoring.pin(backup, log::add);
        Files.setLastModifiedTime(pathOf(backup.location().replace(".json", ".pinned")), FileTime.fromMillis(0));
        assertThat(open(Kind.BUCKET).isPinned(backup)).isFalse();

        now = now.plus(Duration.ofHours(2));
        Backup.verify(backup, bytes -> {});

        assertThat(open(Kind.BUCKET).isPinned(backup)).isTrue();
    }

    private BackupStore open(Kind kind) throws IOException {
        return kind == Kind.FOLDER
                ? new BackupFolder(directory)
                : BackupBucket.at("s3://archive", url -> new DirectoryStore(directory), () -> now);
    }

    private void prune(Kind kind) throws Exception {
        try (BackupStore store = open(kind)) {
            Pruning.prune(store, store.find(), 1, log::add);
        }
    }

    /** Backs up the offsets from {@code first} to {@code end}, exclusive. A file with two of them is large enough to be shared. */
    private StoredBackup backUp(Kind kind, boolean compacted, long first, long end) throws IOException {
        now = now.plusSeconds(1);
        var topic = new Topic("orders", new UUID(1, 0), 3, compacted, Map.of(), List.of());
        try (NewBackup backup = open(kind).begin(now, Set.of())) {
            NewBackup.PartitionWriter target = backup.writer(topic, 0);
            List<RecordFile> files = new ArrayList<>(target.reuse(first));
            long next = files.isEmpty() ? first : files.get(files.size() - 1).end();
            try (var writer = new RecordFileWriter(target, next)) {
                for (long offset = next; offset < end; offset++) {
                    writer.write(batchAt(offset));
                }
                files.add(writer.finish());
            }
            List<Topic> topics = List.of(topic.with(List.of(new Partition(0, first, end, files, List.of()))));
            return backup.complete(
                    new Manifest(Manifest.FORMAT, "c", now, topics, List.of(), Map.of(), Optional.empty(), Set.of()));
        }
    }

    private static RecordBatch batchAt(long offset) {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, RecordBatch.MAX_BYTES);
        assertThat(builder.tryAppend(0, null, ByteBuffer.allocate(VALUE_BYTES), List.of()))
                .isTrue();
        ByteBuffer built = builder.build(-1, (short) -1, -1);
        return RecordBatch.of(built.putLong(built.position(), offset));
    }

    private static void damage(StoredBackup backup, int index) throws IOException {
        Topic topic = backup.manifest().topics().get(0);
        Path file =
                pathOf(backup.files(topic, 0).locationOf(topic.files().toList().get(index)));
        byte[] content = Files.readAllBytes(file);
        content[content.length / 2] ^= 1;
        Files.write(file, content);
    }

    private static Path pathOf(String location) {
        return Path.of(location.replaceFirst("^file://", ""));
    }
}
