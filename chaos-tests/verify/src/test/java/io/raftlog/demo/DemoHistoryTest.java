package io.raftlog.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.history.Read;
import io.raftlog.history.Value;
import io.raftlog.tools.admin.report.DemoVerdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Checks that the demo detects each kind of error that it reports: lost, duplicated, reordered and altered records. */
class DemoHistoryTest {
    private static final Value DAMAGED = Value.UNREADABLE;

    @Test
    void everythingOnceAndInOrderPasses() {
        DemoVerdict verdict = verdict(Value.of(0), Value.of(1), Value.of(2), Value.of(3));

        assertThat(verdict).isEqualTo(new DemoVerdict(true, 0, 0, 0, 0, List.of()));
    }

    @Test
    void aMissingRecordIsLost() {
        DemoVerdict verdict = verdict(Value.of(0), Value.of(1), Value.of(2));

        assertThat(verdict.lost()).isEqualTo(1);
        assertThat(verdict.passed()).isFalse();
        assertThat(verdict.examples()).isNotEmpty();
    }

    @Test
    void aRecordReadTwiceIsDuplicated() {
        DemoVerdict verdict = verdict(Value.of(0), Value.of(1), Value.of(2), Value.of(3), Value.of(1));

        assertThat(verdict.duplicated()).isEqualTo(1);
        assertThat(verdict.lost()).isZero();
        assertThat(verdict.passed()).isFalse();
    }

    @Test
    void aRecordAfterLaterOnesIsOutOfOrder() {
        DemoVerdict verdict = verdict(Value.of(0), Value.of(2), Value.of(1), Value.of(3));

        assertThat(verdict.outOfOrder()).isEqualTo(1);
        assertThat(verdict.lost()).isZero();
        assertThat(verdict.passed()).isFalse();
    }

    @Test
    void aRecordWithOtherBytesIsAltered() {
        DemoVerdict verdict = verdict(Value.of(0), Value.of(1), Value.of(2), DAMAGED);

        assertThat(verdict.altered()).isEqualTo(1);
        assertThat(verdict.passed()).isFalse();
    }

    @Test
    void aReadDuringTheWritingMustHaveOnlyWhatWasAcknowledgedBeforeIt() {
        DemoHistory history = new DemoHistory("t", 1);
        history.sending(record(0));
        history.sent(record(0), 0);
        history.sending(record(1));
        history.reading();
        history.sent(record(1), 1);
        history.sending(record(2));
        history.read(Map.of("t/0", List.of(new Read(0, Value.of(0)))));

        assertThat(history.verdict().passed()).isTrue();

        history.reading();
        history.read(Map.of("t/0", List.of(new Read(0, Value.of(0)))));

        assertThat(history.verdict().lost()).isEqualTo(1);
    }

    @Test
    void aHeaderIdentifiesARecordOnlyIfItsChecksumMatches() {
        byte[] header = DemoHistory.header(record(7)).value();

        assertThat(DemoHistory.idOf(header, bytes("key"), bytes("value 7"))).isEqualTo(Value.of(7));
        assertThat(DemoHistory.idOf(header, bytes("key"), bytes("value 8"))).isEqualTo(DAMAGED);
        assertThat(DemoHistory.idOf(header, bytes("yek"), bytes("value 7"))).isEqualTo(DAMAGED);
        assertThat(DemoHistory.idOf(null, bytes("key"), bytes("value 7"))).isEqualTo(DAMAGED);
    }

    /** The verdict when four records are acknowledged in order, and these values are read from offset 0. */
    private static DemoVerdict verdict(Value... read) {
        DemoHistory history = new DemoHistory("t", 1);
        for (int id = 0; id < 4; id++) {
            history.sending(record(id));
        }
        List<Read> reads = new ArrayList<>();
        for (Value value : read) {
            reads.add(new Read(reads.size(), value));
        }
        for (int id = 0; id < 4; id++) {
            Value sent = Value.of(id);
            long offset = reads.stream()
                    .filter(found -> found.value().equals(sent))
                    .mapToLong(Read::offset)
                    .findFirst()
                    .orElse(id);
            history.sent(record(id), offset);
        }
        history.reading();
        history.read(Map.of("t/0", reads));
        return history.verdict();
    }

    private static DemoRecord record(long id) {
        return new DemoRecord(id, bytes("key"), bytes("value " + id));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
