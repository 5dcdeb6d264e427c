package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.KeyedLog.Entry;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.record.CompressionCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchCursorTest {
    private final SimulatedDisk disk = new SimulatedDisk();

    @Test
    void theCrcOfAStreamedBatchCoversItsLastByte() throws IOException {
        PartitionLog log = PartitionLog.open(Path.of("/partition"), new LogSettings(8 << 20, 100), disk);
        KeyedLog.append(log, CompressionCodec.NONE, List.of(new Entry(0, "key", "x".repeat(2 << 20), 1)));
        log.flush();
        Segment segment = log.view().active();
        requireCrc(segment);

        try (DiskFile file = disk.open(segment.path())) {
            file.write(List.of(ByteBuffer.wrap(new byte[] {1})), segment.sizeBytes() - 1);
        }

        assertThatThrownBy(() -> requireCrc(segment)).hasMessageContaining("wrong CRC");
    }

    private static void requireCrc(Segment segment) throws IOException {
        BatchCursor cursor = segment.scanFrom(0, segment.sizeBytes());
        assertThat(cursor.next()).isTrue();
        cursor.requireCrc();
    }
}
