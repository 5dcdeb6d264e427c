package io.raftlog.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.raftlog.log.compaction.AbortedRecords;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** Three copies of one history, with different segment sizes, are damaged and repaired from each other. */
class SegmentRepairProperties {

    private static final Path DIRECTORY = Path.of("/partition");
    private static final int BATCHES_PER_EPOCH = 25;

    @Property(tries = 500)
    void everyBatchWithAnIntactCopyIsRepairedAndOnlyTheOthersAreLost(@ForAll long seed) throws IOException {
        var random = new Random(seed);
        var history = new History(random);
        List<Copy> copies = history.copies(random);
        RangeSet<Long> lost = TreeRangeSet.create(List.of(Range.closedOpen(0L, history.end)));
        for (Copy copy : copies) {
            lost.removeAll(copy.damage(random).complement());
            copy.open();
            copy.assertNoWrongRead();
        }

        RangeSet<Long> missing = repair(copies, ImmutableRangeSet.of());

        assertThat(missing).isEqualTo(lost);
        for (Copy copy : copies) {
            copy.assertNoWrongRead();
            assertThat(copy.log.inspection().damagedOffsets()).isEqualTo(lost);
        }
        assertThat(repair(copies, lost).asRanges()).isEmpty();
        for (Copy copy : copies) {
            copy.disk.crash();
            copy.open();
            assertThat(Scrubs.firstProblem(copy.log)).isEmpty();
            for (RecordBatch batch : history.batches) {
                if (!lost.contains(batch.baseOffset())) {
                    assertThat(Batches.read(copy.log, batch.baseOffset(), history.end, 1))
                            .isEqualTo(batch.buffer());
                }
            }
        }
    }

    @Property(tries = 500)
    void aRepairFromADifferentlyCompactedCopyBringsNoKeyBack(@ForAll long seed) throws IOException {
        var random = new Random(seed);
        var history = new History(random);
        List<Copy> copies = history.copies(random);
        for (Copy copy : copies) {
            copy.open();
            for (int pass = random.nextInt(4); pass > 0; pass--) {
                copy.compact(history.stableOffsets.get(random.nextInt(history.stableOffsets.size())));
            }
            copy.log.close();
        }
        Copy damaged = copies.get(0);
        damaged.damage(random);
        damaged.open();

        Scrubs.firstProblem(damaged.log);
        SegmentRepair.Result result = damaged.repair(copies, ImmutableRangeSet.of());

        assertThat(result.incompatible()).isEqualTo(result.missing());
        if (result.missing().isEmpty()) {
            assertThat(damaged.committedState()).isEqualTo(history.state);
            damaged.compact(history.end);
            damaged.compact(history.end);
            assertThat(damaged.committedState()).isEqualTo(history.state);
        }
    }

    @Property(tries = 300)
    void aPowerCutDuringARepairLosesNothing(@ForAll long seed) throws IOException {
        var random = new Random(seed);
        var history = new History(random);
        List<Copy> copies = history.copies(random).subList(0, 2);
        Copy damaged = copies.get(0);
        RangeSet<Long> before = damaged.damage(random);
        damaged.open();
        Scrubs.firstProblem(damaged.log);

        damaged.disk.crashAfter(random.nextInt(30));
        try {
            damaged.repair(copies, ImmutableRangeSet.of());
        } catch (SimulatedDisk.CrashedException expected) {
            // The power is cut next.
        }
        damaged.disk.crash(random);
        damaged.open();

        Scrubs.firstProblem(damaged.log);
        assertThat(damaged.log.inspection().damagedOffsets())
                .as("before: %s", before)
                .matches(before::enclosesAll);
        damaged.assertNoWrongRead();
        damaged.repair(copies, ImmutableRangeSet.of());
        assertThat(damaged.committedState()).isEqualTo(history.state);
    }

