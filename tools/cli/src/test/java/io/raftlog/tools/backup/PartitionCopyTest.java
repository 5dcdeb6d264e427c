package io.raftlog.tools.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.Copies;
import io.raftlog.model.PartitionId;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests copying a partition in which each write replaces the earlier record of its key. Each read returns one record. */
class PartitionCopyTest implements Backup.Listener {
    @TempDir
    private Path folder;

    private final NavigableMap<Long, Integer> keysByOffset = new TreeMap<>();
    private final List<Integer> keysRead = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private Runnable afterEachRead = () -> {};
    private long end;

    @SuppressWarnings("NullAway.Init")
    private NewBackup backup;

    @SuppressWarnings("NullAway.Init")
    private NewBackup.PartitionWriter writer;

    /** The offset from which batches have the leader epoch of a recovery. */
    private long recoveredAt = Long.MAX_VALUE;

    @BeforeEach
    void begin() throws IOException {
        backup = new BackupFolder(folder).begin(Instant.EPOCH, Set.of());
        writer = backup.writer(new Manifest.Topic("t", UUID.randomUUID(), 1, false, Map.of(), List.of()), 0);
    }

    @AfterEach
    void close() throws IOException {
        backup.close();
    }

    @Test
    void aCopyTellsThatARecordMayHaveBeenReplacedAndContinuesToALaterEnd() throws Exception {
        IntStream.range(0, 5).forEach(this::write);
        afterEachRead = () -> {
            if (keysRead.size() == 1) {
                write(2);
            }
        };
        PartitionCopy copy = newCopy(List.of(), partition -> {});

        assertThat(copy.copyTo(new Copies.End(copy.begin(), Map.of()))).isTrue();
        assertThat(keysRead).containsExactly(0, 1, 3, 4);

        assertThat(copy.copyTo(new Copies.End(end, Map.of()))).isFalse();
        assertThat(keysRead).containsExactly(0, 1, 3, 4, 2);
        assertThat(warnings).isEmpty();
    }

    /** Two earlier backups have copied the offsets 0 to 1 and 2 to 3. Then a recovery truncates the partition. */
    @ParameterizedTest
    @CsvSource({"4, 6, 2", "3, 6, 1", "3, 4, 1", "3, 3, 1", "2, 6, 1", "1, 6, 0", "0, 1, 0", "0, 0, 0"})
    void onlyFilesThatThePartitionStillHasAreReused(int kept, int newEnd, int reusedFiles) throws Exception {
        IntStream.range(0, 2).forEach(this::write);
        List<RecordFile> earlier = copy(List.of()).files();
        IntStream.range(2, 4).forEach(this::write);
        earlier = copy(earlier).files();
        recoveredAt = kept;
        end = kept;
        keysByOffset.tailMap(end).clear();
        IntStream.range(kept, newEnd).forEach(this::write);

        Manifest.Partition copied = copy(earlier);

        List<ByteBuffer> batches = new ArrayList<>();
        for (RecordFile file : copied.files()) {
            file.read(writer, batch -> batches.add(batch.buffer()));
        }
        assertThat(batches)
                .isEqualTo(LongStream.range(0, newEnd).mapToObj(this::read).toList());
        assertThat(copied.end()).isEqualTo(newEnd);
        assertThat(copied.files()).containsAll(earlier.subList(0, reusedFiles));
        assertThat(folder.resolve(BackupStore.nameOf(Instant.EPOCH) + ".incomplete/topics/t/0")
                        .toFile()
                        .list())
                .hasSameSizeAs(copied.files());
    }

    private Manifest.Partition copy(List<RecordFile> linked) throws Exception {
        List<Manifest.Partition> progress = new ArrayList<>();
        PartitionCopy copy = newCopy(linked, progress::add);
        copy.copyTo(new Copies.End(copy.begin(), Map.of()));
        return progress.get(progress.size() - 1);
    }

    private PartitionCopy newCopy(List<RecordFile> linked, PartitionCopy.Progress progress) {
        var reusing = (NewBackup.PartitionWriter) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {NewBackup.PartitionWriter.class},
                (proxy, method, arguments) ->
                        method.getName().equals("reuse") ? linked : method.invoke(writer, arguments));
        Copies cluster = (Copies) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Copies.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "firstOffset" -> completedFuture(0L);
                    case "endOffset" -> completedFuture(end);
                    case "read" -> completedFuture(read((Long) arguments[1]));
                    default -> throw new UnsupportedOperationException(method.getName());
                });
        PartitionId id = new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0);
        return new PartitionCopy(cluster, id, "t/0", reusing, this, progress);
    }

    private void write(int key) {
        keysByOffset.values().remove(key);
        keysByOffset.put(end++, key);
    }

    private ByteBuffer read(long offset) {
        Map.Entry<Long, Integer> record = Objects.requireNonNull(keysByOffset.ceilingEntry(offset));
        keysRead.add(record.getValue());
        RecordBatchBuilder batch = new RecordBatchBuilder(CompressionCodec.NONE, 1_000);
        assertThat(batch.tryAppend(0, null, null, List.of())).isTrue();
        ByteBuffer built = batch.build(-1, (short) -1, -1);
        ByteBuffer prefix = RecordBatch.of(built).stampedPrefix(record.getKey(), record.getKey() < recoveredAt ? 1 : 2);
        return ByteBuffer.allocate(built.remaining())
                .put(built)
                .rewind()
                .put(prefix)
                .rewind();
    }

    @Override
    public void onRead(int bytes) {
        afterEachRead.run();
    }

    @Override
    public void warn(String line) {
        warnings.add(line);
    }
}
