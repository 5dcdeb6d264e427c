package io.raftlog.broker.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that a node reports a periodic task for as long as it keeps failing. */
class PeriodicTasksTest {
    private final SynchronousQueue<Runnable> steps = new SynchronousQueue<>();
    private final PeriodicTasks tasks = new PeriodicTasks(3);
    private final PeriodicTask task = tasks.create("retention", this::runStep);

    @AfterEach
    void close() {
        task.interrupt();
    }

    @Test
    void aTaskIsReportedFromItsSecondFailureUntilItSucceeds() throws InterruptedException {
        run(() -> Integer.parseInt("first"));
        assertThat(noticesBefore(() -> Integer.parseInt("second"))).isEmpty();

        assertThat(noticesBefore(() -> {}))
                .singleElement()
                .extracting(StatusNotice::message)
                .asString()
                .contains("the task retention of node 3 keeps failing", "second");
        assertThat(noticesBefore(() -> {})).isEmpty();
    }

    @Test
    void anErrorDoesNotEndATaskSilently() throws InterruptedException {
        Runnable overflow = () -> {
            throw new StackOverflowError();
        };
        run(overflow);
        run(overflow);

        assertThat(noticesBefore(() -> {})).hasSize(1);
    }

    private Duration runStep() throws InterruptedException {
        steps.take().run();
        return Duration.ZERO;
    }

    /** Starts a run, without waiting for the backoff after a failure. */
    private void run(Runnable step) throws InterruptedException {
        task.wake();
        assertThat(steps.offer(step, 1, TimeUnit.MINUTES)).isTrue();
    }

    /** Runs the task once, and returns the notices that existed when that run began. */
    private List<StatusNotice> noticesBefore(Runnable step) throws InterruptedException {
        var notices = new CompletableFuture<List<StatusNotice>>();
        run(() -> {
            notices.complete(tasks.notices());
            step.run();
        });
        return notices.join();
    }
}
