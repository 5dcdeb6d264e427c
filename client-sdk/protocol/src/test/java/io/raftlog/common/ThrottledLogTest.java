package io.raftlog.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ThrottledLogTest {
    private final List<String> lines = new ArrayList<>();
    private long nowNanos;
    private final ThrottledLog log = new ThrottledLog(lines::add, () -> nowNanos);

    @Test
    void repeatsAreOneLineAndTheNextLineCountsThem() {
        for (int i = 0; i < 4; i++) {
            log.log("refused");
        }
        nowNanos += ThrottledLog.INTERVAL.toNanos();
        log.log("refused");

        assertThat(lines).containsExactly("refused", "refused (and 3 more times since the last such line)");
    }

    @Test
    void aFloodOfOneCauseIsLimitedAndHidesNoOther() {
        for (int source = 0; source < 1_000; source++) {
            log.log("user", source, () -> "unknown user");
        }
        log.log("TLS", 0, () -> "no TLS");

        assertThat(lines).hasSize(ThrottledLog.MAX_LINES_PER_CAUSE + 1).endsWith("no TLS");
    }
}
