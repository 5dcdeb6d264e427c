package io.raftlog.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class EventLoopTest {
    private final EventLoop loop = new EventLoop("test", ClientClock.SYSTEM);

    @Test
    void anErrorInATaskDoesNotStopTheLoop() throws InterruptedException {
        CountDownLatch ran = new CountDownLatch(1);

        loop.execute(() -> {
            throw new NoClassDefFoundError("a codec's native library, say");
        });
        loop.execute(ran::countDown);

        assertThat(ran.await(10, TimeUnit.SECONDS)).isTrue();
        loop.stop();
    }
}
