package io.raftlog.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.KeyedLog.Entry;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.CrashStates;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.TransactionMarker;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * Tests that after any sequence of appends, truncations, restarts and compactions, a read-committed reader sees exactly
 * the records of committed transactions.
 */
@Slow("compacts and reopens many logs")
class TransactionalLogProperties {
    private static final Path DIRECTORY = Path.of("/data/partitions/p");
    private static final LogSettings SETTINGS = new LogSettings(900, 200);
    private static final long DELETE_RETENTION_MS = 50;

    @Property(tries = 150)
    void readCommittedSeesExactlyTheCommittedRecords(@ForAll long seed) throws IOException {
        Scenario scenario = new Scenario(new Random(seed));
        for (int step = 0; step < 120; step++) {
            scenario.step();
        }
        scenario.check();
    }

    @Property(tries = 150)
    void compactionKeepsTheLatestCommittedValueOfEachKey(@ForAll long seed) throws IOException {
        Scenario scenario = new Scenario(new Random(seed));
        for (int step = 0; step < 120; step++) {
            scenario.step();
            if (step % 15 == 14) {
                scenario.compact();
                scenario.check();
            }
        }
        scenario.endAll();
        // The first pass removes records; markers are removed once their retention has passed.
        for (int pass = 0; pass < 3; pass++) {
            scenario.compactAll();
            scenario.nowMs += DELETE_RETENTION_MS;
        }
        scenario.check();
        scenario.assertMarkersHaveRecords();
    }

    @Property(tries = 150)
    void damageToAnyDerivedFilesChangesNeitherReadsNorCompaction(@ForAll long seed, @ForAll boolean cleanStop)
            throws IOException {
        Scenario scenario = new Scenario(new Random(seed), new LogSettings(3_000, 200));
        Map<Path, byte[]> older = Map.of();
        for (int step = 0; step < 100; step++) {
            scenario.step();
            if (step == 50) {
                scenario.checkpoint();
                older = scenario.disk.files();
            } else if (step == 70 && seed % 2 == 0) {
                scenario.compact();
            }
        }
        scenario.endAll();
        long end = scenario.checkpoint();
        long largestTimestamp = scenario.log.largestTimestamp();
        if (cleanStop) {
            scenario.log.close();
        }
        scenario.disk.crash(scenario.random);

        for (int files = scenario.random.nextInt(1, 6); files > 0; files--) {
            scenario.damageDerivedFile(older);
        }
        scenario.crash(end);

        assertThat(scenario.log.largestTimestamp()).isEqualTo(largestTimestamp);
        scenario.check();
        scenario.compactAll();
        scenario.check();
    }

    @Property(tries = 600)
    void compactionRemovesNothingBecauseOfAWrongIndex(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        Scenario scenario = new Scenario(random);
        for (int step = 0; step < 60; step++) {
            scenario.step();
        }
        // Some transactions stay open, so that their markers lie beyond the compacted range.
        scenario.compactAll();
        scenario.misindexes = true;
        for (int step = 0; step < 12; step++) {
            long producer = random.nextInt(4);
            if (random.nextInt(3) == 0) {
                scenario.end(producer, random.nextBoolean());
            } else {
                scenario.append(producer);
            }
        }
        scenario.log.roll();
        scenario.endAll();

        try {
            scenario.compact();
        } catch (CorruptLogException e) {
            assertThat(scenario.misindexed).isTrue();
            assertThat(e.file().toString()).endsWith(".txnindex");
        }

        scenario.rebuildIndexes();
        scenario.check();
    }

    @Property(tries = 3)
    void compactionKnowsTheAbortedTransactionsOfSeveralWindows(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        Scenario scenario = new Scenario(random);
        while (scenario.log.abortMarkerFrom(0, 100).isEmpty()) {
            scenario.step();
        }
        scenario.endAll();
        scenario.compactAll();
        scenario.check();
    }

