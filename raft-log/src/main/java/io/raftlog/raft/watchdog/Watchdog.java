package io.raftlog.raft.watchdog;

import io.raftlog.common.DaemonThreads;
import io.raftlog.raft.FailStop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Halts the process if one of its Raft groups has stopped working silently: Ratis has closed it, or it no longer writes
 * or applies entries. Such a node would otherwise look healthy, and could remain the leader.
 *
 * <p>A checker thread inspects the groups. A deadlock would hang it, so a supervisor thread monitors the checker.
 *
 * <p>Thread-safe.
 */
public final class Watchdog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    /** The timeout is long enough that a slow disk does not count as a stall. */
    private static final int STALL_TIMEOUT_SECONDS = 30;

    private final int stallTimeoutSeconds;
    private final Function<Runnable, List<GroupProgress>> groups;
    private final FailStop failStop;
    private final StallDetector progress;
    private final ScheduledExecutorService checker =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-watchdog"));
    private final ScheduledExecutorService supervisor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-watchdog-watch"));
    /** A progress counter that the checker thread increments after each group and each check. */
    private final AtomicLong completed = new AtomicLong();

    // These fields are used only by the supervisor thread.
    private long lastCompleted = -1;
    private int secondsWithoutProgress;

    /**
     * @param groups reads the progress of this node's groups, except those that are expected to close. It must run the
     *     given callback for each group to signal progress, because checking a thousand busy groups may take long
     */
    public Watchdog(Function<Runnable, List<GroupProgress>> groups, FailStop failStop) {
        this(groups, failStop, STALL_TIMEOUT_SECONDS);
    }

    /** @param stallTimeoutSeconds seconds without progress until the process is halted */
    Watchdog(Function<Runnable, List<GroupProgress>> groups, FailStop failStop, int stallTimeoutSeconds) {
        this.groups = groups;
        this.failStop = failStop;
        this.stallTimeoutSeconds = stallTimeoutSeconds;
        this.progress = new StallDetector(stallTimeoutSeconds);
    }

    public void start() {
        repeat(checker, this::check);
        repeat(supervisor, this::supervise);
    }

    private void check() {
        Optional<StallDetector.Stall> stall = progress.check(groups.apply(completed::incrementAndGet));
        completed.incrementAndGet();
        stall.ifPresent(found -> {
            LOG.error("{}; threads:\n{}", found.reason(), threads());
            failStop.halt(found.group(), found.reason(), new IllegalStateException("found by the watchdog"));
        });
    }

    private void supervise() {
        long now = completed.get();
        secondsWithoutProgress = now == lastCompleted ? secondsWithoutProgress + 1 : 0;
        lastCompleted = now;
        if (secondsWithoutProgress > stallTimeoutSeconds) {
            LOG.error("the check of the Raft groups hangs; threads:\n{}", threads());
            failStop.halt(
                    "a lock of the Raft server has been held for " + stallTimeoutSeconds + " s",
                    new IllegalStateException("found by the watchdog"));
        }
    }

    private static void repeat(ScheduledExecutorService thread, Runnable task) {
        // Catch exceptions, because the executor never reruns a periodic task that has thrown.
        Runnable guarded = () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.warn("the watchdog's check failed; will retry", e);
            }
        };
        // Use a fixed delay rather than a fixed rate, so that a process pause is not followed by a burst of checks.
        thread.scheduleWithFixedDelay(
                guarded, CHECK_INTERVAL.toMillis(), CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static String threads() {
        StringBuilder text = new StringBuilder();
        for (Map.Entry<Thread, StackTraceElement[]> thread :
                Thread.getAllStackTraces().entrySet()) {
            text.append('"')
                    .append(thread.getKey().getName())
                    .append("\" ")
                    .append(thread.getKey().getState())
                    .append('\n');
            for (StackTraceElement frame : thread.getValue()) {
                text.append("    at ").append(frame).append('\n');
            }
        }
        return text.toString();
    }

    @Override
    public void close() {
        supervisor.shutdownNow();
        checker.shutdownNow();
    }
}
