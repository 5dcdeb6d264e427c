package io.raftlog.raft.journal;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a journal with three logs on a simulated disk. The test runs the journal's tasks itself. */
class JournalTest {
    private static final int LOGS = 3;
    private static final int FILE_BYTES = 2_000;
    private static final Path DIRECTORY = Path.of("/journal");
    private static final Path FIRST_FILE = DIRECTORY.resolve("test.0");
    private static final ByteString SMALL = ByteString.copyFrom(new byte[100]);
    private static final ByteString LARGE = ByteString.copyFrom(new byte[Journal.MAX_DATA_BYTES + 1]);
    private static final long APPENDS_PER_WRITEBACK = ReplicaLog.WRITEBACK_BYTES / Journal.MAX_DATA_BYTES;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final ArrayDeque<Runnable> writer = new ArrayDeque<>();
    private final ArrayDeque<Runnable> forces = new ArrayDeque<>();
    private final ArrayDeque<Runnable> saves = new ArrayDeque<>();
    private final List<String> halts = new ArrayList<>();
    private final List<ReplicaLog> logs = new ArrayList<>();
    private final Journal journal = journal("test", FILE_BYTES);
    private Runnable whileHalting = () -> {};
    private Runnable whileForcingData = () -> {};
    private int dataForces;

    @BeforeEach
    void openLogs() throws IOException {
        disk.createDirectories(DIRECTORY);
        for (int id = 0; id < LOGS; id++) {
            open(id, journal);
        }
    }

    @Test
    void whatRecoveryHasReadAfterAKillSurvivesAPowerCut() throws IOException {
        disk.create(FIRST_FILE).write(List.of(SMALL.asReadOnlyByteBuffer()), 0);

        new JournalRecovery(disk, DIRECTORY).read(Map.of());
        disk.crash();

        assertThat(disk.contentOf(FIRST_FILE)).hasSize(SMALL.size());
    }

    @Test
    void waitingAppendsOfAllLogsShareOneForce() {
        var forced = new ArrayList<String>();
        disk.beforeEachStep(operation -> {
            if (operation.startsWith("force")) {
                forced.add(operation);
            }
        });
        List<CompletableFuture<Long>> appends = List.of(append(0, SMALL), append(1, SMALL), append(2, SMALL));
        assertThat(appends).noneMatch(CompletableFuture::isDone);

        run(writer);

        assertThat(appends).allSatisfy(append -> assertThat(append).isCompletedWithValue(0L));
        assertThat(forced).containsExactly("force " + FIRST_FILE);
        assertThat(dataForces).isZero();
    }

    @Test
    void twoExpiriesLeaveNoCopyOfARecordAndLoseNoEntry() throws IOException {
        // Each count leaves the files in another state: one or both in use, either of them active.
        for (int appends = 1; appends < 3 * FILE_BYTES / SMALL.size(); appends += 3) {
            for (int i = 0; i < appends; i++) {
                append(i % LOGS, SMALL);
                run(writer);
                run(saves);
            }
            assertThat(journalBytes()).isPositive();

            for (int expiry = 0; expiry < 2; expiry++) {
                journal.expire();
                run(writer);
                assertThat(recoveredEnds())
                        .isEqualTo(logs.stream().map(ReplicaLog::endIndex).toList());
                run(saves);
            }

            assertThat(journalBytes()).isZero();
            assertThat(recoveredEnds())
                    .isEqualTo(logs.stream().map(ReplicaLog::endIndex).toList());
        }
        assertThat(halts).isEmpty();
    }

    @Test
    void smallAppendsRarelyChangeTheSizeOfAFile() throws IOException {
        int log = open(0, journal("roomy", 256 * 10_000));
        var sizes = new HashSet<Integer>();

        for (int i = 0; i < 200; i++) {
            CompletableFuture<Long> append = append(log, SMALL);
            run(writer);
            assertThat(append).isCompleted();
            sizes.add(disk.contentOf(DIRECTORY.resolve("roomy.0")).length);
        }

        assertThat(sizes).hasSizeBetween(2, 4);
    }

    @Test
    void largeDataIsNotJournaledAndOnlyItsOwnLogWaitsForItsForce() {
        CompletableFuture<Long> large = append(0, LARGE);
        CompletableFuture<Long> other = append(1, SMALL);
        run(writer);
        CompletableFuture<Long> behind = append(0, SMALL);
        run(writer);

        assertThat(other).isCompleted();
        assertThat(List.of(large, behind))
                .as("appends before their data is forced")
                .noneMatch(CompletableFuture::isDone);
        run(forces);
        assertThat(behind).isCompletedWithValue(1L);
        assertThat(large).isCompletedWithValue(0L);
        assertThat(disk.contentOf(FIRST_FILE).length).isLessThan(FILE_BYTES);
    }

