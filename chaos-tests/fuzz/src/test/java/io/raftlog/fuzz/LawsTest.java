package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Checks that the fuzzer's {@code Laws} detect each kind of violation, also on other threads. Otherwise a search
 * without findings would prove nothing.
 */
class LawsTest {
    private static final Logger LOG = (Logger) LoggerFactory.getLogger(LawsTest.class);

    private final Laws laws = new Laws();

    @AfterEach
    void close() {
        laws.close();
    }

    @Test
    void allocationCountsEvenIfItsThreadHasEnded() {
        assumeTrue(Laws.countsEndedThreads());

        assertFinding("allocated", () -> {
            for (int mib = 0; mib < 130; mib++) {
                LOG.trace("{}", ByteBuffer.allocate(1 << 20));
            }
        });
    }

    @Test
    void aHaltIsAFinding() {
        assertFinding("halted", () -> laws.halt("a reason", new IOException()));
    }

    @Test
    void anUncaughtExceptionIsAFinding() {
        assertFinding("uncaught", () -> {
            throw new UnsupportedOperationException();
        });
    }

    @Test
    void aBrokenInvariantIsAFindingEvenInAWarning() {
        assertFinding("logged", () -> LOG.warn("retrying", new NullPointerException()));
    }

    /** Kafka's protocol lets a client change the levels of loggers. */
    @Test
    void anErrorIsAFindingEvenIfAnEarlierInputHasDisabledItsLogger() {
        LOG.setLevel(Level.OFF);
        laws.checkRecovery(input -> {});

        assertFinding("logged", () -> LOG.error("a failure"));
    }

    private void assertFinding(String message, Runnable work) {
        FuzzTarget target = input -> {
            var thread = new Thread(work);
            thread.start();
            thread.join();
        };
        assertThatThrownBy(() -> laws.check(target, new byte[0])).hasMessageContaining(message);
    }
}
