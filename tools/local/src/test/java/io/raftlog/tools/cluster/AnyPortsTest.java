package io.raftlog.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.protocol.ErrorCode;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class AnyPortsTest {
    @Test
    void otherFailuresAreNotRetried() {
        var attempts = new AtomicInteger();

        assertThatThrownBy(() -> AnyPorts.start(firstPort -> {
                    attempts.incrementAndGet();
                    throw new LocalClusterException(ErrorCode.TIMED_OUT, "node 1 was not ready");
                }))
                .hasMessage("node 1 was not ready");

        assertThat(attempts).hasValue(1);
    }

    @Test
    void aPortConflictIsTriedThreeTimes() {
        var attempts = new AtomicInteger();

        assertThatThrownBy(() -> AnyPorts.start(firstPort -> {
                    attempts.incrementAndGet();
                    throw new LocalClusterException(
                            ErrorCode.NOT_READY, "node 1 ended", "RL-4004 cannot listen on " + firstPort);
                }))
                .hasMessage("node 1 ended");

        assertThat(attempts).hasValue(3);
    }
}
