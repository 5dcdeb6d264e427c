package io.raftlog.raft.workaround;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ApplySignalTest {
    private final ApplySignal signal = new ApplySignal("test");

    @Test
    void aSignalBeforeTheWaitEndsIt() throws InterruptedException {
        signal.signal();

        assertThat(signal.await(1, TimeUnit.DAYS)).isTrue();
    }

    @Test
    void manySignalsEndOneWait() throws InterruptedException {
        signal.signal();
        signal.signal();

        assertThat(signal.await(1, TimeUnit.DAYS)).isTrue();
        // The helper returns only once a thread waits.
        startWaiter(new CompletableFuture<>()).interrupt();
    }

    @Test
    void aSignalWakesTheWaitingThread() {
        CompletableFuture<Boolean> woken = new CompletableFuture<>();
        startWaiter(woken);

        signal.signal();

        assertThat(woken).succeedsWithin(60, TimeUnit.SECONDS).isEqualTo(true);
    }

    @Test
    void anInterruptEndsTheWaitWithoutASignal() {
        CompletableFuture<Boolean> woken = new CompletableFuture<>();

        startWaiter(woken).interrupt();

        assertThatThrownBy(() -> woken.get(60, TimeUnit.SECONDS)).hasCauseInstanceOf(InterruptedException.class);
    }

    /** Starts a thread that waits for the signal, and returns once the thread is waiting. */
    private Thread startWaiter(CompletableFuture<Boolean> woken) {
        Thread waiter = new Thread(() -> {
            try {
                woken.complete(signal.await(1, TimeUnit.DAYS));
            } catch (InterruptedException e) {
                woken.completeExceptionally(e);
            }
        });
        waiter.setDaemon(true);
        waiter.start();
        await().until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
        return waiter;
    }
}
