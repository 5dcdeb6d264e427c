package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.CrashStates;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.log.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PinnedLogTest {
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
    void anUndamagedLogPasses() {
        assertThatCode(() -> verify(bytes -> true)).doesNotThrowAnyException();
    }

    @Test
    void verifyFindsEveryFlippedBit() throws IOException {
        for (Path file : logFiles()) {
            byte[] whole = disk.contentOf(file);

            for (int at = 0; at < whole.length; at++) {

                byte[] flipped = whole.clone();
                flipped[at] ^= (byte) (1 << at % 8);
                disk.place(file, flipped);

                assertThat(catchThrowable(() -> verify(bytes -> true)))
                        .as("byte %d of %s", at, file)
                        .isInstanceOf(CorruptLogException.class);
            }
            disk.place(file, whole);
        }
    }

    @Test
    void verifyStopsWhenTheThrottleReturnsFalse() throws IOException {
        List<Path> files = logFiles();
        Path last = files.get(files.size() - 1);
        byte[] flipped = disk.contentOf(last);
        flipped[flipped.length - 1] ^= 1;
        disk.place(last, flipped);
        AtomicLong batches = new AtomicLong();

        assertThatCode(() -> verify(bytes -> batches.incrementAndGet() < 5)).doesNotThrowAnyException();

        assertThat(batches).hasValue(5);
    }

    @Test
    void verifyFindsATimeIndexThatHadLostItsLastEntryBeforeItGotAChecksum() throws IOException {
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

        assertThatThrownBy(() -> verify(bytes -> true)).hasMessageContaining("does not match the timestamps");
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

    private void verify(IoThrottle throttle) throws IOException {
        try (PartitionLog log = PartitionLog.open(directory, SETTINGS, disk, new CheckpointedExtent(0, end));
                PinnedLog pinned = log.pin(end)) {
            pinned.verify(offset -> LEADER_EPOCH, throttle);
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
