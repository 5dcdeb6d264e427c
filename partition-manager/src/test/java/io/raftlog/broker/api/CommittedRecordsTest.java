package io.raftlog.broker.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.AbortedTransaction;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class CommittedRecordsTest {
    private static final long ABORTED = 7;
    private static final long COMMITTED = 8;

    @Test
    void markersAndAbortedRecordsAreReplacedByEmptyBatches() {
        ByteBuffer log = joined(
                transactional(0, ABORTED, "a"),
                transactional(1, COMMITTED, "b"),
                marker(2, ABORTED, false, 0),
                transactional(3, ABORTED, "c"),
                marker(4, COMMITTED, true, 1),
                marker(5, ABORTED, true, 3));

        ByteBuffer seen = CommittedRecords.of(log, List.of(new AbortedTransaction(ABORTED, 0, 2, 1)));

        List<String> values = new ArrayList<>();
        long next = 0;
        for (RecordBatch batch : RecordBatches.in(seen)) {
            assertThat(batch.baseOffset()).as("no offset is missing").isEqualTo(next);
            assertThat(batch.crcMatches()).isTrue();
            next = batch.nextOffset();
            for (Record record : batch.records(1 << 10)) {
                values.add(record.offset() + "=" + UTF_8.decode(record.value()));
            }
        }
        assertThat(next).isEqualTo(6);
        assertThat(values).containsExactly("1=b", "3=c");
    }

    @Test
    void withoutTransactionsNothingIsCopied() {
        ByteBuffer log = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord("a".getBytes(UTF_8)))
                .buffer();

        assertThat(CommittedRecords.of(log, List.of())).isSameAs(log);
    }

    private static ByteBuffer transactional(long offset, long producerId, String value) {
        return MemoryRecords.withTransactionalRecords(
                        offset, Compression.NONE, producerId, (short) 0, 0, 1, new SimpleRecord(value.getBytes(UTF_8)))
                .buffer();
    }

    private static ByteBuffer marker(long offset, long producerId, boolean committed, long first) {
        ByteBuffer bytes = new TransactionMarker(committed, first, offset + 1).toBatch(producerId, (short) 0, 1);
        return bytes.put(0, RecordBatch.of(bytes).stampedPrefix(offset, 1), 0, RecordBatch.PREFIX_BYTES);
    }

    private static ByteBuffer joined(ByteBuffer... batches) {
        ByteBuffer all = ByteBuffer.allocate(1 << 12);
        for (ByteBuffer batch : batches) {
            all.put(batch.duplicate());
        }
        return all.flip();
    }
}
