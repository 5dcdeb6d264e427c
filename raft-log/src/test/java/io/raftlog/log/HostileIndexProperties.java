package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.hostile.Garbled;
import io.raftlog.log.Batches.Batch;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.UnaryOperator;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Tests that the log finds all its batches regardless of the content of its index files. */
class HostileIndexProperties {
    private static final Path DIRECTORY = Path.of("/partition");
    private static final LogSettings SETTINGS = new LogSettings(6_000, 150);
    private static final int TIME_ENTRY_BYTES = 12;
    private static final int OFFSET_ENTRY_BYTES = 8;
    private static final List<Batch> BATCHES = new ArrayList<>();
    private static final Map<Path, byte[]> FILES = new HashMap<>();

    static {
        SimulatedDisk disk = new SimulatedDisk();
        Random random = new Random(5);
        try (PartitionLog log = PartitionLog.open(DIRECTORY, SETTINGS, disk)) {
            for (int i = 0; i < 100; i++) {
                long[] times = new long[1 + random.nextInt(3)];
                for (int j = 0; j < times.length; j++) {
                    // Timestamps rise overall, but not always from one batch to the next.
                    times[j] = 1_000 + 20L * i + random.nextInt(100);
                }
                Batch batch = Batches.batch(log.endOffset(), 30, times);
                Batches.append(log, batch);
                BATCHES.add(batch);
            }
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        FILES.putAll(disk.files());
    }

    @Property(tries = 150)
    void everyRecordIsReadAndEveryTimeIsFound(
            @ForAll("damages") UnaryOperator<byte[]> damage, @ForAll Random random, @ForAll boolean checkpointed)
            throws IOException {
        List<Path> indexes = FILES.keySet().stream()
                .filter(file ->
                        SegmentFiles.baseOfIndex(file.getFileName().toString()).isPresent())
                .sorted()
                .toList();
        Path damaged = indexes.get(random.nextInt(indexes.size()));
        byte[] written = FILES.getOrDefault(damaged, new byte[0]);
        byte[] garbled = damage.apply(written);
        assertAllRecordsAreFound(diskWith(damaged, garbled), checkpointed);
    }

    /** Uses index entries of 0.9.0 that are all slightly wrong but still ascending, so that parsing does not reject them. */
    @Example
    void slightlyWrongIndexEntriesHideNoBatch() throws IOException {
        for (Map.Entry<Path, byte[]> file : FILES.entrySet()) {
            String name = file.getKey().toString();
            boolean times = name.endsWith(".timeindex");
            if (!times && !name.endsWith(".index")) {
                continue;
            }
            int size = times ? TIME_ENTRY_BYTES : OFFSET_ENTRY_BYTES;
            for (int entry = 0; entry + size <= file.getValue().length; entry += size) {
                for (int change : new int[] {-2, -1, 1, 40}) {
                    for (int field = times ? Integer.BYTES : 0; field < size; field += Integer.BYTES) {
                        byte[] wrong = file.getValue().clone();
                        ByteBuffer.wrap(wrong)
                                .putInt(entry + field, ByteBuffer.wrap(wrong).getInt(entry + field) + change);
                        SimulatedDisk disk = diskWith(file.getKey(), wrong);
                        disk.delete(Path.of(name.replaceFirst("\\.\\w+$", ".checksum")));
                        assertAllRecordsAreFound(disk, true);
                    }
                }
            }
        }
    }

    private static void assertAllRecordsAreFound(SimulatedDisk disk, boolean checkpointed) throws IOException {
        long end = BATCHES.get(BATCHES.size() - 1).span().nextOffset();
        try (PartitionLog log =
                PartitionLog.open(DIRECTORY, SETTINGS, disk, new CheckpointedExtent(0, checkpointed ? end : 0))) {
            for (Batch batch : BATCHES) {
                for (long offset = batch.span().baseOffset();
                        offset < batch.span().nextOffset();
                        offset++) {
                    assertThat(Batches.bytesOf(Batches.read(log, offset, end, 1)))
                            .as("offset %d", offset)
                            .isEqualTo(batch.bytes());
                }
            }
            for (long time = 990; time < 3_120; time += 31) {
                assertThat(log.offsetForTime(time, end)).as("time %d", time).isEqualTo(firstAt(time));
            }
        }
    }

    @Example
    void anIndexLongerThanItsSegmentIsNotReadIntoMemory() throws IOException {
        Path index = new SegmentFiles(DIRECTORY, 0).offsetIndex();
        SimulatedDisk disk = diskWith(index, new byte[20_000_000]);

        try (PartitionLog log = PartitionLog.open(DIRECTORY, SETTINGS, disk)) {
            Batches.readAndRepair(log);
        }
        assertThat(disk.contentOf(index)).isEqualTo(FILES.get(index));
    }

    @Example
    void readingAChecksummedFileNeedsNoMoreMemoryThanItsSize() {
        Path path = DIRECTORY.resolve("guarded");
        SimulatedDisk disk = diskWith(
                path,
                ByteBuffer.allocate(30)
                        .putInt(42)
                        .putShort((short) 1)
                        .putInt(Integer.MAX_VALUE - 100)
                        .array());

        assertThatThrownBy(() -> new ChecksummedFile(disk, path, 42, 1).read())
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining(path + " at byte 4");
    }

    private static SimulatedDisk diskWith(Path changed, byte[] bytes) {
        SimulatedDisk disk = new SimulatedDisk();
        disk.createDirectories(DIRECTORY);
        FILES.forEach(disk::place);
        disk.place(changed, bytes);
        return disk;
    }

    private static Optional<FoundOffset> firstAt(long time) {
        for (Batch batch : BATCHES) {
            for (int i = 0; i < batch.timestamps().size(); i++) {
                if (batch.timestamps().get(i) >= time) {
                    return Optional.of(new FoundOffset(
                            batch.span().baseOffset() + i, batch.timestamps().get(i)));
                }
            }
        }
        return Optional.empty();
    }

    @Provide
    Arbitrary<UnaryOperator<byte[]>> damages() {
        return Garbled.damages();
    }
}
