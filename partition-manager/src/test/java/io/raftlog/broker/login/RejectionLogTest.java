package io.raftlog.broker.login;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RejectionLogTest {
    private final List<String> lines = new ArrayList<>();
    private long nowNanos;
    private final RejectionLog log = new RejectionLog(lines::add, () -> nowNanos);

    @Test
    void repeatsAreOneLineAndTheNextLineCountsThem() {
        for (int i = 0; i < 4; i++) {
            report("shop", Rejection.WRONG_PASSWORD, "");
        }
        nowNanos += RejectionLog.INTERVAL.toNanos();
        report("shop", Rejection.WRONG_PASSWORD, "");

        assertThat(lines).hasSize(2).allMatch(line -> line.contains("as user \"shop\": wrong password"));
        assertThat(lines.get(1)).contains("3 more times");
    }

    @Test
    void aFloodOfOneCauseIsLimitedAndHidesNoOther() {
        for (int i = 0; i < 1_000; i++) {
            report("user-" + i, Rejection.UNKNOWN_USER, "");
        }
        report("", Rejection.NO_TLS, "");

        assertThat(lines)
                .hasSize(RejectionLog.MAX_LINES_PER_CAUSE + 1)
                .last()
                .asString()
                .contains("speaks no TLS");
    }

    @Test
    void aClientCannotForgeALine() {
        report("a\nb", Rejection.MALFORMED, "c\r\nd");

        assertThat(lines).singleElement().asString().doesNotContain("\n", "\r");
    }

    private void report(String user, Rejection rejection, String detail) {
        log.report(InetAddress.getLoopbackAddress(), "default", user, rejection, detail);
    }
}
