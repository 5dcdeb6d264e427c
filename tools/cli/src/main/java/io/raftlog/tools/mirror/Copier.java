package io.raftlog.tools.mirror;

import io.raftlog.common.DaemonThreads;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The thread that moves records from a {@link Fetcher} to the {@link PartitionMirror}s. It fetches only while they have room, so
 * a slow or full target costs no memory.
 *
 * <p>Thread-safe.
 */
final class Copier implements Executor, AutoCloseable {
    private static final int MAX_BUFFERED_BYTES = 32 << 20;
    private static final int MAX_FETCH_BYTES = 8 << 20;
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Fetcher fetcher;
    private final MirrorClock clock;
    private final long bytesPerSecond;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Thread thread = DaemonThreads.create("raftlog-mirror", this::run);

    /** By the partition's name on the source. One that got records moves to the end, so that none starves (KIP-74). */
    private final Map<TopicPartition, PartitionMirror> partitions = new LinkedHashMap<>();

    private long throttledUntilNanos;
    private volatile boolean closed;
    private volatile @Nullable Throwable failure;

    /** @param bytesPerSecond the limit on the rate of fetches; 0 for none */
    Copier(Fetcher fetcher, MirrorClock clock, long bytesPerSecond) {
        this.fetcher = fetcher;
        this.clock = clock;
        this.bytesPerSecond = bytesPerSecond;
        this.throttledUntilNanos = clock.nanoTime();
    }

    void start() {
        thread.start();
    }

    /** Runs a task on the copier's thread. */
    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        fetcher.wakeup();
    }

    void add(TopicPartition name, PartitionMirror partition) {
        execute(() -> partitions.put(name, partition));
    }

    void remove(TopicPartition name) {
        execute(() -> partitions.remove(name));
    }

    /** Throws if the thread has died. */
    void requireRunning() {
        if (failure != null) {
            throw new IllegalStateException("the copy has failed: " + failure, failure);
        }
    }

    private void run() {
        try (fetcher) {
            while (!closed) {
                runOnce();
            }
        } catch (InterruptedException | RuntimeException | Error e) {
            failure = e;
        }
    }

    /** Runs the pending tasks and one fetch. Only the copier's thread may call this, once it is started. */
    void runOnce() throws InterruptedException {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
        poll().forEach(this::deliver);
    }

    private List<Fetcher.Result> poll() throws InterruptedException {
        Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
        long nowMs = clock.millis();
        long bufferedBytes = 0;
        boolean moreSoon = false;
        for (Map.Entry<TopicPartition, PartitionMirror> each : partitions.entrySet()) {
            PartitionMirror partition = each.getValue();
            partition.tick(nowMs);
            bufferedBytes += partition.bufferedBytes();
            OptionalLong position = partition.position();
            position.ifPresent(offset -> offsets.put(each.getKey(), offset));
            moreSoon |= position.isEmpty() && !partition.status().stopped();
        }
        boolean paused = bufferedBytes >= MAX_BUFFERED_BYTES || throttledUntilNanos - clock.nanoTime() > 0;
        int maxBytes =
                (int) (bytesPerSecond == 0 ? MAX_FETCH_BYTES : Math.min(MAX_FETCH_BYTES, bytesPerSecond / 4 + 1));
        return fetcher.poll(paused ? Map.of() : offsets, maxBytes, moreSoon, POLL_TIMEOUT);
    }

    private void deliver(Fetcher.Result result) {
        PartitionMirror partition = partitions.remove(result.partition());
        if (partition == null) {
            return;
        }
        partitions.put(result.partition(), partition);
        if (result instanceof Fetcher.Fetched fetched) {
            throttle(fetched.spans());
            partition.fetched(fetched.offset(), fetched.spans());
        } else if (result instanceof Fetcher.Interrupted interrupted) {
            partition.fail(interrupted.reason());
        } else if (result instanceof Fetcher.Unreadable unreadable) {
            partition.stop("stopped: " + unreadable.reason());
        }
    }

    private void throttle(List<Span> spans) {
        if (bytesPerSecond > 0) {
            long bytes = spans.stream()
                    .mapToLong(span -> span instanceof Span.Records records
                            ? records.batch().sizeInBytes()
                            : 0)
                    .sum();
            // An idle time earns a burst of at most a second.
            throttledUntilNanos = Math.max(throttledUntilNanos, clock.nanoTime() - SECOND_NANOS)
                    + bytes * SECOND_NANOS / bytesPerSecond;
        }
    }

    @Override
    public void close() throws InterruptedException {
        closed = true;
        fetcher.wakeup();
        thread.join(CLOSE_TIMEOUT.toMillis());
    }
}
