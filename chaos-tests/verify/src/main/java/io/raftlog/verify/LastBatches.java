package io.raftlog.verify;

import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Makes the producers end each partition with a large batch, and then pause. A node's journal keeps no copy of such a
 * batch, and no later append tells the followers that it is committed.
 *
 * <p>Thread-safe.
 */
final class LastBatches {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** One of the sends. The producer counts {@code completed} down when it has an outcome. */
    record Send(int partition, CountDownLatch completed) {}

    private final int partitions;
    private final Queue<Send> unsent = new ConcurrentLinkedQueue<>();
    private volatile boolean paused;

    LastBatches(int partitions) {
        this.partitions = partitions;
    }

    /** Pauses the ordinary sends, and blocks until the large ones have completed, for at most ten seconds. */
    void send() throws InterruptedException {
        paused = true;
        var completed = new CountDownLatch(partitions);
        IntStream.range(0, partitions).forEach(partition -> unsent.add(new Send(partition, completed)));
        if (!completed.await(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
            unsent.clear();
        }
    }

    void resume() {
        paused = false;
    }

    boolean isPaused() {
        return paused;
    }

    Optional<Send> poll() {
        return Optional.ofNullable(unsent.poll());
    }
}
