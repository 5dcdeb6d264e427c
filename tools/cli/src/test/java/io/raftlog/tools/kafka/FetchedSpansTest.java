package io.raftlog.tools.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.record.RecordBatch;
import io.raftlog.tools.mirror.Span;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The batches are encoded by Kafka's own classes. */
class FetchedSpansTest {
    private final ByteBuffer log = ByteBuffer.allocate(10_000);

    @Test
    void onlyCommittedRecordsAreCopied() {
        transactional(0, 1, "aborted");
        transactional(1, 2, "of another producer");
        marker(2, 1, ControlRecordType.ABORT);
        transactional(3, 1, "after the abort");
        marker(4, 1, ControlRecordType.COMMIT);
        marker(5, 2, ControlRecordType.COMMIT);
        transactional(6, 1, "aborted again");
        marker(7, 1, ControlRecordType.ABORT);

        List<Span> spans = spans(aborted(1, 6), aborted(1, 0));

        assertThat(records(spans)).as("copied records").containsExactly("1 of another producer", "3 after the abort");
        assertThat(spans).map(Span::nextOffset).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);
    }

    @ParameterizedTest
    @CsvSource({"0, none", "0, gzip", "1, none", "1, snappy", "1, lz4"})
    void theOldFormatsAreConvertedAtTheirOffsets(byte magic, String codec) {
        try (var batch = MemoryRecords.builder(
                ByteBuffer.allocate(1_000), magic, Compression.of(codec).build(), TimestampType.CREATE_TIME, 5)) {
            Stream.of(5, 6, 9).forEach(offset -> batch.appendWithOffset(offset, record("old")));
            log.put(batch.build().buffer());
        }

        assertThat(records(spans())).containsExactly("5 old", "6 old", "9 old");
    }

    @Test
    void aWrongChecksumMakesOneBatchInvalid() {
        log.put(MemoryRecords.withRecords(0, Compression.NONE, record("a"), record("b"))
                .buffer());
        log.put(log.position() - 2, (byte) '?');
        log.put(MemoryRecords.withRecords(2, Compression.NONE, record("c")).buffer());

        List<Span> spans = spans();

        assertThat(spans.get(0)).isEqualTo(new Span.Invalid(0, 2, "its checksum is wrong"));
        assertThat(records(spans)).containsExactly("2 c");
    }

    private static SimpleRecord record(String value) {
        return new SimpleRecord(1, value.getBytes(UTF_8));
    }

    private void transactional(long offset, long producerId, String value) {
        log.put(MemoryRecords.withTransactionalRecords(
                        offset, Compression.NONE, producerId, (short) 0, 0, 0, record(value))
                .buffer());
    }

    private void marker(long offset, long producerId, ControlRecordType type) {
        log.put(MemoryRecords.withEndTransactionMarker(
                        offset, 1, 0, producerId, (short) 0, new EndTransactionMarker(type, 0))
                .buffer());
    }

    private static AbortedTransaction aborted(long producerId, long firstOffset) {
        return new AbortedTransaction().setProducerId(producerId).setFirstOffset(firstOffset);
    }

    private List<Span> spans(AbortedTransaction... aborted) {
        return FetchedSpans.of(0, MemoryRecords.readableRecords(log.flip()), List.of(aborted));
    }

    /** The records of the spans that the target would accept. */
    private static List<String> records(List<Span> spans) {
        return spans.stream()
                .flatMap(span -> span.validated() instanceof Span.Records copy
                        ? StreamSupport.stream(
                                copy.batch().records(RecordBatch.MAX_BYTES).spliterator(), false)
                        : Stream.empty())
                .map(record -> record.offset() + " " + UTF_8.decode(record.value()))
                .toList();
    }
}
