package io.raftlog.broker.listener.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.eventloop.EventLoops;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class CallThreadsTest {
    @Test
    void theEventLoopsOutliveTheLastCallback() {
        Queue<Runnable> queued = new ArrayDeque<>();
        var loops = new EventLoops(1);
        var threads = new CallThreads(loops, queued::add);
        loops.release();
        threads.execute(() ->
                threads.execute(() -> assertThat(loops.data().isShuttingDown()).isFalse()));

        threads.release();
        queued.remove().run();
        queued.remove().run();

        assertThat(loops.data().isShuttingDown()).isTrue();
    }
}
