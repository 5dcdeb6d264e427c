package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.Batches.Batch;
import io.raftlog.log.disk.FileCache;
import io.raftlog.log.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** Tests that a partition log behaves like a model list of batches under the same operations. */
class PartitionLogModelProperties {
    private static final Path DIRECTORY = Path.of("/partition");

    @Property(tries = 300)
    void aLogReadsLikeAListOfBatches(
            @ForAll long seed,
            @ForAll @IntRange(min = 200, max = 3_000) int segmentBytes,
            @ForAll @IntRange(min = 1, max = 600) int indexIntervalBytes,
            @ForAll @IntRange(min = 1, max = 2_000) int indexHeapBytes)
            throws IOException {
        Scenario scenario = new Scenario(
                seed,
                new LogSettings(segmentBytes, indexIntervalBytes, new FileCache(1), new IndexBudget(indexHeapBytes)));

        for (int step = 0; step < 40; step++) {
            scenario.step();
        }

        scenario.log.close();
    }

    @Example
    void theIndexesOfAllLogsShareOneLimitAlsoWhileTheyAreOpened() throws IOException {
        int limit = 2_000;
        var settings = new LogSettings(100_000, 1, new FileCache(1), new IndexBudget(limit));
        List<Scenario> scenarios = List.of(new Scenario(1, settings), new Scenario(2, settings));
        LongSupplier used = () ->
                scenarios.stream().mapToLong(each -> each.log.indexBytes()).sum();
        for (int i = 0; i < 2_000; i++) {
            scenarios.get(i % 2).append();
        }
        assertThat(used.getAsLong()).isGreaterThan(20L * limit);

        settings.indexes().enforce();
        assertThat(used.getAsLong()).isBetween(limit / 4L, (long) limit);

        for (Scenario scenario : scenarios) {
            scenario.log.close();
            scenario.reopen();
        }
        assertThat(used.getAsLong()).isLessThan(2L * limit);
    }

    @Example
    void aTruncationAfterDownsamplingKeepsTheLargestTimestamp() throws IOException {
        var settings = new LogSettings(100_000, 1, new FileCache(1), new IndexBudget(1_000));
        try (PartitionLog log = PartitionLog.open(DIRECTORY, settings, new SimulatedDisk())) {
            for (int offset = 0; offset < 202; offset++) {
                long timestamp = offset < 100 || offset >= 200 ? offset : 0;
                Batches.append(log, List.of(Batches.batch(offset, 1, timestamp)));
            }
            settings.indexes().enforce();

            log.truncateTo(200);

            assertThat(log.largestTimestamp()).isEqualTo(99);
        }
    }

    private static final class Scenario {
        private final SplittableRandom random;
        private final LogSettings settings;
        private final SimulatedDisk disk = new SimulatedDisk();
        private final List<Batch> model = new ArrayList<>();
        private long end;
        private PartitionLog log;

        private Scenario(long seed, LogSettings settings) throws IOException {
            this.random = new SplittableRandom(seed);
            this.settings = settings;
            this.log = PartitionLog.open(DIRECTORY, settings, disk);
        }

        private void step() throws IOException {
            switch (random.nextInt(13)) {
                case 0 -> truncate();
                case 1 -> reopen();
                case 2 -> deleteBelow();
                case 3 -> log.flush();
                case 4 -> settings.indexes().enforce();
                default -> append();
            }
            assertThat(log.endOffset()).isEqualTo(end);
            assertThat(log.sizeBytes()).isEqualTo(sizeOfModel());
            for (int i = 0; i < 5; i++) {
                checkRandomRead();
                checkRandomExactRead();
                checkRandomTimeSearch();
            }
        }

        private void append() throws IOException {
            List<Batch> group = new ArrayList<>();
            int batches = random.nextInt(1, 5);
            for (int i = 0; i < batches; i++) {
                long[] timestamps = random.longs(random.nextInt(1, 4), 0, 200).toArray();
                Batch batch = Batches.batch(end, random.nextInt(120), timestamps);
                group.add(batch);
                end = batch.span().nextOffset();
            }
            Batches.append(log, group);
            model.addAll(group);
        }

