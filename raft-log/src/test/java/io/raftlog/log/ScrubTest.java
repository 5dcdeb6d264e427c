package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.CrashStates;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ScrubTest {
    private static final LogSettings SETTINGS = new LogSettings(1_500, 300);
    private static final int LEADER_EPOCH = 7;
    private static final int TIME_ENTRY_BYTES = 12;

    private final Path directory = Path.of("/partition");
    private final SimulatedDisk disk = new SimulatedDisk();
    private long end;

    @BeforeEach
    void threeSegments() throws IOException {
        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
            Batches.appendSingly(log, 32, 50);
            end = log.endOffset();
        }
        assertThat(logFiles()).hasSize(3);
    }

    @Test
    void anUndamagedLogPasses() throws IOException {
        assertThat(scrub(bytes -> true)).isEmpty();
    }

    @Slow("scrubs once for each bit")
    @Test
    void theScrubFindsEveryFlippedBit() throws IOException {
        for (Path file : logFiles()) {
            byte[] whole = disk.contentOf(file);

            for (int at = 0; at < whole.length; at++) {

                byte[] flipped = whole.clone();
                flipped[at] ^= (byte) (1 << at % 8);
                disk.place(file, flipped);

                assertThat(scrub(bytes -> true)).as("byte %d of %s", at, file).isPresent();
            }
            disk.place(file, whole);
        }
    }

    @Test
    void theScrubStopsWhenTheThrottleReturnsFalse() throws IOException {
        Path second = logFiles().get(1);
        byte[] flipped = disk.contentOf(second);
        flipped[flipped.length - 1] ^= 1;
        disk.place(second, flipped);
        AtomicLong batches = new AtomicLong();

        assertThat(scrub(bytes -> batches.incrementAndGet() < 5)).isEmpty();

        assertThat(batches).hasValue(5);
    }

    @Test
    void theScrubFindsATimeIndexThatHadLostItsLastEntryBeforeItGotAChecksum() throws IOException {
        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
            Batches.appendSingly(log, 8, 50);
            Batches.append(log, Batches.batch(log.endOffset(), 50, 9_000));
            for (int i = 0; i < 12; i++) {
                Batches.append(log, Batches.batch(log.endOffset(), 50, 1));
            }
            end = log.endOffset();
        }
        Path index = Path.of(logFiles().get(3).toString().replace(".log", ".timeindex"));
        byte[] whole = disk.contentOf(index);
        byte[] shortened = Arrays.copyOf(whole, whole.length - TIME_ENTRY_BYTES);
        disk.place(index, shortened);
        var files = new SegmentFiles(
                directory,
                SegmentFiles.baseOfIndex(String.valueOf(index.getFileName())).orElseThrow());
        ByteBuffer offsets = ByteBuffer.wrap(disk.contentOf(files.offsetIndex()));
        IndexChecksum checksum = IndexChecksum.of(end, 0, offsets, ByteBuffer.wrap(shortened), 0);
        disk.place(files.checksum(), Batches.bytesOf(checksum.toBytes()));

        assertThat(scrub(bytes -> true)).get().asString().contains("does not match the timestamps");
    }

    @Test
    void aPowerCutDuringARollLeavesNoStaleTimeIndex() throws IOException {
        List<SimulatedDisk> states = new ArrayList<>();
        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk)) {
            log.roll();
            Batches.appendSingly(log, 4, 50);
            log.flush();
            log.saveIndexesBelow(log.endOffset());
            disk.syncDirectory(directory);
            for (long timestamp : List.of(9_000L, 1L, 1L, 1L, 1L, 1L)) {
                Batches.append(log, Batches.batch(log.endOffset(), 50, timestamp));
            }
            log.flush();
            disk.beforeEachStep(step -> states.addAll(CrashStates.of(disk).atMost(100, new Random(1))));
            log.roll();
        }

        for (SimulatedDisk state : states) {
            try (PartitionLog log = PartitionLog.open(directory, SETTINGS, state)) {
                assertThat(log.largestTimestamp()).isEqualTo(9_000);
            }
        }
    }

    /** Opening may change the files, so it gets a copy of the disk. */
    private Optional<String> scrub(IoThrottle throttle) throws IOException {
        SimulatedDisk copy = CrashStates.of(disk).worst();
        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, copy, new CheckpointedExtent(0, end))) {
            log.inspection().expectEpochs(offset -> LEADER_EPOCH);
            return Scrubs.firstProblem(log, end, throttle);
        }
    }

    private List<Path> logFiles() throws IOException {
        return disk.list(directory).stream()
                .filter(name -> name.endsWith(".log"))
                .sorted()
                .map(directory::resolve)
                .toList();
    }
}
