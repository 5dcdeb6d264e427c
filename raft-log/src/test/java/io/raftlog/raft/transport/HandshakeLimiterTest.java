package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class HandshakeLimiterTest {
    private final AtomicLong nanos = new AtomicLong();
    private final HandshakeLimiter limiter = new HandshakeLimiter(nanos::get);

    @Test
    void aFloodFromManyAddressesGetsTwentyHandshakesASecondAndDelaysNoNode() throws UnknownHostException {
        InetAddress node = address(0);
        limiter.exempt(node);

        int begun = 0;
        for (int millis = 0; millis < 1_000; millis++) {
            begun += limiter.tryBegin(address(1 + millis)) ? 1 : 0;
            assertThat(limiter.tryBegin(node)).isTrue();
            nanos.addAndGet(Duration.ofMillis(1).toNanos());
        }

        assertThat(begun).isEqualTo(20);
    }

    @Test
    void oneStrangerLeavesTurnsForANodeThatJoins() throws UnknownHostException {
        assertThat(limiter.tryBegin(address(1))).isTrue();
        nanos.addAndGet(HandshakeLimiter.INTERVAL.toNanos());

        assertThat(limiter.tryBegin(address(1))).isFalse();
        assertThat(limiter.tryBegin(address(2))).isTrue();
    }

    private static InetAddress address(int number) throws UnknownHostException {
        return InetAddress.getByAddress(new byte[] {10, 0, (byte) (number >> 8), (byte) number});
    }
}