    @Property(tries = 1)
    void readersAndCompactionFindTheAbortedTransactionsThatAreOnlyInTheFile(@ForAll long seed) throws IOException {
        Scenario scenario = new Scenario(new Random(seed), new LogSettings(300_000, 200));
        while (scenario.log
                .abortMarkerFrom(0, 2 * TransactionIndex.PAGE_ENTRIES)
                .isEmpty()) {
            scenario.step();
        }
        scenario.endAll();
        scenario.check();
        assertThat(scenario.scrub()).isEmpty();
        scenario.compactAll();
        scenario.check();
    }

    /** A batch in the model of the log. */
    private record Written(long baseOffset, long nextOffset, long producerId, List<Entry> records) {}

    private static final class Scenario {
        private final Random random;
        private final LogCleaner cleaner;
        private SimulatedDisk disk = new SimulatedDisk();
        private final LogSettings settings;
        private PartitionLog log;
        private long nowMs = 1_000;
        private boolean compacted;

        /** Whether markers may get a wrong entry in the transaction index. */
        private boolean misindexes;

        private boolean misindexed;

        /** The committed records, in offset order. */
        private final List<Entry> committed = new ArrayList<>();
        /** The batches of the open transactions, by producer. */
        private final Map<Long, List<Written>> open = new TreeMap<>();

        Scenario(Random random) throws IOException {
            this(random, SETTINGS);
        }

        Scenario(Random random, LogSettings settings) throws IOException {
            this.random = random;
            this.settings = settings;
            // The smaller table makes compaction spill its keys.
            this.cleaner = new LogCleaner(random.nextBoolean() ? 1 << 16 : 100, bytes -> true);
            this.log = PartitionLog.open(DIRECTORY, settings, disk);
        }

        void step() throws IOException {
            nowMs += random.nextInt(10);
            long producer = random.nextInt(4);
            switch (random.nextInt(12)) {
                case 0 -> append(-1);
                case 1, 2, 3 -> end(producer, random.nextBoolean());
                case 4 -> reopen();
                case 5 -> appendAndTruncate();
                default -> append(producer);
            }
        }

        private void append(long producer) throws IOException {
            List<Entry> entries = new ArrayList<>();
            List<SimpleRecord> records = new ArrayList<>();
            long base = log.endOffset();
            for (int i = random.nextInt(1, 4); i > 0; i--) {
                String key = "k" + random.nextInt(6);
                String value = random.nextInt(5) == 0 ? null : "v" + base + "-" + i;
                entries.add(new Entry(base + entries.size(), key, value, nowMs));
                records.add(new SimpleRecord(nowMs, key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8)));
            }
            SimpleRecord[] all = records.toArray(SimpleRecord[]::new);
            MemoryRecords batch = producer < 0
                    ? MemoryRecords.withRecords(base, Compression.NONE, 1, all)
                    : MemoryRecords.withTransactionalRecords(
                            base, Compression.NONE, producer, (short) 0, (int) base, 1, all);
            write(batch.buffer(), null);
            if (producer < 0) {
                committed.addAll(entries);
            } else {
                open.computeIfAbsent(producer, id -> new ArrayList<>())
                        .add(new Written(base, log.endOffset(), producer, entries));
            }
        }

        private void end(long producer, boolean commits) throws IOException {
            List<Written> written = open.remove(producer);
            long at = log.endOffset();
            long first = written == null ? at : written.get(0).baseOffset();
            TransactionMarker marker =
                    new TransactionMarker(commits, first, open.isEmpty() ? at + 1 : lastStableOffset());
            ByteBuffer bytes = marker.toBatch(producer, (short) 0, nowMs);
            bytes.put(0, RecordBatch.of(bytes).stampedPrefix(at, 1), 0, RecordBatch.PREFIX_BYTES);
            AbortedTransaction entry =
                    commits ? null : new AbortedTransaction(producer, first, at, marker.lastStableOffset());
            if (misindexes && random.nextInt(4) == 0) {
                misindexed = true;
                entry = random.nextBoolean()
                        ? null
                        : new AbortedTransaction(random.nextInt(4), random.nextLong(at + 1), at, at + 1);
            }
            write(bytes, entry);
            if (commits && written != null) {
                written.forEach(batch -> committed.addAll(batch.records()));
                committed.sort((one, other) -> Long.compare(one.offset(), other.offset()));
            }
        }