    @Test
    void journaledDataIsForcedInTheBackgroundAndNoAppendWaitsForThat() throws IOException {
        int log = open(0, journal("roomy", Long.MAX_VALUE));

        for (int step = 1; step <= 3; step++) {
            appendLargestJournaled(log, step * APPENDS_PER_WRITEBACK);

            assertThat(forces).as("waiting forces").hasSize(1);
            run(forces);
            assertThat(dataForces).isEqualTo(step);
        }
    }

    @Test
    void evenlyLoadedLogsForceTheirDataAtDifferentTimes() throws IOException {
        Journal roomy = journal("roomy", Long.MAX_VALUE);
        List<Integer> both = List.of(open(0, roomy), open(ReplicaLog.WRITEBACK_BYTES / 2, roomy));
        both.forEach(log -> assertThat(append(log, LARGE)).isNotDone());
        run(writer);
        run(forces);
        dataForces = 0;

        for (int half = 1; half <= 4; half++) {
            both.forEach(log -> appendLargestJournaled(log, APPENDS_PER_WRITEBACK / 2));
            run(forces);

            assertThat(dataForces).isEqualTo(half);
        }
    }

    @Test
    void aFailedForceInTheBackgroundHaltsTheNode() throws IOException {
        int log = open(0, journal("roomy", Long.MAX_VALUE));
        appendLargestJournaled(log, APPENDS_PER_WRITEBACK);
        whileForcingData = () -> {
            throw new UncheckedIOException(new IOException("the disk is gone"));
        };

        run(forces);

        assertThat(halts).containsExactly("writing the Raft log failed: the disk is gone");
        assertThat(append(log, SMALL)).isCompletedExceptionally();
    }

    @Test
    void theFilesOfAClosedLogAreNotForced() throws IOException {
        int log = open(0, journal("roomy", Long.MAX_VALUE));
        appendLargestJournaled(log, APPENDS_PER_WRITEBACK);
        logs.get(log).close();
        dataForces = 0;

        assertThat(forces).isNotEmpty();
        run(forces);

        assertThat(dataForces).isZero();
    }

    @Test
    void theFilesStaySmallHoweverMuchIsAppended() {
        for (int i = 0; i < 1_000; i++) {
            CompletableFuture<Long> append = append(i % LOGS, SMALL);
            run(writer);
            run(saves);
            assertThat(append).isCompleted();
        }

        assertThat(journalBytes()).isLessThan(2 * (FILE_BYTES + 2 * SMALL.size()));
    }

    @Test
    void whileNoFileIsReleasedAppendsContinueWithoutJournalingTheirData() {
        int appends = 200;
        for (int i = 0; i < appends; i++) {
            CompletableFuture<Long> append = append(0, SMALL);
            run(writer);
            run(forces);
            assertThat(append).isCompleted();
        }

        assertThat(journalBytes()).isLessThan(appends * SMALL.size());
    }

    @Test
    void aFailedForceHaltsTheNodeAndNoAppendSucceedsAfterIt() {
        assertThat(append(0, SMALL)).isNotDone();
        run(writer);
        disk.failNextForce();
        CompletableFuture<Long> failed = append(0, SMALL);
        run(writer);

        assertThat(halts).containsExactly("writing the Raft log failed: force of " + FIRST_FILE + " failed");
        assertThat(List.of(failed, logs.get(0).flushed(), append(1, SMALL)))
                .allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(logs.get(0).flushIndex()).isZero();
    }

