package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ResumeQueueTest {
    private final EventLoopGroup network = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final EventLoop loop = network.next();
    private final ResumeQueue resumeQueue = new ResumeQueue();

    @AfterEach
    void stop() {
        network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @Test
    void otherWorkRunsBetweenTwoTurnsAndAClosedConnectionGetsNone() {
        List<String> order = new ArrayList<>();
        var done = new CompletableFuture<List<String>>();
        Runnable closed = () -> order.add("closed");

        loop.execute(() -> {
            resumeQueue.add(loop, () -> {
                order.add("first");
                loop.execute(() -> order.add("other"));
                resumeQueue.add(loop, () -> done.complete(order));
            });
            resumeQueue.add(loop, closed);
            resumeQueue.add(loop, () -> order.add("second"));
            resumeQueue.remove(loop, closed);
        });

        assertThat(done).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(List.of("first", "other", "second"));
    }
}
