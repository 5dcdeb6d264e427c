package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.protocol.ErrorCode;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProducerSequenceTest {
    private static final int LAST = Integer.MAX_VALUE;

    private final PartitionState state = new PartitionState();

    @Test
    void sequencesWrapToZero() {
        append(batch(0, LAST));
        append(batch(LAST, 1));

        assertThat(state.decide(batch(0, 10))).isEqualTo(Admission.ACCEPTED);
    }

    @Test
    void sequencesContinueAfterABatchThatSpansTheWrap() {
        append(batch(0, LAST - 3));
        append(batch(LAST - 3, 10));

        assertThat(state.decide(batch(6, 1))).isEqualTo(Admission.ACCEPTED);
        assertThat(state.decide(batch(LAST - 3, 10))).isEqualTo(new Admission.Duplicate(LAST - 3L));
    }

    @Test
    void aBatchThatOverlapsAnAppendedOneIsNotADuplicate() {
        append(batch(0, 3));

        assertThat(state.decide(batch(1, 3)))
                .isInstanceOfSatisfying(
                        Admission.Refused.class,
                        refused -> assertThat(refused.refusal().code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE));
    }

    private static BatchMeta batch(int baseSequence, int count) {
        return new BatchMeta(100, count, 7, 0, 1, (short) 0, baseSequence);
    }

    private void append(BatchMeta batch) {
        state.evolve(new AppendBatches(1, state.nextOffset(), List.of(batch)));
    }
}