    @Example
    void oneFlippedBitCostsOneBatchAndNoNewFile() throws IOException {
        var random = new Random(1);
        var history = new History(random);
        List<Copy> copies = history.copies(random);
        Copy damaged = copies.get(0);
        Path file = damaged.logFiles().get(0);
        byte[] whole = damaged.disk.contentOf(file);
        damaged.disk.place(file, flipped(whole, RecordBatch.HEADER_BYTES, 1));
        damaged.open();
        Scrubs.firstProblem(damaged.log);
        List<String> steps = new ArrayList<>();
        damaged.disk.beforeEachStep(steps::add);

        damaged.repair(copies, ImmutableRangeSet.of());

        assertThat(steps).containsExactly("write to " + file, "force " + file);
        assertThat(damaged.disk.contentOf(file)).isEqualTo(whole);
    }

    @Example
    void aBatchInsideADamagedRecordIsNotTakenForOneOfTheLog() throws IOException {
        var disk = new SimulatedDisk();
        var settings = new LogSettings(1 << 20, 1 << 20);
        byte[] embedded = Batches.bytesOf(List.of(Batches.batch(1, 10, 5), Batches.batch(2, 10, 5)));
        ByteBuffer outer = MemoryRecords.withRecords(
                        0,
                        Compression.NONE,
                        7,
                        new SimpleRecord(5, null, embedded),
                        new SimpleRecord(5, null, embedded))
                .buffer();
        try (PartitionLog log = PartitionLog.open(DIRECTORY, settings, disk)) {
            log.append(List.of(new BatchSpan(0, 2, outer.remaining(), 5)), List.of(outer));
            Batches.appendSingly(log, 3, 10);
        }
        Path file = new SegmentFiles(DIRECTORY, 0).log();
        byte[] bytes = disk.contentOf(file);
        Arrays.fill(bytes, 0, RecordBatch.HEADER_BYTES, (byte) 0);
        disk.place(file, bytes);

        PartitionLog log = PartitionLog.open(DIRECTORY, settings, disk, new CheckpointedExtent(0, 5));

        assertThat(log.inspection().damagedOffsets().asRanges()).containsExactly(Range.closedOpen(0L, 2L));
    }

    @Example
    void theBatchesBetweenTwoBadSectorsStayIntact() throws IOException {
        var disk = new SimulatedDisk();
        var settings = new LogSettings(1 << 20, 4096);
        try (PartitionLog log = PartitionLog.open(DIRECTORY, settings, disk)) {
            Batches.appendSingly(log, 1_000, 100);
        }
        Path file = new SegmentFiles(DIRECTORY, 0).log();
        byte[] bytes = disk.contentOf(file);
        Arrays.fill(bytes, 1_024, 1_536, (byte) 0);
        Arrays.fill(bytes, 131_072, 131_584, (byte) 0);
        disk.place(file, bytes);
        PartitionLog log = PartitionLog.open(DIRECTORY, settings, disk, new CheckpointedExtent(0, 1_000));

        Scrubs.firstProblem(log);

        assertThat(log.inspection().damagedOffsets().asRanges())
                .hasSize(2)
                .allMatch(range -> range.upperEndpoint() - range.lowerEndpoint() <= 4);
        assertThat(IntactBatches.read(disk, DIRECTORY, 8, 100).batches().hasRemaining())
                .isTrue();

        // Without the index nothing confirms them, but finding that out must not take a pass for each batch.
        long before = disk.bytesRead();
        var scan = new SegmentScan(
                disk.open(file),
                file,
                new SegmentScan.Boundary(0, 0),
                new SegmentScan.Boundary(bytes.length, 1_000),
                SegmentScan.ANY_EPOCH);
        IntactBatches.collect(scan, 8, 1_000);
        assertThat(disk.bytesRead() - before).isLessThan(10L * bytes.length);
    }

    /** Scrubs and repairs each copy, and returns the offsets that any of them still misses. */
    private static RangeSet<Long> repair(List<Copy> copies, RangeSet<Long> skipped) throws IOException {
        RangeSet<Long> missing = TreeRangeSet.create();
        for (Copy copy : copies) {
            Scrubs.firstProblem(copy.log);
            missing.addAll(copy.repair(copies, skipped).missing());
        }
        return missing;
    }

    private static byte[] flipped(byte[] bytes, int at, int mask) {
        byte[] flipped = bytes.clone();
        flipped[at] ^= (byte) mask;
        return flipped;
    }

