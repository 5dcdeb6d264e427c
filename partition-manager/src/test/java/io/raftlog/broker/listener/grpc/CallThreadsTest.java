package io.raftlog.broker.listener.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class CallThreadsTest {
    @Test
    void theEventLoopsOutliveTheLastCallback() {
        Queue<Runnable> queued = new ArrayDeque<>();
        var threads = new CallThreads(queued::add);
        threads.execute(() -> threads.execute(
                () -> assertThat(threads.network().isShuttingDown()).isFalse()));

        threads.release();
        queued.remove().run();
        queued.remove().run();

        assertThat(threads.network().isShuttingDown()).isTrue();
    }
}
