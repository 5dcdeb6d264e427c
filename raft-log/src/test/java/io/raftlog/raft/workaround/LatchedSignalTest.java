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
    private static final long FOR_EVER = TimeUnit.DAYS.toNanos(1);

    private final LatchedSignal signal = new LatchedSignal();

    @Test
    void aSignalBeforeTheWaitEndsIt() throws InterruptedException {
        signal.give();

        assertThat(signal.await(FOR_EVER)).isTrue();
    }

    @Test
    void manySignalsEndOneWait() throws InterruptedException {
        signal.give();
        signal.give();

        assertThat(signal.await(FOR_EVER)).isTrue();
        assertThat(signal.await(1)).isFalse();
    }

    @Test
    void aSignalWakesTheWaitingThread() {
        CompletableFuture<Boolean> woken = new CompletableFuture<>();
        startWaiter(woken);

        signal.give();

        assertThat(woken).succeedsWithin(60, TimeUnit.SECONDS).isEqualTo(true);
    }

    @Test
    void anInterruptEndsTheWaitAndIsNoSignal() {
        CompletableFuture<Boolean> woken = new CompletableFuture<>();

        startWaiter(woken).interrupt();

        assertThatThrownBy(() -> woken.get(60, TimeUnit.SECONDS)).hasCauseInstanceOf(InterruptedException.class);
    }

    /** The thread is waiting when this returns. */
    private Thread startWaiter(CompletableFuture<Boolean> woken) {
        Thread waiter = new Thread(() -> {
            try {
                woken.complete(signal.await(FOR_EVER));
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