    @Test
    void noAppendFailsBeforeTheNodeHasHalted() {
        assertThat(append(0, SMALL)).isNotDone();
        run(writer);
        disk.failNextForce();
        var appends = new ArrayList<>(List.of(append(0, SMALL)));
        var failedEarly = new ArrayList<CompletableFuture<Long>>();
        whileHalting = () -> {
            appends.add(append(1, SMALL));
            appends.stream().filter(CompletableFuture::isDone).forEach(failedEarly::add);
        };

        run(writer);

        assertThat(failedEarly).isEmpty();
        assertThat(appends).hasSize(2).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void noBatchIsWrittenWhileAnotherThreadHaltsTheNode() throws InterruptedException {
        CompletableFuture<Long> waiting = append(0, SMALL);
        var writing = new Thread(writer.remove());
        whileHalting = () -> {
            writing.start();
            await().until(() -> writing.getState() == Thread.State.BLOCKED || !writing.isAlive());
        };

        journal.fail(new IOException("a segment was not forced"), List.of());
        writing.join();

        assertThat(waiting).isCompletedExceptionally();
    }

    @Test
    void theFilesAreDeletedOnlyIfEveryLogWasClosed() throws IOException {
        List<CompletableFuture<Long>> appends = List.of(append(0, SMALL), append(1, SMALL));
        run(writer);
        assertThat(appends).allMatch(CompletableFuture::isDone);

        logs.get(0).close();
        journal.close();
        assertThat(disk.list(DIRECTORY)).isNotEmpty();
        logs.get(1).close();
        journal.close();

        assertThat(disk.list(DIRECTORY)).isEmpty();
        assertThat(recoveredEnds()).containsExactly(1L, 1L, 0L);
    }

    @Test
    void aDiscardedLogClosesWithoutAWrite() throws IOException {
        assertThat(append(0, SMALL)).isNotDone();
        run(writer);
        disk.crashAfter(0);

        logs.get(0).discard();
        logs.get(0).close();

        assertThat(dataForces).isZero();
    }

    @Test
    void aDamagedByteCostsAtMostOneLogItsLaterEntries() throws IOException {
        for (int i = 0; i < 3 * LOGS; i++) {
            assertThat(append(i % LOGS, SMALL)).isNotDone();
        }
        run(writer);
        byte[] intact = disk.contentOf(FIRST_FILE);
        int harmless = 0;

        for (int at = 0; at < intact.length; at++) {
            byte[] damaged = intact.clone();
            damaged[at] ^= (byte) (1 << at % Byte.SIZE);
            disk.place(FIRST_FILE, damaged);
            List<Long> shortened =
                    recoveredEnds().stream().filter(end -> end != 3).toList();

            assertThat(shortened).as("logs after damage at byte %d", at).hasSizeLessThanOrEqualTo(1);
            harmless += shortened.isEmpty() ? 1 : 0;
        }

        assertThat(harmless).as("bytes of entry data").isEqualTo(3 * LOGS * SMALL.size());
    }

    /** The search for the next record passes over the data of a damaged one, or of a log that was deleted. */
    @Test
    void aRecordInAClientsDataHidesNoOtherRecord() throws IOException {
        ByteBuffer forged = JournalRecordHeader.encode(99, 1, new byte[0], ByteString.copyFrom(new byte[1_000]))
                .get(0);
        assertThat(append(0, ByteString.copyFrom(forged))).isNotDone();
        assertThat(append(1, SMALL)).isNotDone();
        run(writer);
        byte[] bytes = disk.contentOf(FIRST_FILE);
        bytes[0] ^= 1;
        disk.place(FIRST_FILE, bytes);

        assertThat(recoveredEnds()).containsExactly(0L, 1L, 0L);
    }

    @Test
    void appendsThatASeedOvertookAreNotReplayed() throws IOException {
        CompletableFuture<Long> overtaken = append(0, SMALL);
        logs.get(0).restartAfter(41);
        CompletableFuture<Long> next = append(0, SMALL);
        run(writer);
        disk.crash();

        assertThat(overtaken).isCompleted();
        assertThat(next).isCompletedWithValue(42L);
        assertThat(logs.get(0).flushIndex()).isEqualTo(42);
        assertThat(recoveredEnds()).containsExactly(43L, 0L, 0L);
    }

    private Journal journal(String name, long fileBytes) {
        var threads = new Journal.Threads(writer::add, forces::add, saves::add);
        return new Journal(disk, DIRECTORY.resolve(name), fileBytes, threads, this::halt);
    }

    /** Opens an empty log, and returns its position in {@link #logs}. */
    private int open(long id, Journal shared) throws IOException {
        Path directory = directoryOf(logs.size());
        disk.createDirectories(directory);
        new SavedLog(id, 0, 0, List.of(), Optional.empty()).write(disk, directory);
        logs.add(ReplicaLog.open(disk, directory, shared, new EntryData() {
            @Override
            public void writeData(long index) {}

            @Override
            public void forceData() {
                whileForcingData.run();
                dataForces++;
            }
        }));
        return logs.size() - 1;
    }

    /** Each append must complete with the writer alone. */
    private void appendLargestJournaled(int log, long count) {
        for (long i = 0; i < count; i++) {
            CompletableFuture<Long> append = append(log, LARGE.substring(1));
            run(writer);
            assertThat(append).isCompleted();
        }
    }

    private void halt(String reason, Throwable cause) {
        halts.add(reason + ": " + cause.getMessage());
        whileHalting.run();
    }

    private CompletableFuture<Long> append(int id, ByteString data) {
        ReplicaLog log = logs.get(id);
        return log.append(
                LogEntryProto.newBuilder().setTerm(1).setIndex(log.endIndex()).build(), data);
    }

    private List<Long> recoveredEnds() throws IOException {
        var saved = new ArrayList<SavedLog>();
        var sequences = new HashMap<Long, Long>();
        for (int id = 0; id < LOGS; id++) {
            saved.add(SavedLog.read(disk, directoryOf(id)).orElseThrow());
            sequences.put((long) id, saved.get(id).sequence());
        }
        var recovery = new JournalRecovery(disk, DIRECTORY);
        recovery.read(sequences);
        var ends = new ArrayList<Long>();
        for (SavedLog log : saved) {
            ends.add(recovery.recover(log, () -> DIRECTORY, -1, -1).log().endIndex());
        }
        return ends;
    }

    private int journalBytes() {
        return disk.files().entrySet().stream()
                .filter(file -> file.getKey().startsWith(DIRECTORY))
                .mapToInt(file -> file.getValue().length)
                .sum();
    }

    private static Path directoryOf(int id) {
        return Path.of("/log-" + id);
    }

    private static void run(ArrayDeque<Runnable> tasks) {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }
}
