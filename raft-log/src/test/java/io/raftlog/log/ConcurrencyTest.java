package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.Batches.Batch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.tier.Slow;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that concurrent readers get either whole batches or an error that says the batches were removed. */
@Slow("races threads for seconds")
class ConcurrencyTest {
    private static final LogSettings SETTINGS = new LogSettings(4_000, 300);

    @TempDir
    Path directory;

    private final ExecutorService readers = Executors.newFixedThreadPool(3);
    private final AtomicBoolean writing = new AtomicBoolean(true);

    @AfterEach
    void stopReaders() {
        readers.shutdownNow();
    }

    @Test
    void readersSeeWholeBatchesWhileTheWriterAppendsRollsTruncatesAndDeletes() throws Exception {
        AtomicLong batchesRead = new AtomicLong();
        AtomicLong committed = new AtomicLong();
        try (PartitionLog log = PartitionLog.open(directory, SETTINGS)) {
            List<Future<?>> reading = startReaders(() -> readAtRandomOffset(log, committed.get(), batchesRead));
            Random random = new Random(1);

            for (int i = 0; (i < 1_500 || batchesRead.get() < 1_000) && noneFailed(reading); i++) {
                long base = log.endOffset();
                // Vary the sizes, so that the batches written after a truncation begin at different positions than
                // before.
                Batches.append(
                        log,
                        Batches.batch(base, random.nextInt(200), base, base),
                        Batches.batch(base + 2, 20, base + 2));
                if (i % 10 == 9) {
                    log.truncateTo(baseAtOrBefore(log, Math.max(committed.get(), base - random.nextInt(60))));
                    committed.set(baseAtOrBefore(log, Math.max(committed.get(), log.endOffset() - 40)));
                }
                if (i % 50 == 49) {
                    log.deleteBefore(log.endOffset() - 100);
                }
            }
            writing.set(false);
            for (Future<?> reader : reading) {
                reader.get();
            }
        }
        assertThat(batchesRead).hasPositiveValue();
    }

    @Test
    void interruptedReadersDisturbNeitherTheWriterNorEachOther() throws Exception {
        AtomicLong reads = new AtomicLong();
        try (PartitionLog log = PartitionLog.open(directory, SETTINGS)) {
            List<Batch> batches = new ArrayList<>(Batches.appendSingly(log, 50, 100));
            List<Future<?>> reading = startReaders(() -> {
                Thread.currentThread().interrupt();
                assertThat(Batches.read(log, 0, 1, 1).hasRemaining()).isTrue();
                assertThat(Thread.currentThread().isInterrupted()).isTrue();
                reads.incrementAndGet();
            });

            // Append enough batches for several rolls, so that directory syncs are interrupted too.
            while ((reads.get() < 1_000 || batches.size() < 200) && noneFailed(reading)) {
                Thread.currentThread().interrupt();
                batches.addAll(Batches.appendSingly(log, 1, 100));
                log.flush();
            }
            assertThat(Thread.interrupted()).isTrue();
            writing.set(false);
            for (Future<?> reader : reading) {
                reader.get();
            }
            assertThat(PartitionLogTest.readAll(log)).isEqualTo(Batches.bytesOf(batches));
        }
    }

    @Test
    void foundBatchesCanBeSentAfterTheirFileIsDeleted() throws Exception {
        try (PartitionLog log = PartitionLog.open(directory, SETTINGS)) {
            List<Batch> batches = Batches.appendSingly(log, 100, 100);
            StoredBatches found = log.find(0, 100, 400);

            log.deleteBefore(100);

            byte[] expected = Batches.bytesOf(batches.subList(0, 2));
            var sent = new ByteArrayOutputStream();
            found.prefetch();
            long first = found.transferTo(Channels.newChannel(sent), 0);
            assertThat(sent.toByteArray()).isEqualTo(expected).hasSize(Math.toIntExact(first));
            assertThat(Batches.bytesOf(found.read())).isEqualTo(expected);
            found.close();
            found.close();
            assertThatThrownBy(found::read).isInstanceOf(IOException.class);
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    private List<Future<?>> startReaders(Step step) {
        List<Future<?>> started = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            Callable<Void> reader = () -> {
                while (writing.get()) {
                    step.run();
                }
                return null;
            };
            started.add(readers.submit(reader));
        }
        return started;
    }

    /** Whether all readers are still running. A reader ends early only if it fails. */
    private static boolean noneFailed(List<Future<?>> reading) {
        return reading.stream().noneMatch(Future::isDone);
    }

    private static void readAtRandomOffset(PartitionLog log, long committed, AtomicLong batchesRead)
            throws IOException {
        long start = log.startOffset();
        long offset = start + (long) (ThreadLocalRandom.current().nextDouble() * (log.endOffset() - start));
        try {
            long next = -1;
            for (RecordBatch batch : RecordBatches.in(Batches.read(log, offset, committed, 3_000))) {
                assertThat(batch.crcMatches()).isTrue();
                assertThat(batch.nextOffset()).isGreaterThan(offset);
                assertThat(next < 0 || batch.baseOffset() == next).isTrue();
                next = batch.nextOffset();
                batchesRead.incrementAndGet();
            }
            log.offsetForTime(offset, Long.MAX_VALUE)
                    .ifPresent(found -> assertThat(found.timestamp()).isGreaterThanOrEqualTo(offset));
            log.readExactly(offset, 61);
        } catch (OffsetDeletedException e) {
            assertThat(e.startOffset()).isGreaterThan(offset);
        } catch (BatchMissingException e) {
            // Expected if the batch was truncated concurrently, or the offset now lies inside a batch.
        }
    }

    private static long baseAtOrBefore(PartitionLog log, long offset) throws IOException {
        return offset == log.endOffset()
                ? offset
                : Batches.read(log, offset, log.endOffset(), 1).getLong(0);
    }
}
