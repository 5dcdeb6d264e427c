package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.Batches.Batch;
import io.raftlog.log.disk.CrashStates;
import io.raftlog.log.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/**
 * Drives a log as a partition would, and tracks which batches must and which may survive a crash.
 *
 * <p>Confined to one thread.
 */
final class LogLedger {
    private static final Map<Long, Batch> BATCHES = new HashMap<>();

    private final Path directory;
    private final LogSettings settings;
    private final SimulatedDisk disk;
    private final Random random;
    private PartitionLog log;

    /** The expected content of the log if nothing is lost. It is updated only after a truncation has completed. */
    private final List<Batch> written = new ArrayList<>();
    /** The number of batches at the start of {@link #written} that must survive a crash. */
    private int flushed;
    /** Batches below this offset may be missing. */
    private long deletedBelow;

    private int version;

    LogLedger(Path directory, LogSettings settings, SimulatedDisk disk, Random random) throws IOException {
        this.directory = directory;
        this.settings = settings;
        this.disk = disk;
        this.random = random;
        this.log = PartitionLog.open(directory, settings, disk);
    }

    /** A counter that changes whenever the expected content changes. */
    int version() {
        return version;
    }

    /** Runs an action and returns whether it completed without an I/O failure. */
    boolean ran(char action) {
        try {
            run(action);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    void run(char action) throws IOException {
        version++;
        switch (action) {
            case 'a' -> append();
            case 'f' -> flush();
            case 't' -> truncateLast();
            case 'd' -> deleteHalf();
            case 'r' -> reopen();
            case 'k' -> killAndReopen();
            default -> throw new AssertionError(action);
        }
        version++;
    }

    private void append() throws IOException {
        Batch batch = batch(log.endOffset(), random.nextInt(3));
        // Add the batch to the model first, because it may survive even if the append fails halfway.
        written.add(batch);
        Batches.append(log, batch);
    }

    /** Returns a batch from a cache, because creating a batch costs more than checking a crash state. */
    private static Batch batch(long offset, int kind) {
        long timestamp = 1_000 + 7 * offset + kind;
        return BATCHES.computeIfAbsent(
                10 * offset + kind,
                key -> kind == 1 ? Batches.abort(offset, timestamp) : Batches.batch(offset, 20 + 5 * kind, timestamp));
    }

    private void flush() throws IOException {
        log.flush();
        flushed = written.size();
    }

    /**
     * Truncates the last batch, as a follower does under a new leader. The batch may have been flushed, but was never
     * acknowledged.
     */
    private void truncateLast() throws IOException {
        if (written.isEmpty() || last().span().baseOffset() < log.startOffset()) {
            return;
        }
        flushed = Math.min(flushed, written.size() - 1);
        log.truncateTo(last().span().baseOffset());
        written.remove(written.size() - 1);
        // The truncation forced the file, so the remaining batches are durable now.
    }

    private void deleteHalf() throws IOException {
        if (flushed > 0) {
            deletedBelow =
                    Math.max(deletedBelow, written.get(flushed / 2).span().baseOffset());
            log.deleteBefore(deletedBelow);
        }
    }

    private void reopen() throws IOException {
        log.close();
        flushed = written.size();
        log = PartitionLog.open(directory, settings, disk);
        assertThat(log.recovery().tailCut()).isEmpty();
        assertThat(log.recovery().rebuiltIndexes()).isEmpty();
    }

    /** Kills the process but not the machine: written data survives, but only opening the log makes it durable. */
    private void killAndReopen() throws IOException {
        log = PartitionLog.open(directory, settings, disk);
        flushed = written.size();
        assertThat(log.recovery().tailCut()).isEmpty();
    }

    private Batch last() {
        return written.get(written.size() - 1);
    }

    /**
     * Opens the log twice on a crashed disk, checks its content against the model, and checks that it accepts appends.
     */
    void check(SimulatedDisk after, String where) throws IOException {
        byte[] found;
        long end;
        try (PartitionLog opened = PartitionLog.open(directory, settings, after)) {
            found = assertNothingLostNothingInvented(opened, where);
            end = opened.endOffset();
        }
        SimulatedDisk cutAgain = CrashStates.of(after).worst();
        try (PartitionLog again = PartitionLog.open(directory, settings, cutAgain)) {
            assertThat(PartitionLogTest.readAll(again)).as(where).isEqualTo(found);
            assertThat(again.endOffset()).as(where).isEqualTo(end);
            Batches.append(again, batch(end, 2));
            again.flush();
        }
    }

    private byte[] assertNothingLostNothingInvented(PartitionLog opened, String where) throws IOException {
        long start = opened.startOffset();
        long end = opened.endOffset();
        long mustEnd = flushed == 0 ? 0 : written.get(flushed - 1).span().nextOffset();
        assertThat(start).as("start, %s", where).isLessThanOrEqualTo(deletedBelow);
        assertThat(end).as("end, %s", where).isGreaterThanOrEqualTo(mustEnd);
        List<Batch> expected = written.stream()
                .filter(batch ->
                        batch.span().baseOffset() >= start && batch.span().nextOffset() <= end)
                .toList();
        byte[] found = PartitionLogTest.readAll(opened);
        assertThat(found).as("content, %s", where).isEqualTo(Batches.bytesOf(expected));
        assertThat(opened.abortedIn(0, end))
                .as("aborted transactions, %s", where)
                .isEqualTo(expected.stream()
                        .map(batch -> batch.span().aborted())
                        .filter(Objects::nonNull)
                        .toList());
        return found;
    }
}
