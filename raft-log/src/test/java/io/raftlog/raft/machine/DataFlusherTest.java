package io.raftlog.raft.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DataFlusherTest {
    private static final long MILLISECOND = 1_000_000;

    private final ArrayDeque<Runnable> asyncTasks = new ArrayDeque<>();
    private long now;
    private int flushed;
    private final DataFlusher flusher = new DataFlusher(asyncTasks::add, () -> now);

    private CompletableFuture<Void> flushIn(long nanos) {
        return flusher.run(() -> {
            now += nanos;
            flushed++;
        });
    }

    private void warmUp(long nanos) {
        for (int i = 0; i < 50; i++) {
            flushIn(nanos);
            while (!asyncTasks.isEmpty()) {
                asyncTasks.remove().run();
            }
        }
        flushed = 0;
    }

    @Test
    void onASlowDiskHeadersAndDataAreForcedInParallel() {
        warmUp(5 * MILLISECOND);

        CompletableFuture<Void> flush = flushIn(5 * MILLISECOND);
        assertThat(flush).isNotDone();
        assertThat(flushed).isZero();

        asyncTasks.remove().run();
        assertThat(flush).isCompleted();
        assertThat(flushed).isOne();
    }

    @Test
    void aFastDiskNeedsNoSecondThread() {
        warmUp(5 * MILLISECOND);
        warmUp(MILLISECOND / 4);

        assertThat(flushIn(MILLISECOND)).isCompleted();
        assertThat(flushed).isOne();
        assertThat(asyncTasks).isEmpty();
    }

    @Test
    void aSingleSlowFlushChangesNothing() {
        warmUp(MILLISECOND / 4);
        flushIn(5 * MILLISECOND);

        assertThat(flushIn(MILLISECOND)).isCompleted();
    }

    @Test
    void aFailureIsReportedInBothCases() {
        Runnable broken = () -> {
            throw new IllegalStateException("no disk");
        };
        assertThatThrownBy(() -> flusher.run(broken)).hasMessage("no disk");

        warmUp(5 * MILLISECOND);
        CompletableFuture<Void> flush = flusher.run(broken);
        asyncTasks.remove().run();
        assertThat(flush).isCompletedExceptionally();
    }
}
