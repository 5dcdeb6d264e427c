package io.raftlog.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LoopTest {
    private static final Duration DEADLINE = Duration.ofSeconds(20);

    private final EventLoops loops = new EventLoops(1);
    private final EventLoop loop = loops.nextForReplica();
    private final List<CompletableFuture<Void>> hangs = new ArrayList<>();

    @AfterEach
    void release() {
        hangs.forEach(hang -> hang.complete(null));
        loops.release();
        assertThat(loop.terminationFuture()).succeedsWithin(DEADLINE);
    }

    @Test
    void shortIoRunsOnTheLoopsThreadAfterTheTasksThatWereQueued() {
        List<String> events = new ArrayList<>();
        var io = new CompletableFuture<Thread>();

        loop.execute(() -> {
            loops.afterIteration(
                    () -> {
                        events.add("io");
                        io.complete(Thread.currentThread());
                    },
                    () -> true,
                    _ -> io.cancel(false));
            loop.execute(() -> events.add("task"));
        });

        assertThat(io).succeedsWithin(DEADLINE).isSameAs(driver());
        assertThat(events).containsExactly("task", "io");
    }

    @Test
    void otherIoIsPassedOnAndSoIsAllOnceTheLoopHasEnded() {
        assertThat(isPassedOn(false)).isTrue();

        loops.data().shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();

        assertThat(isPassedOn(true)).isTrue();
    }

    private boolean isPassedOn(boolean isShort) {
        var passedOn = new CompletableFuture<Boolean>();
        loops.afterIteration(() -> passedOn.complete(false), () -> isShort, _ -> passedOn.complete(true));
        return result(passedOn);
    }

    @Test
    void socketsAndTimersAreServedWhileTheIoHangs() throws IOException {
        var address = (InetSocketAddress) new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childHandler(new Echo())
                .bind(InetAddress.getLoopbackAddress(), 0)
                .syncUninterruptibly()
                .channel()
                .localAddress();
        try (var socket = new Socket(address.getAddress(), address.getPort())) {
            socket.setSoTimeout((int) DEADLINE.toMillis());
            assertThat(echo(socket, 1)).isEqualTo(1);

            CompletableFuture<Void> end = hang();

            assertThat(echo(socket, 2)).isEqualTo(2);
            var current = new CompletableFuture<Optional<ScheduledExecutorService>>();
            loop.schedule(() -> current.complete(EventLoops.current()), 1, TimeUnit.MILLISECONDS);
            assertThat(result(current)).containsSame(loop);
            assertThat(isPassedOn(true)).as("the standby thread does no I/O").isTrue();
            end.complete(null);
            assertThat(echo(socket, 3)).isEqualTo(3);
        }
    }

    @Test
    void noTaskIsLostRepeatedOrReorderedWhenTheLoopChangesItsThread() {
        Thread own = driver();
        List<Integer> run = new ArrayList<>();
        int queued = 0;

        for (int round = 0; round < 4; round++) {
            CompletableFuture<Void> end = hang();
            // In the other rounds the hand-back meets a standby thread that has not taken over yet.
            if (round % 2 == 0) {
                assertThat(driver()).isNotSameAs(own);
            }
            do {
                for (int task = 0; task < 500; task++) {
                    int number = queued++;
                    loop.execute(() -> run.add(number));
                    if (task == 250) {
                        end.complete(null);
                    }
                }
            } while (!driver().equals(own));
        }

        assertThat(run).isEqualTo(IntStream.range(0, queued).boxed().toList());
    }

    /** The loop's own thread does not wake the selector for such a task. */
    @Test
    void aTaskThatTheIoQueuesRunsAlthoughTheStandbyThreadWasWaitingForSockets() {
        var task = new CompletableFuture<Void>();
        CompletableFuture<Void> end = hang(() -> loop.execute(() -> task.complete(null)));
        driver();

        end.complete(null);

        assertThat(task).succeedsWithin(DEADLINE);
    }

    private CompletableFuture<Void> hang() {
        return hang(() -> {});
    }

    /** Returns once the loop's own thread is in I/O that lasts until the result is completed. */
    private CompletableFuture<Void> hang(Runnable afterwards) {
        var begun = new CompletableFuture<Boolean>();
        var end = new CompletableFuture<Void>();
        hangs.add(end);
        loops.afterIteration(
                () -> {
                    begun.complete(true);
                    end.join();
                    afterwards.run();
                },
                () -> true,
                _ -> begun.complete(false));
        assertThat(result(begun)).isTrue();
        return end;
    }

    private Thread driver() {
        return result(CompletableFuture.supplyAsync(Thread::currentThread, loop));
    }

    private static <T> T result(CompletableFuture<T> future) {
        assertThat(future).succeedsWithin(DEADLINE);
        return future.join();
    }

    private static int echo(Socket socket, int value) throws IOException {
        socket.getOutputStream().write(value);
        return socket.getInputStream().read();
    }

    private static final class Echo extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            context.writeAndFlush(bytes);
        }
    }
}
