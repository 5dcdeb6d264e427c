package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import net.jqwik.api.lifecycle.BeforeTry;
import org.jspecify.annotations.Nullable;

/**
 * Tests the partition log against a model of the Raft log. As in Ratis, a worker processes queued entries and
 * truncations one by one, and flushes before it truncates. A crash may happen at any time.
 */
class WriteQueueProperties {
    enum Kind {
        APPEND,
        /** An entry without data, such as a leader's first entry. The queue sees only its flush. */
        PLAIN,
        WORK,
        TRUNCATE,
        CRASH
    }

    /**
     * @param amount the number of entries to process or truncate; for a crash, the number of entries whose Raft header
     *     is lost although their data was forced
     */
    record Step(Kind kind, int amount) {}

    /** A Raft entry in the model. If it has no data, its base and next offsets are equal. */
    private record Entry(long index, long baseOffset, long nextOffset, ByteBuffer bytes) {
        static Entry plain(long index, long offset) {
            return new Entry(index, offset, offset, ByteBuffer.allocate(0));
        }
    }

    /** A task for the writer: write {@code entry} or, if that is null, truncate from {@code truncateFrom}. */
    private record Task(@Nullable Entry entry, long truncateFrom) {}

    private SimulatedDisk disk;
    private PartitionLog log;
    private WriteQueue queue;
    private final List<Entry> raftLog = new ArrayList<>();
    private final List<Task> tasks = new ArrayList<>();
    /** Entries whose header is on disk. */
    private final List<Entry> onDisk = new ArrayList<>();

    private int unflushed;
    /** The index that the last flush reported as durable, lowered by later truncations. */
    private long reportedOnDisk;

    private int values;

    @BeforeTry
    void open() throws IOException {
        disk = new SimulatedDisk();
        raftLog.clear();
        tasks.clear();
        onDisk.clear();
        unflushed = 0;
        reopen();
    }

    @Property(tries = 300)
    void thePartitionLogMatchesTheRaftLog(@ForAll("steps") List<Step> steps) throws IOException {
        for (Step step : steps) {
            take(step);
        }
        append();
        work(tasks.size());

        assertHolds(raftLog);
        assertThat(log.endOffset()).isEqualTo(end());
        assertThat(queue.endOffset()).isEqualTo(end());
    }

    @Property(tries = 300)
    void aFlushReportsOnlyEntriesThatAreStillInTheRaftLog(@ForAll("stepsWithoutCrash") List<Step> steps)
            throws IOException {
        for (Step step : steps) {
            take(step);
            assertHolds(raftLog.stream()
                    .filter(entry -> entry.index() <= reportedOnDisk)
                    .toList());
        }
        append();
        work(tasks.size());

        assertThat(reportedOnDisk).isEqualTo(raftLog.size() - 1);
    }

    private void take(Step step) throws IOException {
        switch (step.kind()) {
            case APPEND -> append();
            case PLAIN -> plain();
            case WORK -> work(step.amount());
            case TRUNCATE -> truncate(step.amount());
            case CRASH -> crash(step.amount());
        }
    }

    private void assertHolds(List<Entry> entries) throws IOException {
        for (Entry entry : entries) {
            if (entry.bytes().hasRemaining()) {
                assertThat(log.readExactly(entry.baseOffset(), entry.bytes().remaining()))
                        .isEqualTo(entry.bytes());
            }
        }
    }

    private long end() {
        return raftLog.isEmpty() ? 0 : raftLog.get(raftLog.size() - 1).nextOffset();
    }

    private void plain() {
        var entry = Entry.plain(raftLog.size(), end());
        raftLog.add(entry);
        tasks.add(new Task(entry, -1));
    }

    private void append() {
        long base = end();
        var batch = RecordBatch.of(Batches.of("value " + values++, "and another"));
        var bytes = ByteBuffer.allocate(batch.sizeInBytes())
                .put(batch.stampedPrefix(base, 1))
                .put(batch.buffer().position(16))
                .flip();
        var meta = new BatchMeta(batch.sizeInBytes(), 2, batch.crc(), batch.maxTimestamp(), -1, (short) -1, -1);
        var entry = new Entry(raftLog.size(), base, base + 2, bytes);
        raftLog.add(entry);
        tasks.add(new Task(entry, -1));
        queue.write(entry.index(), new AppendBatches(1, base, List.of(meta)), List.of(entry.bytes()));
    }

    private void truncate(int entries) {
        int keep = Math.max(0, raftLog.size() - entries);
        if (keep < raftLog.size()) {
            raftLog.subList(keep, raftLog.size()).clear();
            tasks.add(new Task(null, keep));
            queue.truncate(keep);
            reportedOnDisk = Math.min(reportedOnDisk, keep - 1);
        }
    }

    /** Processes tasks in order, and flushes when the next task is not an entry. */
    private void work(int amount) throws IOException {
        for (int i = 0; i < amount && !tasks.isEmpty(); i++) {
            Task task = tasks.remove(0);
            Entry entry = task.entry();
            if (entry == null) {
                onDisk.removeIf(written -> written.index() >= task.truncateFrom());
                continue;
            }
            onDisk.add(entry);
            unflushed++;
            if (tasks.isEmpty() || tasks.get(0).entry() == null || i + 1 == amount) {
                reportedOnDisk = queue.flush(entry.index());
                log.flush();
                unflushed = 0;
            }
        }
    }

    /**
     * Simulates a crash that loses the last Raft entries although their data was forced. An entry never survives
     * without its data.
     */
    private void crash(int headersLost) throws IOException {
        onDisk.subList(Math.max(0, onDisk.size() - unflushed - headersLost), onDisk.size())
                .clear();
        raftLog.clear();
        raftLog.addAll(onDisk);
        tasks.clear();
        unflushed = 0;
        log.close();
        reopen();
    }

    private void reopen() throws IOException {
        log = PartitionLog.open(Path.of("/partition"), new LogSettings(600, 100), disk);
        queue = new WriteQueue(log);
        reportedOnDisk = -1;
    }

    @Provide
    Arbitrary<List<Step>> steps() {
        return stepsOf(Arbitraries.frequency(
                Tuple.of(10, Kind.APPEND),
                Tuple.of(6, Kind.WORK),
                Tuple.of(2, Kind.TRUNCATE),
                Tuple.of(1, Kind.CRASH)));
    }

    @Provide
    Arbitrary<List<Step>> stepsWithoutCrash() {
        return stepsOf(Arbitraries.frequency(
                Tuple.of(6, Kind.APPEND), Tuple.of(3, Kind.PLAIN), Tuple.of(6, Kind.WORK), Tuple.of(3, Kind.TRUNCATE)));
    }

    private static Arbitrary<List<Step>> stepsOf(Arbitrary<Kind> kinds) {
        return Combinators.combine(kinds, Arbitraries.integers().between(1, 4))
                .as(Step::new)
                .list()
                .ofMaxSize(50);
    }
}
