package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.KeyedLog.Entry;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.FileCache;
import io.raftlog.log.disk.FileCache.FileGoneException;
import io.raftlog.log.disk.ForwardingDisk;
import io.raftlog.record.CompressionCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a log with far more segments than its {@link FileCache} keeps open. */
class OpenSegmentsTest {
    private static final int CACHED = 2;
    private static final int SEGMENTS = 20;

    private final LogSettings settings = new LogSettings(200, 100, new FileCache(CACHED), IndexBudget.unlimited());
    private final ForwardingDisk disk = new ForwardingDisk() {
        @Override
        protected void beforeChange() {
            beforeChange.run();
        }

        @Override
        public DiskFile open(Path file) throws IOException {
            opened.incrementAndGet();
            return super.open(file);
        }
    };
    private final AtomicInteger opened = new AtomicInteger();
    private Runnable beforeChange = () -> {};

    @TempDir
    private Path directory;

    private PartitionLog log;

    @BeforeEach
    void oneRecordInEachSegment() throws IOException {
        log = PartitionLog.open(directory, settings, disk);
        for (int i = 0; i < SEGMENTS; i++) {
            append("key");
            log.roll();
        }
    }

    @AfterEach
    void close() throws IOException {
        log.close();
        assertThat(disk.openFiles()).isZero();
    }

    @Test
    void onlyTheActiveSegmentAndTheCachedOnesAreOpen() throws IOException {
        assertThat(disk.openFiles()).isEqualTo(CACHED + 1);

        log.close();
        log = PartitionLog.open(directory, settings, disk);
        assertThat(disk.openFiles()).isEqualTo(CACHED + 1);

        try (PinnedLog pinned = log.pin(SEGMENTS)) {
            var peak = new AtomicInteger();
            assertThat(Scrubs.firstProblem(
                            log, SEGMENTS, bytes -> peak.accumulateAndGet(disk.openFiles(), Math::max) > 0))
                    .isEmpty();
            assertThat(peak).as("with the scrub's own descriptor").hasValueLessThanOrEqualTo(CACHED + 2);
            compact();
            assertThat(disk.openFiles()).isLessThanOrEqualTo(CACHED + 1);
            log.deleteBefore(SEGMENTS);
            assertThat(disk.openFiles()).isLessThanOrEqualTo(CACHED + 1);
        }
    }

    @Test
    void concurrentReadersEvictEachOthersFilesWithoutFailing() throws IOException {
        List<Entry> all = KeyedLog.entries(log);

        List<CompletableFuture<Void>> readers = IntStream.range(0, 4)
                .mapToObj(reader ->
                        CompletableFuture.runAsync(() -> readRepeatedly(all), task -> new Thread(task).start()))
                .toList();

        readers.forEach(CompletableFuture::join);
        assertThat(disk.openFiles()).isLessThanOrEqualTo(CACHED + 1);
    }

    private void readRepeatedly(List<Entry> expected) {
        try {
            for (int i = 0; i < 20; i++) {
                assertThat(KeyedLog.entries(log)).isEqualTo(expected);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aClosedSegmentStaysReadableAfterItsDeletion() throws IOException {
        try (StoredBatches first = log.find(0, 1, 1_000)) {
            ByteBuffer before = first.read();
            KeyedLog.entries(log);

            log.deleteBefore(1);

            assertThat(first.read()).isEqualTo(before);
        }
    }

    @Test
    void theLogIsReadableAtEveryStepOfACompaction() throws IOException {
        beforeChange = () -> assertThatCode(() -> KeyedLog.entries(log)).doesNotThrowAnyException();

        compact();

        beforeChange = () -> {};
    }

    @Test
    void aCompactionThatFailsDuringItsSwapLeavesTheLogReadable() throws IOException {
        Path swap = new SegmentFiles(directory, 0).swap();
        Path firstIndex = new SegmentFiles(directory, 0).offsetIndex();
        beforeChange = () -> {
            if (Files.exists(swap) && !Files.exists(firstIndex)) {
                beforeChange = () -> {};
                throw new UncheckedIOException(new IOException("injected"));
            }
        };

        assertThatThrownBy(this::compact).hasMessageContaining("injected");

        assertThat(KeyedLog.entries(log)).isNotEmpty();
    }

    @Test
    void aSegmentWithoutReadersIsDeletedWithoutBeingOpened() throws IOException {
        opened.set(0);

        log.deleteBefore(SEGMENTS);

        assertThat(opened).hasValue(0);
    }

    @Test
    void aReaderNeverGetsTheFileThatCompactionPutInThePlaceOfItsOwn() throws IOException {
        try (StoredBatches first = log.find(0, 1, 1_000)) {
            compact();
            KeyedLog.entries(log);

            assertThatThrownBy(first::read).isInstanceOf(FileGoneException.class);
        }
    }

    @Test
    void aReaderNeverGetsAFileOfTheNextLogInItsDirectory() throws IOException {
        try (StoredBatches first = log.find(0, 1, 1_000)) {
            log.close();
            log = PartitionLog.open(directory, settings, disk);

            assertThatThrownBy(first::read).isInstanceOf(FileGoneException.class);
        }
    }

    @Test
    void aClosedSegmentBecomesTheActiveOneByATruncation() throws IOException {
        log.truncateTo(1);
        append("new");
        log.flush();

        assertThat(KeyedLog.entries(log)).extracting(Entry::key).containsExactly("key", "new");
    }

    private void compact() throws IOException {
        new LogCleaner(10_000, bytes -> true).clean(log, SEGMENTS, 0, 0);
    }

    private void append(String key) throws IOException {
        KeyedLog.append(log, CompressionCodec.NONE, List.of(new Entry(0, key, "value", 1)));
    }
}