    /** Keyed batches with tombstones, some of them in committed or aborted transactions. */
    private static final class History {
        final List<RecordBatch> batches = new ArrayList<>();
        final Set<Long> abortedBatches = new HashSet<>();
        final List<Long> stableOffsets = new ArrayList<>();
        final Map<String, String> state = new TreeMap<>();
        final TreeMap<Long, Integer> epochs = new TreeMap<>();
        long end;

        History(Random random) {
            for (int i = random.nextInt(10, 40); i > 0; i--) {
                long first = end;
                boolean transactional = random.nextInt(3) == 0;
                boolean commits = !transactional || random.nextBoolean();
                for (int part = transactional ? random.nextInt(1, 3) : 1; part > 0; part--) {
                    addData(random, transactional, commits);
                }
                if (transactional) {
                    add(new TransactionMarker(commits, first, end + 1).toBatch(1, (short) 0, end));
                }
                stableOffsets.add(end);
            }
        }

        private void addData(Random random, boolean transactional, boolean commits) {
            SimpleRecord[] records = new SimpleRecord[random.nextInt(1, 4)];
            for (int i = 0; i < records.length; i++) {
                String key = "k" + random.nextInt(8);
                String value = random.nextInt(3) == 0 ? null : "v" + (end + i) + "x".repeat(random.nextInt(40));
                records[i] =
                        new SimpleRecord(end + i, key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8));
                if (commits) {
                    put(state, key, value);
                }
            }
            if (!commits) {
                abortedBatches.add(end);
            }
            add((transactional
                            ? MemoryRecords.withTransactionalRecords(Compression.NONE, 1, (short) 0, 0, records)
                            : MemoryRecords.withRecords(Compression.NONE, records))
                    .buffer());
        }

        private void add(ByteBuffer bytes) {
            int epoch = 1 + batches.size() / BATCHES_PER_EPOCH;
            bytes.put(0, RecordBatch.of(bytes).stampedPrefix(end, epoch), 0, RecordBatch.PREFIX_BYTES);
            epochs.put(end, epoch);
            batches.add(RecordBatch.of(bytes));
            end = RecordBatch.of(bytes).nextOffset();
        }

