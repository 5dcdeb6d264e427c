package io.raftlog.raft.gate;

import io.raftlog.common.DaemonThreads;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Writes the durable marks of all groups in the background, so that commits never wait for them. A separate thread
 * forces them, because forcing can take seconds for hundreds of groups on a slow disk, and must not delay the writes.
 *
 * <p>Thread-safe.
 */
final class DurableMarkWriter implements AutoCloseable {
    private static final long WRITE_INTERVAL_MS = 50;
    private static final long FORCE_INTERVAL_MS = 2_000;

    private final Set<DurableMark> unwritten = ConcurrentHashMap.newKeySet();
    private final Set<DurableMark> unforced = ConcurrentHashMap.newKeySet();
    private final Consumer<IOException> failed;
    private final ScheduledExecutorService writing =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("durable-marks"));
    private final ScheduledExecutorService forcing =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("durable-marks-force"));

    /** @param failed called when a mark cannot be written, which indicates a disk failure */
    DurableMarkWriter(Consumer<IOException> failed) {
        this.failed = failed;
        writing.scheduleWithFixedDelay(
                () -> drain(unwritten, this::write), WRITE_INTERVAL_MS, WRITE_INTERVAL_MS, TimeUnit.MILLISECONDS);
        forcing.scheduleWithFixedDelay(
                () -> drain(unforced, DurableMark::force), FORCE_INTERVAL_MS, FORCE_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    private interface Work {
        void on(DurableMark mark) throws IOException;
    }

    private void write(DurableMark mark) throws IOException {
        mark.write();
        unforced.add(mark);
    }

    private void drain(Set<DurableMark> marks, Work work) {
        for (DurableMark mark : List.copyOf(marks)) {
            // The mark is removed first, so that a concurrent change is not lost.
            marks.remove(mark);
            try {
                work.on(mark);
            } catch (IOException e) {
                failed.accept(e);
            }
        }
    }

    /** Registers a mark to be forced, and to be written whenever it has advanced, until it is closed. */
    void register(DurableMark mark) {
        mark.onAdvance(unwritten::add);
        unforced.add(mark);
    }

    /** Stops the background threads. The marks are closed by their groups. */
    @Override
    public void close() {
        writing.shutdown();
        forcing.shutdown();
    }
}
