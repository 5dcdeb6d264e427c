package io.raftlog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.raftlog.client.internal.consumer.FetchEvent;
import io.raftlog.client.internal.consumer.PartitionReader;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PartitionReaderTest {
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);

    /** A seek empties the fetcher's buffer, so earlier bytes would be subtracted from it twice. */
    @Test
    void bytesThatAFailedReadHasFinishedAreNotReportedAfterASeek() {
        var reported = new ArrayList<Long>();
        var reader = new PartitionReader(PARTITION, reported::add);
        reader.seek(0, 1);
        reader.accept(new FetchEvent.Batches(PARTITION, 1, List.of(batch(0), batch(1)), 6));
        assertThatIllegalStateException()
                .isThrownBy(() -> reader.read(10, (record, epoch) -> {
                    if (record.offset() == 1) {
                        throw new IllegalStateException("the sink failed");
                    }
                }));

        reader.seek(5, 2);
        reader.accept(new FetchEvent.Batches(PARTITION, 2, List.of(batch(5)), 6));
        reader.read(10, (record, epoch) -> {});

        assertThat(reported).containsExactly((long) batch(5).sizeInBytes());
    }

    private static RecordBatch batch(long offset) {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 200);
        builder.tryAppend(0, null, ByteBuffer.allocate(10), List.of());
        return RecordBatch.of(builder.build(-1, (short) -1, -1).putLong(0, offset));
    }
}
