package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.KeyedLog.Entry;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.record.CompressionCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.Assume;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/** Joins the logs of two replicas that have rolled and compacted their segments independently. */
class LogSpliceProperties {
    private static final Path HEAD = Path.of("/head");
    private static final Path TAIL = Path.of("/tail");
    private static final LogSettings SETTINGS = new LogSettings(600, 100);
    private static final long DELETE_RETENTION_MS = 25;

    @Property(tries = 200, shrinking = ShrinkingMode.OFF)
    void theJoinedLogHasTheNewestValueOfEachKeyDespiteCrashes(@ForAll long seed) throws IOException {
        var random = new Random(seed);
        var disk = new SimulatedDisk();
        List<Entry> written = new ArrayList<>();
        List<Long> boundaries = new ArrayList<>();
        try (var source = PartitionLog.open(Path.of("/source"), SETTINGS, new SimulatedDisk());
                var head = PartitionLog.open(HEAD, SETTINGS, disk)) {
            int shared = 10 + random.nextInt(31);
            for (int nowMs = 0; nowMs < 40; nowMs++) {
                List<Entry> batch = Stream.generate(() -> new Entry(
                                0, "k" + random.nextInt(25), random.nextInt(3) == 0 ? null : "v" + written.size(), 1))
                        .limit(1 + random.nextInt(2))
                        .toList();
                written.addAll(KeyedLog.append(source, CompressionCodec.NONE, batch));
                maintain(source, random, nowMs);
                if (nowMs < shared) {
                    KeyedLog.append(head, CompressionCodec.NONE, batch);
                    boundaries.add(head.endOffset());
                    maintain(head, random, nowMs);
                }
            }
            long offset = boundaries.get(random.nextInt(boundaries.size()));
            Assume.that(offset >= RemovedTombstones.endOffset(source));
            copyTail(source, offset, disk);
        }

        disk.crashAfter(random.nextInt(40));
        try {
            LogSplice.join(disk, HEAD, TAIL);
        } catch (SimulatedDisk.CrashedException e) {
            disk.crashOrKill(random);
            LogSplice.join(disk, HEAD, TAIL);
        }
        disk.crash();

        try (var joined = PartitionLog.open(TAIL, SETTINGS, disk)) {
            assertThat(joined.startOffset()).isZero();
            assertThat(joined.endOffset()).isEqualTo(written.size());
            assertThat(KeyedLog.entries(joined)).isSubsetOf(written);
            assertThat(KeyedLog.stateAfter(KeyedLog.entries(joined))).isEqualTo(KeyedLog.stateAfter(written));
        }
    }

    private static void maintain(PartitionLog log, Random random, long nowMs) throws IOException {
        if (random.nextInt(5) == 0) {
            log.roll();
            new LogCleaner(4_096, bytes -> true).clean(log, log.endOffset(), DELETE_RETENTION_MS, nowMs);
        }
    }

    private static void copyTail(PartitionLog source, long offset, SimulatedDisk disk) throws IOException {
        disk.createDirectories(TAIL);
        try (PinnedLog tail = source.pin(source.endOffset()).tailFrom(offset).orElseThrow()) {
            for (int i = 0; i < tail.parts().size(); i++) {
                byte[] bytes = new byte[tail.parts().get(i).sizeBytes()];
                tail.read(i, ByteBuffer.wrap(bytes), 0);
                disk.place(TAIL.resolve(tail.parts().get(i).name()), bytes);
            }
        }
        LogSplice.markTail(disk, TAIL, offset);
    }
}
