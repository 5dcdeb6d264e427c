package io.raftlog.client.fake;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Waits for conditions. Polls often, so that tests are fast, and has a long timeout, so that a loaded machine does not
 * fail them.
 */
public final class Conditions {
    public static final Duration TIMEOUT = Duration.ofSeconds(40);

    private Conditions() {}

    public static ConditionFactory await() {
        return Awaitility.await()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(3))
                .atMost(TIMEOUT);
    }
}
