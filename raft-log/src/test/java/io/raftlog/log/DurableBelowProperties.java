package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Range;
import io.raftlog.log.Batches.Batch;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.CrashStates;
import io.raftlog.log.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.lifecycle.BeforeTry;

/** Opens a log with a checkpoint that gives the offset below which the log is durable. */
class DurableBelowProperties {
    private static final Path DIRECTORY = Path.of("/partition");
    private static final LogSettings SETTINGS = new LogSettings(20_000, 300);

    private SimulatedDisk disk = new SimulatedDisk();
    private List<Batch> batches = new ArrayList<>();

    @BeforeTry
    void onAnEmptyDisk() {
        disk = new SimulatedDisk();
        batches = new ArrayList<>();
    }

    @Property(tries = 200)
    void theLogIsTheSameAsAfterAFullScan(
            @ForAll long seed,
            @ForAll @IntRange(min = 1, max = 60) int durable,
            @ForAll @IntRange(max = 20) int after,
            @ForAll boolean indexesSaved)
            throws IOException {
        Random random = new Random(seed);
        PartitionLog log = PartitionLog.open(DIRECTORY, SETTINGS, disk);
        append(log, durable, random);
        log.flush();
        long durableBelow = log.endOffset();
        append(log, after, random);
        if (indexesSaved) {
            log.saveIndexesBelow(durableBelow);
            disk.syncDirectory(DIRECTORY);
        }
        disk.crash(random);

        PartitionLog opened = PartitionLog.open(DIRECTORY, SETTINGS, disk, new CheckpointedExtent(0, durableBelow));
        PartitionLog read = PartitionLog.open(DIRECTORY, SETTINGS, disk);

        assertThat(opened.endOffset()).isEqualTo(read.endOffset()).isGreaterThanOrEqualTo(durableBelow);
        assertThat(opened.sizeBytes()).isEqualTo(read.sizeBytes());
        assertThat(PartitionLogTest.readAll(opened)).isEqualTo(PartitionLogTest.readAll(read));
        for (Batch batch : batches) {
            long time = batch.timestamps().get(0);
            assertThat(opened.offsetForTime(time, opened.endOffset()))
                    .isEqualTo(read.offsetForTime(time, read.endOffset()));
        }
        append(opened, 10, random);
        for (Batch batch : batches.subList(batches.size() - 10, batches.size())) {
            assertThat(Batches.bytesOf(opened.readExactly(
                            batch.span().baseOffset(), batch.span().sizeBytes())))
                    .isEqualTo(batch.bytes());
        }
    }

    private void append(PartitionLog log, int count, Random random) throws IOException {
        batches.removeIf(batch -> batch.span().nextOffset() > log.endOffset());
        for (int i = 0; i < count; i++) {
            long[] times = random.longs(1 + random.nextInt(3), 1, 1_000).toArray();
            Batch batch = Batches.batch(log.endOffset(), random.nextInt(300), times);
            Batches.append(log, batch);
            batches.add(batch);
        }
    }

    @Example
    void durableBatchesAreNotReadAgain() throws IOException {

        PartitionLog log = PartitionLog.open(DIRECTORY, new LogSettings(1 << 20, 4096), disk);
        Batches.appendSingly(log, 500, 1_000);
        log.flush();
        log.saveIndexesBelow(log.endOffset());
        disk.syncDirectory(DIRECTORY);
        long before = disk.bytesRead();

        PartitionLog.open(DIRECTORY, new LogSettings(1 << 20, 4096), disk, new CheckpointedExtent(0, log.endOffset()));

        assertThat(log.sizeBytes()).isGreaterThan(500_000);
        assertThat(disk.bytesRead() - before).isLessThan(20_000);
    }

    @Example
    void aLogThatEndsBeforeItsCheckpointKeepsItsOffsetsAndItsBytes() throws IOException {
        PartitionLog log = PartitionLog.open(DIRECTORY, SETTINGS, disk);
        Batches.appendSingly(log, 10, 100);
        log.close();
        Path file = DIRECTORY.resolve("00000000000000000000.log");
        byte[] whole = disk.contentOf(file);

        for (int length = 0; length < whole.length; length++) {
            SimulatedDisk copy = CrashStates.of(disk).worst();
            copy.place(file, Arrays.copyOf(whole, length));
            try (PartitionLog opened = PartitionLog.open(DIRECTORY, SETTINGS, copy, new CheckpointedExtent(0, 10))) {
                assertThat(opened.endOffset()).as("the end offset").isEqualTo(10);
                assertThat(opened.inspection().damagedOffsets().asRanges())
                        .containsExactly(Range.closedOpen((long) length / (whole.length / 10), 10L));
            }
            assertThat(copy.contentOf(file)).hasSize(length);
        }
        disk.delete(file);
        assertThatThrownBy(() -> PartitionLog.open(DIRECTORY, SETTINGS, disk, new CheckpointedExtent(0, 10)))
                .isInstanceOf(CorruptLogException.class);
    }

    @Example
    void damageAfterTheDurableEndIsATornTail() throws IOException {
        PartitionLog log = PartitionLog.open(DIRECTORY, SETTINGS, disk);
        Batches.appendSingly(log, 10, 100);
        log.flush();
        log.saveIndexesBelow(7);
        Path file = DIRECTORY.resolve("00000000000000000000.log");
        byte[] bytes = disk.contentOf(file);
        bytes[bytes.length * 3 / 4] ^= 1;
        disk.place(file, bytes);

        PartitionLog opened = PartitionLog.open(DIRECTORY, SETTINGS, disk, new CheckpointedExtent(0, 7));

        assertThat(opened.endOffset()).isEqualTo(7);
        assertThat(opened.recovery().tailCut()).isPresent();
    }
}