        private void truncate() throws IOException {
            if (model.isEmpty()) {
                return;
            }
            Batch cut = model.get(random.nextInt(model.size()));
            long base = cut.span().baseOffset();
            if (cut.span().nextOffset() - base > 1) {
                assertThatThrownBy(() -> log.truncateTo(base + 1)).isInstanceOf(IllegalArgumentException.class);
            }

            log.truncateTo(base);

            model.removeIf(batch -> batch.span().baseOffset() >= base);
            end = base;
        }

        private void reopen() throws IOException {
            if (random.nextBoolean()) {
                log.close();
            }
            log = PartitionLog.open(DIRECTORY, settings, disk);
            assertThat(log.recovery().tailCut()).isEmpty();
            assertThat(log.recovery().rebuiltIndexes()).isEmpty();
        }

        private void deleteBelow() throws IOException {
            long offset = random.nextLong(end + 1);

            log.deleteBefore(offset);

            long start = log.startOffset();
            model.removeIf(batch -> batch.span().baseOffset() < start);
            long firstLeft = model.isEmpty() ? end : model.get(0).span().baseOffset();
            assertThat(firstLeft).isEqualTo(start);
        }

        private void checkRandomRead() throws IOException {
            long offset = random.nextLong(end + 2);
            long endOffset = random.nextLong(end + 3);
            int maxBytes = random.nextInt(1_500);
            if (offset < log.startOffset()) {
                assertThatThrownBy(() -> Batches.read(log, offset, endOffset, maxBytes))
                        .isInstanceOf(OffsetDeletedException.class);
                return;
            }

            ByteBuffer read = Batches.read(log, offset, endOffset, maxBytes);

            List<Batch> expected = model.stream()
                    .filter(batch ->
                            batch.span().nextOffset() > offset && batch.span().nextOffset() <= endOffset)
                    .toList();
            if (offset >= endOffset || expected.isEmpty()) {
                assertThat(read.remaining()).isZero();
                return;
            }
            // A read may end early at the end of a segment, so count batches by the bytes returned.
            int bytes = 0;
            int batches = 0;
            while (bytes < read.remaining()) {
                bytes += expected.get(batches++).span().sizeBytes();
            }
            assertThat(batches).isPositive();
            assertThat(batches == 1 || bytes <= maxBytes).isTrue();
            assertThat(Batches.bytesOf(read)).isEqualTo(Batches.bytesOf(expected.subList(0, batches)));
        }

        private void checkRandomExactRead() throws IOException {
            if (model.isEmpty()) {
                return;
            }
            Batch batch = model.get(random.nextInt(model.size()));
            int length = random.nextInt(1, batch.span().sizeBytes() + 1);

            ByteBuffer read = log.readExactly(batch.span().baseOffset(), length);

            assertThat(read).isEqualTo(batch.buffer().slice(0, length));
        }

        private void checkRandomTimeSearch() throws IOException {
            long timestamp = random.nextLong(-1, 210);
            long from = random.nextLong(end + 1);
            long endOffset = random.nextLong(end + 1);

            assertThat(log.offsetForTime(timestamp, from, endOffset)).isEqualTo(expected(timestamp, from, endOffset));
            assertThat(log.offsetForTime(timestamp, endOffset)).isEqualTo(expected(timestamp, 0, endOffset));

            Optional<FoundOffset> largest = Optional.empty();
            for (var next = expected(0, from, endOffset);
                    next.isPresent();
                    next = expected(next.get().timestamp() + 1, from, endOffset)) {
                largest = next;
            }
            assertThat(log.offsetOfLargestTimestamp(from, endOffset)).isEqualTo(largest);
        }

        private Optional<FoundOffset> expected(long timestamp, long from, long endOffset) {
            for (Batch batch : model) {
                if (batch.span().nextOffset() <= endOffset) {
                    for (int i = 0; i < batch.timestamps().size(); i++) {
                        long offset = batch.span().baseOffset() + i;
                        long found = batch.timestamps().get(i);
                        if (offset >= from && found >= timestamp) {
                            return Optional.of(new FoundOffset(offset, found));
                        }
                    }
                }
            }
            return Optional.empty();
        }

        private long sizeOfModel() {
            return model.stream().mapToLong(batch -> batch.span().sizeBytes()).sum();
        }
    }
}
