package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.v1.GetCompactionRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordBatches;
import io.raftlog.tier.Slow;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A compacted topic on three real nodes, whose Raft log is purged quickly. */
@Slow("writes until Raft logs are purged and files compacted, then restarts all nodes")
class CompactedTopicTest {
    private static final long PRODUCER = 5;
    private static final int KEYS = 10;
    private static final int VALUE_BYTES = 20_000;
    private static final int RECORDS = 150;

    @TempDir
    private Path folder;

    @Test
    void everyReplicaIsCompactedAndKeepsTheLatestRecordOfEachKeyAcrossARestart() throws Exception {
        Map<String, String> settings = Map.of(
                "checkpoint.interval.ms", "200",
                "compaction.check.interval.ms", "200");
        try (TestCluster nodes = new TestCluster(folder, 3).with(settings).start()) {
            PartitionId id = nodes.createPartition("balances", Map.of("cleanup.policy", "compact"));
            Map<String, Long> newest = new TreeMap<>(Map.of("first", append(nodes, id, 0, "first")));
            for (int i = 1; i < RECORDS; i++) {
                String key = "key-" + i % KEYS;
                newest.put(key, append(nodes, id, i, key));
            }

            for (int node : List.of(1, 2, 3)) {
                var response = nodes.client(node)
                        .cluster()
                        .getCompaction(GetCompactionRequest.newBuilder()
                                .setTopicId(id.getTopicId())
                                .setWithoutDelay(true)
                                .build());
                assertThat(response.hasError()).isFalse();
            }

            eventually()
                    .untilAsserted(() -> assertThat(List.of(1, 2, 3))
                            .allSatisfy(node ->
                                    assertThat(sizeOn(nodes, node, id)).isLessThan((long) RECORDS * VALUE_BYTES / 2)));
            assertThat(newestIn(nodes, id)).isEqualTo(newest);
            nodes.restartAll();
            assertThat(newestIn(nodes, id)).isEqualTo(newest);
            assertThat(append(nodes, id, RECORDS, "key-0")).isEqualTo(RECORDS);
        }
    }

    private static long sizeOn(TestCluster nodes, int node, PartitionId id) {
        return nodes.replica(node, id).map(ReplicaStatus::getSizeBytes).orElse(Long.MAX_VALUE);
    }

    /** Reads the partition from the start, and returns the latest offset of each key. */
    private static Map<String, Long> newestIn(TestCluster nodes, PartitionId id) {
        long end = nodes.endOffset(id);
        Map<String, Long> newest = new TreeMap<>();
        long next = 0;
        while (next < end) {
            long from = next;
            ByteBuffer batches = nodes.fetch(id, from).getBatches().asReadOnlyByteBuffer();
            for (RecordBatch batch : RecordBatches.in(batches)) {
                // Compaction may have merged the requested batch and earlier ones into one empty batch.
                long begins = next == from ? Math.min(batch.baseOffset(), from) : next;
                assertThat(batch.baseOffset()).as("no gap between batches").isEqualTo(begins);
                for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
                    newest.put(
                            UTF_8.decode(Objects.requireNonNull(record.key())).toString(), record.offset());
                }
                next = batch.nextOffset();
            }
        }
        return newest;
    }

    private static long append(TestCluster nodes, PartitionId id, int sequence, String key) {
        RecordBatchBuilder builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 20);
        builder.tryAppend(System.currentTimeMillis(), UTF_8.encode(key), ByteBuffer.allocate(VALUE_BYTES), List.of());
        return nodes.produce(id, builder.build(PRODUCER, (short) 0, sequence)).getBaseOffset();
    }
}