        List<Copy> copies(Random random) throws IOException {
            return List.of(new Copy(this, random), new Copy(this, random), new Copy(this, random));
        }
    }

    private static void put(Map<String, String> state, String key, @Nullable String value) {
        if (value == null) {
            state.remove(key);
        } else {
            state.put(key, value);
        }
    }

    private static final class Copy {
        final SimulatedDisk disk = new SimulatedDisk();
        final History history;
        final LogSettings settings;
        PartitionLog log;
        long nowMs = 1_000;

        /** Writes the history, and closes the log. */
        Copy(History history, Random random) throws IOException {
            this.history = history;
            this.settings = new LogSettings(random.nextInt(1_000, 4_000), random.nextInt(100, 600));
            this.log = PartitionLog.open(DIRECTORY, settings, disk);
            for (RecordBatch batch : history.batches) {
                var span = new BatchSpan(
                        batch.baseOffset(),
                        batch.nextOffset(),
                        batch.sizeInBytes(),
                        batch.maxTimestamp(),
                        AbortedTransaction.by(batch).orElse(null));
                log.append(List.of(span), List.of(batch.buffer()));
            }
            log.close();
        }

        void open() throws IOException {
            log = PartitionLog.open(DIRECTORY, settings, disk, new CheckpointedExtent(0, history.end));
            log.inspection()
                    .expectEpochs(offset -> history.epochs.floorEntry(offset).getValue());
        }

        /** Each call removes the tombstones that the previous one has found. */
        void compact(long endOffset) throws IOException {
            log.roll();
            new LogCleaner(10_000, bytes -> true).clean(log, endOffset, 1, nowMs += 10);
        }

        List<Path> logFiles() {
            return disk.files().keySet().stream()
                    .filter(file -> file.toString().endsWith(".log"))
                    .toList();
        }

        /** Damages some files of the closed log, and returns the offsets of the batches that it has changed. */
        RangeSet<Long> damage(Random random) throws IOException {
            RangeSet<Long> offsets = TreeRangeSet.create();
            List<Path> files = logFiles();
            boolean mayDelete = true;
            for (Path file : files) {
                byte[] whole = disk.contentOf(file);
                if (whole.length == 0 || random.nextInt(3) == 0) {
                    mayDelete = true;
                    continue;
                }
                byte[] left = damaged(whole, random);
                // Only the next file's name confirms the offset of a last batch that follows a zeroed range.
                if (left.length == 0 && logFiles().size() > 1 && mayDelete) {
                    disk.delete(file);
                } else {
                    disk.place(file, left);
                }
                if (random.nextInt(4) == 0) {
                    disk.delete(Path.of(file.toString().replace(".log", ".index")));
                }
                mayDelete = left.length < whole.length;
                int position = 0;
                for (RecordBatch batch : RecordBatches.in(ByteBuffer.wrap(whole))) {
                    int end = position + batch.sizeInBytes();
                    if (end > left.length || !Arrays.equals(whole, position, end, left, position, end)) {
                        offsets.add(Range.closedOpen(batch.baseOffset(), batch.nextOffset()));
                    }
                    position = end;
                }
            }
            disk.syncDirectory(DIRECTORY);
            return offsets;
        }

        private static byte[] damaged(byte[] whole, Random random) {
            int at = random.nextInt(whole.length);
            byte[] bytes = whole.clone();
            switch (random.nextInt(8)) {
                case 0 -> bytes = new byte[0];
                case 1 -> bytes = Arrays.copyOf(whole, at);
                case 2 -> Arrays.fill(bytes, at, Math.min(whole.length, at + 512), (byte) 0);
                default -> {
                    // One bit in every third batch at most, and mostly in its header.
                    int position = 0;
                    int index = random.nextInt(3);
                    for (RecordBatch batch : RecordBatches.in(ByteBuffer.wrap(whole))) {
                        if (index++ % 3 == 0 && random.nextBoolean()) {
                            int range = random.nextBoolean() ? 27 : batch.sizeInBytes();
                            bytes = flipped(bytes, position + random.nextInt(range), 1 << random.nextInt(8));
                        }
                        position += batch.sizeInBytes();
                    }
                }
            }
            return bytes;
        }

        SegmentRepair.Result repair(List<Copy> copies, RangeSet<Long> skipped) throws IOException {
            List<BatchSource> sources = copies.stream()
                    .filter(other -> !other.equals(this))
                    .<BatchSource>map(
                            other -> (from, to) -> List.of(IntactBatches.read(other.disk, DIRECTORY, from, to)))
                    .toList();
            return SegmentRepair.repairAll(
                    log, new SegmentRepair.Request(sources, 0, history.end, skipped, List.of(), Long.MAX_VALUE));
        }

        /** Each read fails, or has the right bytes and says rightly whether they are aborted. Known damage spares the other batches. */
        void assertNoWrongRead() throws IOException {
            for (RecordBatch batch : history.batches) {
                try {
                    CommittedBatches found = log.findCommitted(batch.lastOffset(), history.end, 1);
                    try (StoredBatches stored = found.batches()) {
                        assertThat(stored.read()).isEqualTo(batch.buffer());
                    }
                    assertThat(!batch.isControl() && new AbortedRecords(found.aborted()).contains(batch))
                            .as("aborted: %s", batch)
                            .isEqualTo(history.abortedBatches.contains(batch.baseOffset()));
                } catch (CorruptLogException e) {
                    log.inspection().inspectSuspects(history.end);
                    if (!log.inspection().damagedOffsets().contains(batch.baseOffset())) {
                        assertThat(Batches.read(log, batch.baseOffset(), history.end, 1))
                                .isEqualTo(batch.buffer());
                    }
                }
            }
        }

        Map<String, String> committedState() throws IOException {
            Map<String, String> state = new TreeMap<>();
            var aborted = new AbortedRecords(log.abortedIn(0, history.end));
            for (RecordBatch batch : KeyedLog.batches(log)) {
                if (!batch.isControl() && !aborted.contains(batch)) {
                    for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
                        put(state, String.valueOf(text(record.key())), text(record.value()));
                    }
                }
            }
            return state;
        }

        private static @Nullable String text(@Nullable ByteBuffer bytes) {
            return bytes == null ? null : UTF_8.decode(bytes).toString();
        }
    }
}