        void endAll() throws IOException {
            for (long producer : List.copyOf(open.keySet())) {
                end(producer, random.nextBoolean());
            }
        }

        private void write(ByteBuffer bytes, @Nullable AbortedTransaction aborted) throws IOException {
            RecordBatch batch = RecordBatch.of(bytes);
            log.append(
                    List.of(new BatchSpan(
                            batch.baseOffset(),
                            batch.nextOffset(),
                            batch.sizeInBytes(),
                            batch.maxTimestamp(),
                            aborted)),
                    List.of(bytes));
            if (random.nextInt(3) == 0) {
                log.flush();
            }
        }

        /**
         * Writes aborted transactions and truncates them, as after a change of leader. The segment may roll in between.
         */
        private void appendAndTruncate() throws IOException {
            log.flush();
            long end = log.endOffset();
            boolean crashes = random.nextBoolean();
            if (crashes) {
                log.saveIndexesBelow(end);
                disk.syncDirectory(DIRECTORY);
            }
            long otherProducer = 99;
            for (int i = random.nextInt(3); i >= 0; i--) {
                long at = log.endOffset();
                ByteBuffer bytes = new TransactionMarker(false, at, at + 1).toBatch(otherProducer, (short) 0, nowMs);
                bytes.put(0, RecordBatch.of(bytes).stampedPrefix(at, 1), 0, RecordBatch.PREFIX_BYTES);
                write(bytes, new AbortedTransaction(otherProducer, at, at, at + 1));
            }
            if (random.nextBoolean()) {
                log.flush();
            }
            log.truncateTo(end);
            if (crashes) {
                crash(end);
            }
        }

        void crash(long checkpointed) throws IOException {
            disk = CrashStates.of(disk).any(random);
            log = PartitionLog.open(DIRECTORY, settings, disk, new CheckpointedExtent(0, checkpointed));
            Scrubs.assertOpenedIntact(log.inspection());
        }

        long checkpoint() throws IOException {
            log.flush();
            log.saveIndexesBelow(log.endOffset());
            disk.syncDirectory(DIRECTORY);
            return log.endOffset();
        }

        /** Deletes or truncates a file other than a log file, flips a bit of it, or replaces it by an older version. */
        void damageDerivedFile(Map<Path, byte[]> older) throws IOException {
            List<Path> files = disk.files().keySet().stream()
                    .filter(file -> !file.toString().endsWith(".log"))
                    .toList();
            Path file = files.get(random.nextInt(files.size()));
            byte[] bytes = disk.contentOf(file);
            int entryBytes = file.toString().endsWith(".txnindex") ? TransactionIndex.ENTRY_BYTES : 24;
            int at = random.nextInt(Math.max(1, bytes.length));
            switch (bytes.length == 0 ? 0 : random.nextInt(4)) {
                case 0 -> disk.delete(file);
                case 1 -> disk.place(file, Arrays.copyOf(bytes, at - at % entryBytes));
                case 2 -> disk.place(file, older.getOrDefault(file, new byte[0]));
                default -> {
                    bytes[at] ^= (byte) (1 << random.nextInt(8));
                    disk.place(file, bytes);
                }
            }
            disk.syncDirectory(DIRECTORY);
        }

        void rebuildIndexes() throws IOException {
            log.close();
            for (Path file : disk.files().keySet()) {
                if (file.toString().endsWith(".index")) {
                    disk.delete(file);
                }
            }
            log = PartitionLog.open(DIRECTORY, settings, disk);
        }

