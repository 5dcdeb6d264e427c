package io.raftlog.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.ShortRange;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.junit.jupiter.api.Test;

class TransactionMarkerTest {
    @Property(tries = 200)
    void kafkaReadsAMarkerAndWeReadWhereTheTransactionBegan(
            @ForAll boolean committed,
            @ForAll @LongRange(min = 0) long first,
            @ForAll @LongRange(min = 0) long stable,
            @ForAll @LongRange(min = 0) long producerId,
            @ForAll @ShortRange(min = 0) short epoch) {
        TransactionMarker marker = new TransactionMarker(committed, first, stable);
        ByteBuffer bytes = marker.toBatch(producerId, epoch, 1_700_000_000_000L);

        MutableRecordBatch kafka = MemoryRecords.readableRecords(bytes.duplicate())
                .batches()
                .iterator()
                .next();
        kafka.ensureValid();
        assertThat(kafka.isControlBatch()).isTrue();
        assertThat(kafka.isTransactional()).isTrue();
        assertThat(kafka.producerId()).isEqualTo(producerId);
        assertThat(kafka.producerEpoch()).isEqualTo(epoch);
        assertThat(kafka.baseSequence()).isEqualTo(-1);
        assertThat(kafka.maxTimestamp()).isEqualTo(1_700_000_000_000L);
        EndTransactionMarker read =
                EndTransactionMarker.deserialize(kafka.iterator().next());
        assertThat(read.controlType()).isEqualTo(committed ? ControlRecordType.COMMIT : ControlRecordType.ABORT);

        assertThat(TransactionMarker.in(RecordBatch.of(bytes))).contains(marker);
    }

    @Test
    void aControlBatchWithoutTheRaftlogHeaderIsCorrupt() {
        ByteBuffer foreign = MemoryRecords.withEndTransactionMarker(
                        7, (short) 0, new EndTransactionMarker(ControlRecordType.ABORT, 0))
                .buffer();

        assertThatThrownBy(() -> TransactionMarker.in(RecordBatch.of(foreign)))
                .isInstanceOf(CorruptBatchException.class)
                .hasMessageContaining("is not a transaction marker");
    }
}
