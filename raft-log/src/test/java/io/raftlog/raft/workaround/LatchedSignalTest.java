package io.raftlog.raft.workaround;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LatchedSignalTest {
    private static final long LONG_TIMEOUT_NANOS = TimeUnit.DAYS.toNanos(1);

    private final LatchedSignal signal = new LatchedSignal();

    @Test
    void aSignalBeforeTheWaitEndsIt() throws InterruptedException {
        signal.signal();

        assertThat(signal.await(LONG_TIMEOUT_NANOS)).isTrue();
    }

    @Test
    void manySignalsEndOneWait() throws InterruptedException {
        signal.signal();
        signal.signal();

        assertThat(signal.await(LONG_TIMEOUT_NANOS)).isTrue();
        assertThat(signal.await(1)).isFalse();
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
                woken.complete(signal.await(LONG_TIMEOUT_NANOS));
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
