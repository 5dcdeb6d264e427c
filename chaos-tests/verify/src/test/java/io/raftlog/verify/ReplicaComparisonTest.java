package io.raftlog.verify;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.verify.ReplicaComparison.Cleanup;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaComparisonTest {
    @TempDir
    private Path folder;

    @Test
    void segmentBoundariesAreIgnored() throws IOException {
        write(1, "p", 0, "abc");
        write(1, "p", 3, "def");
        write(2, "p", 0, "abcdef");

        ReplicaComparison compared = compare();

        assertThat(compared.differences()).isEmpty();
        assertThat(compared.partitions()).isEqualTo(1);
        assertThat(compared.bytes()).isEqualTo(6);
    }

    @Test
    void oneByteThatDiffersIsFoundAndNamed() throws IOException {
        write(1, "p", 0, "abcdef");
        write(2, "p", 0, "abcxef");

        assertThat(compare().differences()).singleElement().asString().contains("nodes 1 and 2", "byte 3");
    }

    @Test
    void aReplicaThatIsShorterIsNotEqual() throws IOException {
        write(1, "p", 0, "abcdef");
        write(2, "p", 0, "abc");

        assertThat(compare().differences()).singleElement().asString().contains("6 bytes", "other 3");
    }

    /** A missing entry in the aborted transaction index would let consumers read aborted records. */
    @Test
    void anIndexOfAbortedTransactionsThatDiffersIsFound() throws IOException {
        write(1, "p", 0, "abc");
        write(2, "p", 0, "abc");
        Files.writeString(directory(1, "p").resolve("00000000000000000000.txnindex"), "x");

        assertThat(compare().differences()).singleElement().asString().contains(".txnindex", "1 bytes", "other 0");
    }

    @Test
    void indexesAndCheckpointsMayDiffer() throws IOException {
        write(1, "p", 0, "abc");
        write(2, "p", 0, "abc");
        Files.writeString(directory(1, "p").resolve("00000000000000000000.index"), "x");
        Files.writeString(directory(2, "p").resolve("checkpoint"), "y");

        assertThat(compare().differences()).isEmpty();
    }

    @Test
    void recordsThatOneReplicaHasDeletedAreNotCompared() throws IOException {
        writeRecords(1, 0, "a=1", "b=2", "c=3");
        writeRecords(2, 1, "b=2", "c=3");

        assertThat(compare(Cleanup.DELETION).differences()).isEmpty();
        assertThat(compare(Cleanup.NONE).differences()).isNotEmpty();
    }

    @Test
    void recordsThatAllReplicasRetainAreCompared() throws IOException {
        writeRecords(1, 0, "a=1", "b=2", "c=3");
        writeRecords(2, 1, "b=2", "c=4");

        assertThat(compare(Cleanup.DELETION).differences())
                .singleElement()
                .asString()
                .contains("differ at byte");
    }

    @Test
    void compactedReplicasMayDifferInReplacedValuesAndTombstones() throws IOException {
        writeRecords(1, 0, "a=1", "b=1", "b", "a=2");
        writeRecords(2, 3, "a=2");

        assertThat(compare(Cleanup.COMPACTION).differences()).isEmpty();
    }

    @Test
    void aDeletedKeyThatOneCompactedReplicaStillHasIsFound() throws IOException {
        writeRecords(1, 0, "b=1", "b", "a=2");
        writeRecords(2, 0, "b=1");
        writeRecords(2, 2, "a=2");

        assertThat(compare(Cleanup.COMPACTION).differences())
                .singleElement()
                .asString()
                .contains("key b is absent in one");
    }

    @Test
    void filesOfADeletedTopicAreIgnored() throws IOException {
        write(1, "p", 0, "abc");
        write(1, "deleted", 0, "abc");
        write(2, "deleted", 0, "x");

        assertThat(compare().differences()).isEmpty();
    }

    /** A segment with one batch for each {@code key=value}, or {@code key} for a tombstone. */
    private void writeRecords(int node, long base, String... records) throws IOException {
        var segment = new ByteArrayOutputStream();
        for (int i = 0; i < records.length; i++) {
            String[] parts = records[i].split("=");
            var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1_000);
            builder.tryAppend(0, UTF_8.encode(parts[0]), parts.length > 1 ? UTF_8.encode(parts[1]) : null, List.of());
            ByteBuffer batch =
                    builder.build(RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, RecordBatch.NO_SEQUENCE);
            Channels.newChannel(segment).write(batch.putLong(batch.position(), base + i));
        }
        Files.createDirectories(directory(node, "p"));
        Files.write(directory(node, "p").resolve("%020d.log".formatted(base)), segment.toByteArray());
    }

    private void write(int node, String partition, long base, String bytes) throws IOException {
        Files.createDirectories(directory(node, partition));
        Files.writeString(directory(node, partition).resolve("%020d.log".formatted(base)), bytes);
    }

    private Path directory(int node, String partition) {
        return folder.resolve("node-" + node).resolve("partitions").resolve(partition);
    }

    private ReplicaComparison compare() throws IOException {
        return compare(Cleanup.NONE);
    }

    private ReplicaComparison compare(Cleanup cleanup) throws IOException {
        return ReplicaComparison.of(
                Map.of(1, folder.resolve("node-1"), 2, folder.resolve("node-2")), Map.of("p", cleanup));
    }
}
