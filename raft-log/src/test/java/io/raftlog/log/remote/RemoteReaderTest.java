package io.raftlog.log.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.log.BatchSpan;
import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.model.PartitionId;
import io.raftlog.objectstore.DirectoryStore;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemoteReaderTest {
    /** No two such batches fit into a part, so each offset is one. */
    private static final int VALUE_BYTES = 530_000;

    private static final int IN_FLIGHT_PARTS = 20;
    private static final int READ_PARTS = 5;
    private static final int FIRST_SEGMENT_END = READ_PARTS + IN_FLIGHT_PARTS;
    private static final int END = FIRST_SEGMENT_END + 1;

    @Test
    void aReplayKeepsAllDownloadsBusyAndKnowsTheNextSegmentBeforeItNeedsIt(@TempDir Path folder) throws IOException {
        var store = new ObservedStore(new DirectoryStore(folder));
        try (PartitionLog log = PartitionLog.open(folder.resolve("log"), new LogSettings(1 << 30, 512));
                var bucket = new Bucket(() -> store, new RemoteCache((4L * IN_FLIGHT_PARTS) << 20, 0, () -> 0))) {
            fill(log);
            var remote = new RemoteLog(bucket, new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0));
            RemoteSegments segments = RemoteSegments.NONE;
            for (int end : List.of(FIRST_SEGMENT_END, END)) {
                RemoteUpload upload = RemoteUpload.of(log, segments.endOffset(), end, END, 0, 0);
                remote.upload(upload);
                segments = segments.plus(upload.segment(), 0);
            }
            store.read().clear();

            for (int offset = 0; offset < READ_PARTS; ) {
                try {
                    new RemoteReader(remote, segments).find(offset, END, 1 << 20);
                    offset++;
                } catch (DownloadPendingException pending) {
                    pending.ready().join();
                }
            }

            await().untilAsserted(() -> {
                assertThat(store.read()).filteredOn(key -> key.endsWith(".log")).hasSize(FIRST_SEGMENT_END);
                assertThat(store.read())
                        .filteredOn(key -> key.endsWith(".index"))
                        .hasSize(2);
            });
        }
    }

    private static void fill(PartitionLog log) throws IOException {
        for (int offset = 0; offset < END; offset++) {
            var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 20);
            builder.tryAppend(0, null, ByteBuffer.allocate(VALUE_BYTES), List.of());
            ByteBuffer batch = builder.build(1, (short) 0, offset, false).putLong(0, offset);
            log.append(List.of(new BatchSpan(offset, offset + 1, batch.remaining(), 0, null)), List.of(batch));
        }
    }
}