        Optional<String> scrub() throws IOException {
            return Scrubs.firstProblem(log, lastStableOffset(), bytes -> true);
        }

        private void reopen() throws IOException {
            long stable = log.endOffset();
            log.flush();
            boolean checkpointed = random.nextBoolean();
            if (checkpointed) {
                log.saveIndexesBelow(stable);
                disk.syncDirectory(DIRECTORY);
            }
            if (random.nextBoolean()) {
                log.close();
            } else {
                disk = CrashStates.of(disk).any(random);
            }
            CheckpointedExtent known = checkpointed ? new CheckpointedExtent(0, stable) : CheckpointedExtent.NONE;
            log = PartitionLog.open(DIRECTORY, settings, disk, known);
        }

        private long lastStableOffset() {
            return open.values().stream()
                    .mapToLong(batches -> batches.get(0).baseOffset())
                    .min()
                    .orElse(log.endOffset());
        }

        void compact() throws IOException {
            compacted = true;
            cleaner.clean(log, lastStableOffset(), DELETE_RETENTION_MS, nowMs);
        }

        void compactAll() throws IOException {
            log.roll();
            compact();
        }

        void check() throws IOException {
            List<Entry> visible = committed.stream()
                    .filter(entry -> entry.offset() < lastStableOffset())
                    .toList();
            List<Entry> seen = readCommitted();
            assertThat(visible).containsAll(seen);
            if (compacted) {
                assertThat(KeyedLog.stateAfter(seen)).isEqualTo(KeyedLog.stateAfter(visible));
            } else {
                assertThat(seen).isEqualTo(visible);
            }
            scrub();
        }

        /**
         * Reads the log as a read-committed Kafka consumer does, using only the aborted transactions returned with each
         * fetch.
         */
        private List<Entry> readCommitted() throws IOException {
            List<Entry> seen = new ArrayList<>();
            for (long next = log.startOffset(); next < lastStableOffset(); ) {
                CommittedBatches read = log.findCommitted(next, lastStableOffset(), random.nextInt(1, 1_000));
                Queue<AbortedTransaction> ahead =
                        new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
                ahead.addAll(read.aborted());
                Set<Long> skipped = new HashSet<>();
                for (RecordBatch batch : RecordBatches.in(read.batches().read())) {
                    while (!ahead.isEmpty() && ahead.element().firstOffset() <= batch.lastOffset()) {
                        skipped.add(ahead.remove().producerId());
                    }
                    if (batch.isControl()) {
                        skipped.remove(batch.producerId());
                    } else if (!batch.isTransactional() || !skipped.contains(batch.producerId())) {
                        for (Record record : batch.records(1 << 20)) {
                            seen.add(new Entry(
                                    record.offset(), text(record.key()), text(record.value()), record.timestamp()));
                        }
                    }
                    next = batch.nextOffset();
                }
            }
            return seen;
        }

        private static @Nullable String text(@Nullable ByteBuffer bytes) {
            return bytes == null ? null : UTF_8.decode(bytes).toString();
        }

        /**
         * Asserts that each remaining marker ends a transaction that still has records, that all such records have their marker,
         * and that no aborted transaction remains.
         */
        void assertMarkersHaveRecords() throws IOException {
            Set<Long> withRecords = new HashSet<>();
            long start = log.startOffset();
            List<AbortedTransaction> aborted = log.abortedIn(0, log.endOffset());
            assertThat(aborted).as("aborted from offset %d on", start).isEmpty();
            for (RecordBatch batch : KeyedLog.batches(log)) {
                if (batch.isControl()) {
                    assertThat(withRecords.remove(batch.producerId()))
                            .as("%s has records", batch)
                            .isTrue();
                } else if (batch.isTransactional()) {
                    withRecords.add(batch.producerId());
                }
            }
            assertThat(withRecords)
                    .as("the producers whose records have no marker")
                    .isEmpty();
        }
    }
}
