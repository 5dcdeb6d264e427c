package io.raftlog.raft.watchdog;

import io.raftlog.common.DaemonThreads;
import io.raftlog.raft.FailStop;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Halts the process if one of its Raft groups has stopped working silently: Ratis has closed it, or it no longer writes
 * or applies entries. Such a node would otherwise look healthy, and could remain the leader.
 *
 * <p>A checker thread inspects the groups. A deadlock would hang it, so a supervisor thread monitors the checker.
 *
 * <p>A thread that is starved of CPU makes no progress either. To rule out starvation, the watchdog spins for a fixed
 * amount of CPU time before it halts. The scheduler is fair, so a starved thread gets as much CPU time meanwhile, and
 * makes progress. A thread that is deadlocked or blocked on a stuck disk stays stalled.
 *
 * <p>Thread-safe.
 */
public final class Watchdog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    /** The time without progress that counts as a stall. It is long enough to tolerate a slow disk. */
    private static final int STALL_TIMEOUT_SECONDS = 30;

    /**
     * The CPU time of one busy-wait. To rule out CPU starvation, the watchdog busy-waits once for each second of the
     * stall timeout before it halts.
     */
    private static final Duration CPU_SLICE = Duration.ofMillis(100);

    private final int stallTimeoutSeconds;
    private final Runnable spendCpuSlice;
    private final Function<Runnable, List<GroupProgress>> groups;
    private final FailStop failStop;
    private final StallDetector progress;
    private final ScheduledExecutorService checker =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-watchdog"));
    private final ScheduledExecutorService supervisor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-watchdog-watch"));
    /** A progress counter that the checker thread increments after each group and each check. */
    private final AtomicLong completed = new AtomicLong();

    /** The id of the checker thread; 0 before its first check. */
    private volatile long checkerId;

    // These fields are used only by the supervisor thread.
    private CheckerState lastSeen = new CheckerState(-1, List.of());
    private int secondsWithoutProgress;

    /**
     * @param groups reads the progress of this node's groups; see {@link GroupProgressReader#read}. It must run the
     *     given callback for each group to signal progress, because checking a thousand busy groups may take long
     */
    public Watchdog(Function<Runnable, List<GroupProgress>> groups, FailStop failStop) {
        this(groups, failStop, STALL_TIMEOUT_SECONDS, Watchdog::spendCpuSlice);
    }

    /**
     * @param stallTimeoutSeconds seconds without progress until the process is halted
     * @param spendCpuSlice returns once the calling thread has run for {@link #CPU_SLICE}
     */
    Watchdog(
            Function<Runnable, List<GroupProgress>> groups,
            FailStop failStop,
            int stallTimeoutSeconds,
            Runnable spendCpuSlice) {
        this.spendCpuSlice = spendCpuSlice;
        this.groups = groups;
        this.failStop = failStop;
        this.stallTimeoutSeconds = stallTimeoutSeconds;
        this.progress = new StallDetector(stallTimeoutSeconds);
    }

    public void start() {
        repeat(checker, this::check);
        repeat(supervisor, this::supervise);
    }

    void check() {
        checkerId = Thread.currentThread().threadId();
        progress.check(read()).filter(this::isConfirmed).ifPresent(found -> {
            LOG.error("{}; threads:\n{}", found.reason(), threads());
            failStop.halt(found.group(), found.reason(), new IllegalStateException("found by the watchdog"));
        });
    }

    private List<GroupProgress> read() {
        List<GroupProgress> all = groups.apply(completed::incrementAndGet);
        completed.incrementAndGet();
        return all;
    }

    private boolean isConfirmed(StallDetector.Stall stall) {
        Predicate<GroupProgress> persists = stall.persists();
        return persists == null
                || persistsWithCpu(() ->
                        read().stream().anyMatch(group -> group.group().equals(stall.group()) && persists.test(group)));
    }

    /**
     * Spins on the CPU, and returns whether the stall persists meanwhile. If this thread gets CPU time and the stall
     * persists, CPU starvation is not its cause. Returns false as soon as the stall has ended.
     */
    private boolean persistsWithCpu(BooleanSupplier stalled) {
        for (int slice = 0; slice < stallTimeoutSeconds; slice++) {
            spendCpuSlice.run();
            if (Thread.currentThread().isInterrupted() || !stalled.getAsBoolean()) {
                return false;
            }
        }
        return true;
    }

    /** Spins until this thread has run for {@link #CPU_SLICE}. Uses elapsed time if the JVM measures no CPU time. */
    static void spendCpuSlice() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        LongSupplier nanos = threads.isCurrentThreadCpuTimeSupported() && threads.isThreadCpuTimeEnabled()
                ? threads::getCurrentThreadCpuTime
                : System::nanoTime;
        long start = nanos.getAsLong();
        while (nanos.getAsLong() - start < CPU_SLICE.toNanos()) {
            Thread.onSpinWait();
        }
    }

    /**
     * The state of the checker thread, as sampled by the supervisor thread. Any change counts as progress: a lock that
     * changes its owner is contended, not deadlocked.
     *
     * @param lockOwners the wait-for chain as thread ids, starting with the owner of the lock that blocks the checker
     */
    private record CheckerState(long completed, List<Long> lockOwners) {}

    private CheckerState checkerState() {
        long now = completed.get();
        List<Long> owners = new ArrayList<>();
        for (long id = checkerId; id > 0 && now == lastSeen.completed(); ) {
            ThreadInfo thread = ManagementFactory.getThreadMXBean().getThreadInfo(id);
            id = thread == null || owners.contains(thread.getLockOwnerId()) ? -1 : thread.getLockOwnerId();
            owners.add(id);
        }
        return new CheckerState(now, owners);
    }

    void supervise() {
        CheckerState now = checkerState();
        secondsWithoutProgress = now.equals(lastSeen) ? secondsWithoutProgress + 1 : 0;
        lastSeen = now;
        if (secondsWithoutProgress > stallTimeoutSeconds
                && persistsWithCpu(() -> checkerState().equals(now))) {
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
