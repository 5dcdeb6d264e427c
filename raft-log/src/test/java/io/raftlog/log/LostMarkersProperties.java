package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.RangeSet;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Three producers interleave transactions. Then adjacent batches and all indexes are destroyed, and the batches are skipped. */
class LostMarkersProperties {
    private static final Path DIRECTORY = Path.of("/partition");
    private static final LogSettings SETTINGS = new LogSettings(1 << 20, 4096);
    private static final SegmentFiles FILES = new SegmentFiles(DIRECTORY, 0);

    @Property(tries = 300)
    void noAbortBecomesACommitAndATransactionWithAnIntactMarkerKeepsItsOutcome(@ForAll long seed) throws IOException {
        var random = new Random(seed);
        var disk = new SimulatedDisk();
        var history = new History(PartitionLog.open(DIRECTORY, SETTINGS, disk));
        for (int i = 0; i < 30; i++) {
            history.step(random.nextInt(3), random.nextInt(3) == 0, random.nextBoolean());
        }
        for (long producer : List.copyOf(history.open.keySet())) {
            history.end(producer, random.nextBoolean());
        }
        long end = history.log.endOffset();
        history.log.roll();
        history.log.close();
        int from = random.nextInt(24);
        int to = from + 1 + random.nextInt(5);
        byte[] bytes = disk.contentOf(FILES.log());
        Arrays.fill(bytes, history.positions.get(from), history.positions.get(to), (byte) 0);
        disk.place(FILES.log(), bytes);
        for (Path index : List.of(FILES.offsetIndex(), FILES.timeIndex(), FILES.transactionIndex(), FILES.checksum())) {
            disk.delete(index);
        }

        PartitionLog log = PartitionLog.open(DIRECTORY, SETTINGS, disk, new CheckpointedExtent(0, end));
        RangeSet<Long> lost = log.inspection().damagedOffsets();
        List<AbortedTransaction> aborts =
                LostMarkers.find(log, lost, end, Long.MAX_VALUE).orElseThrow();
        SegmentRepair.repairAll(log, new SegmentRepair.Request(List.of(), 0, end, lost, aborts, Long.MAX_VALUE));

        assertThat(readCommitted(log))
                .containsExactlyElementsOf(history.markerOfCommitted.entrySet().stream()
                        .filter(record -> !lost.contains(record.getKey()) && !lost.contains(record.getValue()))
                        .map(Map.Entry::getKey)
                        .sorted()
                        .toList());
    }

    /** The offsets that a Kafka consumer returns. */
    private static List<Long> readCommitted(PartitionLog log) throws IOException {
        List<AbortedTransaction> aborts = log.abortedIn(0, log.endOffset());
        Set<Long> aborting = new HashSet<>();
        List<Long> offsets = new ArrayList<>();
        for (RecordBatch batch : RecordBatches.in(Batches.read(log, 0, log.endOffset(), 1 << 20))) {
            aborts.stream()
                    .filter(abort ->
                            abort.firstOffset() >= batch.baseOffset() && abort.firstOffset() < batch.nextOffset())
                    .forEach(abort -> aborting.add(abort.producerId()));
            if (batch.isControl()) {
                AbortedTransaction.by(batch).ifPresent(abort -> aborting.remove(abort.producerId()));
            } else if (batch.count() > 0 && !aborting.contains(batch.producerId())) {
                offsets.add(batch.baseOffset());
            }
        }
        return offsets;
    }

    private static final class History {
        final PartitionLog log;
        final List<Integer> positions = new ArrayList<>();
        final Map<Long, List<Long>> open = new HashMap<>();
        final Map<Long, Long> markerOfCommitted = new HashMap<>();

        History(PartitionLog log) {
            this.log = log;
        }

        void step(long producer, boolean ends, boolean commits) throws IOException {
            if (ends && open.containsKey(producer)) {
                end(producer, commits);
                return;
            }
            long offset = log.endOffset();
            open.computeIfAbsent(producer, id -> new ArrayList<>()).add(offset);
            append(MemoryRecords.withTransactionalRecords(
                            offset, Compression.NONE, producer, (short) 0, 0, 1, new SimpleRecord(1_000, new byte[8]))
                    .buffer());
        }

        void end(long producer, boolean commits) throws IOException {
            long offset = log.endOffset();
            List<Long> records = open.getOrDefault(producer, List.of());
            open.remove(producer);
            long stable = open.values().stream().map(List::getFirst).reduce(offset + 1, Math::min);
            if (commits) {
                records.forEach(record -> markerOfCommitted.put(record, offset));
            }
            ByteBuffer marker =
                    new TransactionMarker(commits, records.getFirst(), stable).toBatch(producer, (short) 0, 1_000);
            append(marker.put(0, RecordBatch.of(marker).stampedPrefix(offset, 1), 0, RecordBatch.PREFIX_BYTES));
        }

        private void append(ByteBuffer bytes) throws IOException {
            RecordBatch batch = RecordBatch.of(bytes);
            positions.add((int) log.sizeBytes());
            var span = new BatchSpan(
                    batch.baseOffset(),
                    batch.nextOffset(),
                    batch.sizeInBytes(),
                    batch.maxTimestamp(),
                    AbortedTransaction.by(batch).orElse(null));
            log.append(List.of(span), List.of(bytes));
        }
    }
}
