package io.raftlog.client.fake;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Awaitility settings for tests. The short poll interval keeps tests fast, and the long timeout tolerates a loaded
 * machine.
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
