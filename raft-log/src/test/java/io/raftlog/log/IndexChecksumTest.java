package io.raftlog.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.CrashStates;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests segments that are too large to be scanned when the log is opened. Those of 0.9.0 have no checksum. */
class IndexChecksumTest {
    private static final Path DIRECTORY = Path.of("/partition");
    private static final LogSettings SETTINGS = new LogSettings(8 << 20, 4096);
    private static final SegmentFiles FILES = new SegmentFiles(DIRECTORY, 0);
    private static final int KEYS = 20;

    private final SimulatedDisk disk = new SimulatedDisk();
    private PartitionLog log;
    private long end;

    IndexChecksumTest() throws IOException {
        log = PartitionLog.open(DIRECTORY, SETTINGS, disk);
        transaction("committed", true);
        transaction("aborted", false);
        List<Batches.Batch> filler = new ArrayList<>();
        for (int i = 0; i <= SegmentIndexes.MAX_SCANNED_BYTES / 5_000; i++) {
            filler.add(Batches.batch(log.endOffset() + i, 5_000, 2_000 + i));
        }
        Batches.append(log, filler);
        transaction("aborted again", false);
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void aFlippedBitInTheTransactionIndexCostsNoCommittedValue(boolean sealed, boolean hasChecksum) throws IOException {
        List<AbortedTransaction> aborted = log.abortedIn(0, log.endOffset());
        stop(sealed, hasChecksum);
        Map<Path, byte[]> intact = disk.files();

        for (int at = 0; at < 2 * TransactionIndex.ENTRY_BYTES; at++) {
            disk.delete(FILES.checksum());
            intact.forEach(disk::place);
            byte[] flipped = disk.contentOf(FILES.transactionIndex());
            flipped[at] ^= 1;
            disk.place(FILES.transactionIndex(), flipped);

            log = open(disk);

            assertThat(log.abortedIn(0, end)).as("byte %d", at).isEqualTo(aborted);
        }
        log.roll();
        new LogCleaner(1 << 16, bytes -> true).clean(log, end, 1_000, 5_000);
        Map<String, String> values = KeyedLog.stateAfter(KeyedLog.entries(log));
        assertThat(IntStream.range(0, KEYS).mapToObj(key -> values.get("k" + key)))
                .containsOnly("committed");
    }

    @ParameterizedTest
    @CsvSource({"index,8", "timeindex,24", "txnindex,34", "txnindex,68"})
    void anIndexThatHasLostWholeEntriesIsRebuilt(String suffix, int lostBytes) throws IOException {
        stop(true, true);
        Path index = DIRECTORY.resolve("00000000000000000000." + suffix);
        byte[] whole = disk.contentOf(index);
        disk.delete(index);
        if (lostBytes < whole.length) {
            disk.place(index, Arrays.copyOf(whole, whole.length - lostBytes));
        }

        Batches.readAndRepair(open(disk));

        assertThat(disk.contentOf(index)).isEqualTo(whole);
    }

    @Test
    void theIndexesOfASealedSegmentAreReadByItsFirstReaderAndNotAtTheStart() throws IOException {
        stop(true, true);
        long indexBytes = (long) disk.contentOf(FILES.offsetIndex()).length + disk.contentOf(FILES.timeIndex()).length;

        log = open(disk);
        long atStart = log.indexBytes();
        long before = disk.bytesRead();
        Batches.read(log, end - 1, end, 1);

        assertThat(log.largestTimestamp()).isEqualTo(2_000 + SegmentIndexes.MAX_SCANNED_BYTES / 5_000);
        assertThat(atStart).isLessThan(indexBytes / 4);
        assertThat(log.indexBytes()).isGreaterThanOrEqualTo(indexBytes);
        assertThat(disk.bytesRead() - before).isBetween(indexBytes, 100_000L);
    }

    @Test
    void theScrubFindsADamagedIndexThatNobodyHasRead() throws IOException {
        stop(true, true);
        byte[] flipped = disk.contentOf(FILES.offsetIndex());
        flipped[flipped.length - 1] ^= 1;
        disk.place(FILES.offsetIndex(), flipped);
        log = open(disk);

        log.inspection().scrub(0, end, bytes -> true);
        log.inspection().inspectSuspects(end);

        assertThat(log.inspection().firstProblem()).get().asString().contains("does not match the checksum");
    }

    @Test
    void aSegmentWithoutAChecksumOpensWithoutAScanAndGetsOneFromTheScrub() throws IOException {
        stop(true, true);
        byte[] checksum = disk.contentOf(FILES.checksum());
        disk.delete(FILES.checksum());

        assertOpensWithoutAScan(disk);
        assertThat(disk.files()).doesNotContainKey(FILES.checksum());
        open(disk).inspection().scrub(0, end, bytes -> true);

        assertThat(disk.contentOf(FILES.checksum())).isEqualTo(checksum);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anAbortThatAnIndexWithoutAChecksumHasLostNeverCountsAsACommit(boolean sealed) throws IOException {
        List<AbortedTransaction> aborted = log.abortedIn(0, log.endOffset());
        stop(sealed, false);
        disk.place(
                FILES.transactionIndex(),
                Arrays.copyOf(disk.contentOf(FILES.transactionIndex()), TransactionIndex.ENTRY_BYTES));
        open(disk).close();
        log = open(disk);

        assertThatThrownBy(() -> log.findCommitted(aborted.getLast().firstOffset(), end, 1))
                .isInstanceOf(CorruptLogException.class);
        Batches.readAndRepair(log);

        assertThat(log.abortedIn(0, end)).isEqualTo(aborted);
    }

    @Test
    void retentionIsToldOfATimeIndexWithoutAChecksumThatHasLostItsLargestEntry() throws IOException {
        Batches.append(log, Batches.batch(log.endOffset(), 5_000, 9_000));
        Batches.appendSingly(log, 4, 5_000);
        stop(true, false);
        byte[] times = disk.contentOf(FILES.timeIndex());
        disk.place(FILES.timeIndex(), Arrays.copyOf(times, times.length - 12));
        log = open(disk);

        assertThatThrownBy(() -> log.inspection().verifyBelow(end)).hasMessageContaining("time index");
        Batches.readAndRepair(log);

        assertThat(log.largestTimestamp()).isEqualTo(9_000);
    }

    @Test
    void theChecksumOfALongerFileIsIgnored() throws IOException {
        stop(true, true);
        disk.place(FILES.checksum(), Batches.bytesOf(new IndexChecksum(end, 7 << 20, 0, 0, 0, 0, 0, 0).toBytes()));

        assertOpensWithoutAScan(disk);
    }

    @Test
    void aCrashBetweenTheFilesOfACheckpointCausesNoScan() throws IOException {
        end = log.endOffset();
        log.flush();
        log.saveIndexesBelow(end);
        disk.syncDirectory(DIRECTORY);
        Batches.append(log, Batches.batch(end, 5_000, 9_000));
        transaction("aborted later", false);
        log.flush();
        List<SimulatedDisk> states = new ArrayList<>();
        disk.beforeEachStep(step -> {
            var killed = new SimulatedDisk();
            killed.createDirectories(DIRECTORY);
            disk.files().forEach(killed::place);
            states.add(killed);
            states.add(CrashStates.of(disk).worst());
        });

        log.saveIndexesBelow(log.endOffset());
        disk.syncDirectory(DIRECTORY);

        for (SimulatedDisk state : states) {
            assertOpensWithoutAScan(state);
        }
    }

    private void assertOpensWithoutAScan(SimulatedDisk state) throws IOException {
        long before = state.bytesRead();
        open(state);
        assertThat(state.bytesRead() - before).isLessThan(100_000);
    }

    private PartitionLog open(SimulatedDisk state) throws IOException {
        return PartitionLog.open(DIRECTORY, SETTINGS, state, new CheckpointedExtent(0, end));
    }

    private void stop(boolean sealed, boolean hasChecksum) throws IOException {
        end = log.endOffset();
        if (sealed) {
            log.roll();
        }
        log.close();
        if (!hasChecksum) {
            disk.delete(FILES.checksum());
        }
    }

    private void transaction(String value, boolean commits) throws IOException {
        long first = log.endOffset();
        SimpleRecord[] records = IntStream.range(0, KEYS)
                .mapToObj(key -> new SimpleRecord(1_000, ("k" + key).getBytes(UTF_8), value.getBytes(UTF_8)))
                .toArray(SimpleRecord[]::new);
        append(MemoryRecords.withTransactionalRecords(first, Compression.NONE, 4, (short) 0, 0, 1, records)
                .buffer());
        ByteBuffer marker = new TransactionMarker(commits, first, first + KEYS + 1).toBatch(4, (short) 0, 1_000);
        append(marker.put(0, RecordBatch.of(marker).stampedPrefix(first + KEYS, 1), 0, RecordBatch.PREFIX_BYTES));
    }

    private void append(ByteBuffer bytes) throws IOException {
        RecordBatch batch = RecordBatch.of(bytes);
        log.append(
                List.of(new BatchSpan(
                        batch.baseOffset(),
                        batch.nextOffset(),
                        batch.sizeInBytes(),
                        batch.maxTimestamp(),
                        AbortedTransaction.by(batch).orElse(null))),
                List.of(bytes));
    }
}
