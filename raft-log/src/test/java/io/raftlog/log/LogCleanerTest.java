package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.collect.Lists;
import io.raftlog.log.KeyedLog.Entry;
import io.raftlog.log.compaction.CleaningResult;
import io.raftlog.log.compaction.KeyOffsets;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogCleanerTest {
    private static final LogSettings SETTINGS = new LogSettings(1_000, 100);

    private final Path directory = Path.of("/partition");
    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogCleaner cleaner = new LogCleaner(100 * KeyOffsets.BYTES_PER_SLOT, bytes -> true);

    @Test
    void removedRecordsLeaveOneBatchThatSpansTheirOffsets() throws IOException {
        PartitionLog log = open();
        for (int i = 0; i < 10; i++) {
            put(log, "a", "value " + i);
        }
        log.roll();
        put(log, "b", "active");

        CleaningResult result = cleaner.clean(log, 10, 0, 0);

        assertThat(result.removedRecords()).isEqualTo(9);
        assertThat(result.reachedEnd()).isTrue();
        List<RecordBatch> batches = KeyedLog.batches(log);
        assertThat(batches).hasSize(3);
        assertThat(batches.get(0).count()).isZero();
        assertThat(batches.get(0).nextOffset()).isEqualTo(9);
        assertThat(KeyedLog.entries(log)).extracting(Entry::offset).containsExactly(9L, 10L);
        assertThat(log.sizeBytes())
                .isEqualTo(batches.stream().mapToInt(RecordBatch::sizeInBytes).sum());
    }

    @Test
    void aReadSkipsEmptyBatchesToTheNextRecord() throws IOException {
        PartitionLog log = open();
        put(log, "a", "1");
        put(log, "b", "1");
        put(log, "b", null);
        log.roll();
        cleaner.clean(log, 3, 0, 0);
        cleaner.clean(log, 3, 0, 1);
        put(log, "z", "end");

        for (int maxBytes : new int[] {1, 1 << 20}) {
            try (StoredBatches found = log.find(1, 4, maxBytes)) {
                var sent = new ByteArrayOutputStream();
                while (sent.size() < found.sizeInBytes()) {
                    found.transferTo(Channels.newChannel(sent), sent.size());
                }

                assertThat(RecordBatches.in(found.read()))
                        .extracting(RecordBatch::baseOffset, RecordBatch::count)
                        .containsExactly(tuple(1L, 0), tuple(3L, 1));
                assertThat(ByteBuffer.wrap(sent.toByteArray())).isEqualTo(found.read());
            }
        }
        assertThat(RecordBatches.in(Batches.read(log, 1, 3, 1))).hasSize(1);
    }

    @Test
    void aSmallReadOfALongRunOfEmptyBatchesStaysSmall() throws IOException {
        PartitionLog log = PartitionLog.open(directory, new LogSettings(1 << 20, 100), disk);
        for (int offset = 0; offset < 500; offset++) {
            log.append(
                    List.of(new BatchSpan(offset, offset + 1, RecordBatch.HEADER_BYTES, RecordBatch.NO_TIMESTAMP)),
                    List.of(EmptyBatch.spanning(offset, offset + 1, 3)));
        }
        put(log, "z", "end");

        assertThat(Batches.read(log, 0, 501, 1).remaining()).isBetween(1, 8 << 10);
        assertThat(RecordBatches.in(Batches.read(log, 0, 501, 1 << 20))).hasSize(501);
    }

    @Test
    void recordsWithoutATimestampAreAsOldAsTheirFileAlsoAfterCompaction(@TempDir Path real) throws IOException {
        var retention = new RetentionPolicy(1_000, -1);
        var policy = new LogPolicy(1 << 20, 1_000, Optional.of(retention), Optional.empty());
        try (PartitionLog log = PartitionLog.open(real, SETTINGS, new LocalDisk())) {
            var untimed = new Entry(0, "a", "1", RecordBatch.NO_TIMESTAMP);
            KeyedLog.append(log, CompressionCodec.NONE, List.of(untimed, untimed));
            Files.setLastModifiedTime(log.view().active().path(), FileTime.fromMillis(5_000));

            assertThat(policy.shouldRoll(log.segments().get(0), 6_000)).isFalse();
            assertThat(policy.shouldRoll(log.segments().get(0), 6_001)).isTrue();
            log.roll();
            assertThat(cleaner.clean(log, 2, 0, 0).removedRecords()).isOne();

            assertThat(retention.startOffset(log.segments(), 0, 2, 6_000)).isZero();
            assertThat(retention.startOffset(log.segments(), 0, 2, 6_001)).isEqualTo(2);
        }
    }

    @Test
    void smallSegmentsAreMerged() throws IOException {
        PartitionLog log = open();
        for (int i = 0; i < 6; i++) {
            put(log, "key-" + i, "v");
            log.roll();
        }

        cleaner.clean(log, 6, 0, 0);

        assertThat(log.segments()).hasSize(2);
        assertThat(KeyedLog.entries(log)).hasSize(6);
        assertThat(disk.list(directory))
                .filteredOn(name -> name.endsWith(".log"))
                .hasSize(2);
    }

    @Test
    void aTombstoneIsKeptForItsRetentionAndThenRemoved() throws IOException {
        PartitionLog log = open();
        put(log, "a", "1");
        put(log, "a", null);
        log.roll();

        CleaningResult first = cleaner.clean(log, 2, 100, 1_000);
        assertThat(KeyedLog.entries(log)).extracting(Entry::offset).containsExactly(1L);
        assertThat(first.progress().earliestDeleteHorizonMs()).isEqualTo(1_100);
        cleaner.clean(log, 2, 100, 1_099);
        assertThat(KeyedLog.entries(log)).hasSize(1);
        CleaningResult last = cleaner.clean(log, 2, 100, 1_100);

        assertThat(KeyedLog.entries(log)).isEmpty();
        assertThat(last.progress().earliestDeleteHorizonMs()).isEqualTo(CompactionProgress.NO_TOMBSTONE);
        assertThat(log.endOffset()).isEqualTo(2);
    }

    @Test
    void aTombstoneWhoseKeyDidNotFitIntoMemoryStaysUntilItsRecordsAreGone() throws IOException {
        PartitionLog log = open();
        LogCleaner oneKey = new LogCleaner(2 * KeyOffsets.BYTES_PER_SLOT, bytes -> true, Runnable::run, () -> 0);
        put(log, "a", "old");
        log.roll();
        KeyedLog.append(
                log,
                CompressionCodec.NONE,
                List.of(new Entry(0, "b", "1", 1), new Entry(0, "c", "1", 1), new Entry(0, "a", null, 1)));
        log.roll();

        oneKey.clean(log, 4, 100, 1_000);
        CleaningResult second = oneKey.clean(log, 4, 100, 1_000);
        CleaningResult third = oneKey.clean(log, 4, 100, 2_000);

        assertThat(second.progress().firstDirtyOffset()).isEqualTo(2);
        assertThat(third.reachedEnd()).isFalse();
        assertThat(KeyedLog.stateAfter(KeyedLog.entries(log))).containsOnlyKeys("b", "c");
        assertThat(oneKey.clean(log, 4, 100, 2_000).reachedEnd()).isTrue();
        assertThat(KeyedLog.entries(log)).extracting(Entry::key).containsExactly("b", "c");
    }

    @Test
    void theCostGrowsLikeTheLogHoweverManyKeysItHas() throws IOException {
        double few = bytesMovedPerKey(2_000);
        double many = bytesMovedPerKey(16_000);

        assertThat(many).isLessThan(1.2 * few);
    }

    /** Compacts a log in which each key is written twice, with a table for 320 keys. */
    private double bytesMovedPerKey(int keys) throws IOException {
        PartitionLog log = logWithTwoValuesOfEach(keys);
        var moved = new AtomicLong();
        var counting = new LogCleaner(400 * KeyOffsets.BYTES_PER_SLOT, bytes -> moved.addAndGet(bytes) > 0);

        while (!counting.clean(log, log.endOffset(), 0, 0).reachedEnd()) {
            assertThat(log.endOffset()).isEqualTo(2L * keys);
        }

        assertThat(KeyedLog.entries(log)).hasSize(keys).allMatch(entry -> entry.offset() >= keys);
        return moved.doubleValue() / keys;
    }

    private PartitionLog logWithTwoValuesOfEach(int keys) throws IOException {
        PartitionLog log = PartitionLog.open(directory, new LogSettings(20_000, 100), new SimulatedDisk());
        List<Entry> entries = IntStream.range(0, 2 * keys)
                .mapToObj(i -> new Entry(0, "key " + (100_000 + i % keys), "value", 1))
                .toList();
        for (List<Entry> batch : Lists.partition(entries, 100)) {
            KeyedLog.append(log, CompressionCodec.NONE, batch);
        }
        log.flush();
        log.roll();
        return log;
    }

    @Test
    void recordsWithoutAKeyStay() throws IOException {
        PartitionLog log = open();
        put(log, null, "1");
        put(log, null, "2");
        log.roll();

        cleaner.clean(log, 2, 0, 0);

        assertThat(KeyedLog.entries(log)).hasSize(2);
    }

    @Test
    void progressSurvivesARestart() throws IOException {
        PartitionLog log = open();
        put(log, "a", "1");
        log.roll();
        CleaningResult result = cleaner.clean(log, 1, 0, 0);
        log.close();

        assertThat(LogCleaner.progressOf(open())).isEqualTo(result.progress());
        assertThat(result.progress().firstDirtyOffset()).isEqualTo(1);
    }

    @Test
    void withADamagedMarkCompactionStartsFromTheBeginning() throws IOException {
        PartitionLog log = open();
        put(log, "a", "1");
        log.roll();
        cleaner.clean(log, 1, 0, 0);
        Path mark = directory.resolve("compaction.mark");
        byte[] bytes = disk.contentOf(mark);
        bytes[9] ^= 1;
        disk.place(mark, bytes);

        assertThat(LogCleaner.progressOf(log)).isEqualTo(CompactionProgress.NONE);
    }

    @Test
    void aBatchWithAWrongCrcIsNotCompacted() throws IOException {
        PartitionLog log = open();
        put(log, "a", "1");
        put(log, "a", "2");
        log.roll();
        log.close();
        Path first = directory.resolve("00000000000000000000.log");
        byte[] bytes = disk.contentOf(first);
        bytes[bytes.length - 2] ^= 1;
        disk.place(first, bytes);
        PartitionLog damaged = open();

        assertThatThrownBy(() -> cleaner.clean(damaged, 2, 0, 0))
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining(first.toString());

        assertThat(Arrays.equals(disk.contentOf(first), bytes)).isTrue();
        assertThat(disk.list(directory)).noneMatch(name -> name.endsWith(".cleaned"));
        put(damaged, "b", "still writable");
    }

    @Test
    void aReaderOfAReplacedSegmentFinishes() throws IOException {
        PartitionLog log = open();
        put(log, "a", "1");
        put(log, "a", "2");
        log.roll();
        Segment old = log.view().segments().get(0);
        StoredBatches found = log.find(0, 2, 10_000);
        ByteBuffer before = found.read();

        cleaner.clean(log, 2, 0, 0);

        assertThat(found.read()).isEqualTo(before);
        assertThat(log.view().segments().get(0)).isNotSameAs(old);
        found.close();
        assertThat(old.retain()).isFalse();
    }

    @Test
    void aStoppedCompactionLeavesTheLogUnchanged() throws IOException {
        PartitionLog log = open();
        for (int i = 0; i < 5; i++) {
            put(log, "a", "value " + i);
        }
        log.roll();
        int[] allowed = {7};
        LogCleaner stopped = new LogCleaner(10_000, bytes -> allowed[0]-- > 0);

        assertThatThrownBy(() -> stopped.clean(log, 5, 0, 0)).isInstanceOf(CleaningStoppedException.class);

        assertThat(KeyedLog.entries(log)).hasSize(5);
        assertThat(disk.list(directory)).noneMatch(name -> name.endsWith(".cleaned"));
    }

    @Test
    void onlyLargeBatchesOccupyABulkThreadAndNeverWhileTheThrottleWaits() throws IOException {
        PartitionLog log = PartitionLog.open(directory, new LogSettings(8 << 20, 100), disk);
        put(log, "a", "old");
        put(log, "a", "x".repeat(RecordBatch.DEFAULT_MAX_BYTES));
        put(log, "b", "small");
        log.roll();
        int[] started = {0};
        int[] ended = {0};
        LogCleaner sharing = new LogCleaner(
                10_000,
                bytes -> started[0] == ended[0],
                task -> {
                    started[0]++;
                    task.run();
                    ended[0]++;
                },
                () -> 0);

        sharing.clean(log, 3, 0, 0);

        assertThat(ended[0]).as("one task in each pass").isEqualTo(2);
        assertThat(KeyedLog.entries(log)).extracting(Entry::offset).containsExactly(1L, 2L);
    }

    /**
     * After a log is closed, a seed or a new replica may reuse its directory. A compaction mark written that late would
     * not match the new records.
     */
    @Test
    void aLogThatIsClosedAtAnyStepGetsNoCompactionMark() throws IOException {
        for (int step = 0; ; step++) {
            Path own = directory.resolve("step-" + step);
            PartitionLog log = PartitionLog.open(own, SETTINGS, disk);
            // Write a batch so large that the cleaner reads it in a separate task. Compaction does not change it.
            put(log, "a", "v".repeat(RecordBatch.DEFAULT_MAX_BYTES));
            log.roll();
            int[] tasksBeforeClose = {step};
            LogCleaner closing = new LogCleaner(
                    10_000,
                    bytes -> true,
                    task -> {
                        task.run();
                        if (tasksBeforeClose[0]-- == 0) {
                            assertThatCode(log::close).doesNotThrowAnyException();
                        }
                    },
                    () -> 0);

            Throwable failure = catchThrowable(() -> closing.clean(log, 1, 0, 0));

            assertThat(disk.list(own).contains("compaction.mark")).isEqualTo(!log.isClosed());
            if (!log.isClosed()) {
                assertThat(step).isPositive();
                return;
            }
            assertThat(failure).isInstanceOfAny(CleaningStoppedException.class, LogClosedException.class);
        }
    }

    private PartitionLog open() throws IOException {
        return PartitionLog.open(directory, SETTINGS, disk);
    }

    private static void put(PartitionLog log, @Nullable String key, @Nullable String value) throws IOException {
        KeyedLog.append(log, CompressionCodec.NONE, List.of(new Entry(0, key, value, 1)));
        log.flush();
    }
}
