package io.raftlog.eventloop;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.common.DaemonThreads;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs steps one at a time, in their order, on an event loop. State that only the steps of one strand touch needs no lock.
 *
 * <p>A step that may block is <em>forked</em>: it runs on a virtual thread. The strand's later steps wait for it, and the loop serves other
 * strands meanwhile. A forked step can also {@link #await} a future, which lets later steps run. It then continues as a new step.
 *
 * <p>Thread-safe.
 */
public final class Strand implements Executor {
    /** After this many steps in a row, the loop runs its other tasks first. */
    private static final int MAX_STEPS_PER_TURN = 64;

    private static final Duration LOOP_CHECK_INTERVAL = Duration.ofMillis(200);

    private static final ScopedValue<Fork> FORK = ScopedValue.newInstance();

    private sealed interface Step {}

    private record Task(BooleanSupplier mayBlock, Runnable body) implements Step {}

    /** A forked step. In the queue, it stands for its continuation after an {@link #await}. */
    private record Fork(Strand strand, Semaphore turn) implements Step {}

    private final String name;
    private final ScheduledExecutorService loop;
    private final Consumer<Runnable> runner;

    @GuardedBy("this")
    private final ArrayDeque<Step> steps = new ArrayDeque<>();

    /** Whether a step is running, or the loop has been asked for a turn. */
    @GuardedBy("this")
    private boolean active;

    @GuardedBy("this")
    private long taken;

    /**
     * @param name names the threads of forked steps
     * @param runner runs each step on the calling thread, and handles what it throws
     */
    public Strand(String name, ScheduledExecutorService loop, Consumer<Runnable> runner) {
        this.name = name;
        this.loop = loop;
        this.runner = runner;
    }

    /** Queues a step that does not block. It never runs within this call, unless the loop has ended. */
    @Override
    public void execute(Runnable step) {
        execute(() -> false, step);
    }

    /** Queues a step that may block, or {@link #await}. */
    public void fork(Runnable step) {
        execute(() -> true, step);
    }

    /** @param mayBlock whether to fork the step. It is asked right before the step, in the same turn, and must not throw */
    public void execute(BooleanSupplier mayBlock, Runnable step) {
        add(new Task(mayBlock, step));
    }

    /** Queues a step after a delay, unless the result is cancelled or the loop ends. */
    public Future<?> schedule(Runnable step, long delayNanos) {
        return after(delayNanos, () -> execute(step));
    }

    private Future<?> after(long delayNanos, Runnable action) {
        try {
            return loop.schedule(action, delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException ended) {
            return new CompletableFuture<>();
        }
    }

    /** A number that changes with each step; -1 if the strand is idle. If it stays the same, the strand is stuck. */
    public synchronized long position() {
        return active ? taken : -1;
    }

    /**
     * Waits until a future is done, the time is over or the loop has ended, and ignores interrupts. Only a forked step may call this, and it must hold no
     * monitor that other steps take.
     */
    public static void await(CompletableFuture<?> future, long timeoutNanos) {
        Fork fork = FORK.get();
        Strand strand = fork.strand();
        var over = new CompletableFuture<@Nullable Void>();
        over.thenRun(() -> strand.add(fork));
        Future<?> timer = strand.after(timeoutNanos, () -> over.complete(null));
        future.whenComplete((result, failure) -> over.complete(null));
        strand.requestTurn();
        do {
            // A loop that ends drops its timers.
            if (strand.loop.isShutdown()) {
                over.complete(null);
            }
        } while (!Uninterruptibles.tryAcquireUninterruptibly(fork.turn(), LOOP_CHECK_INTERVAL));
        timer.cancel(false);
    }

    /** Whether the current thread runs a forked step. */
    public static boolean isForked() {
        return FORK.isBound();
    }

    private void add(Step step) {
        synchronized (this) {
            steps.add(step);
            if (active) {
                return;
            }
            active = true;
        }
        requestTurn();
    }

    private void requestTurn() {
        try {
            loop.execute(this::takeTurn);
        } catch (RejectedExecutionException ended) {
            // The steps still run, so that whoever waits for one learns that the node has stopped.
            DaemonThreads.start(name, this::takeTurn);
        }
    }

    private void takeTurn() {
        for (int count = 0; count < MAX_STEPS_PER_TURN; count++) {
            switch (next()) {
                case null -> {
                    return;
                }
                case Fork fork -> {
                    fork.turn().release();
                    return;
                }
                case Task task
                when task.mayBlock().getAsBoolean() -> {
                    Thread.ofVirtual().name(name).start(() -> runForked(task.body()));
                    return;
                }
                case Task task -> run(task.body());
            }
        }
        requestTurn();
    }

    private void run(Runnable body) {
        try {
            runner.accept(body);
        } catch (RuntimeException | Error e) {
            // The turn ends here. Without a new one, a close would wait forever.
            requestTurn();
            throw e;
        }
    }

    private synchronized @Nullable Step next() {
        taken++;
        active = !steps.isEmpty();
        return steps.poll();
    }

    private void runForked(Runnable body) {
        try {
            ScopedValue.where(FORK, new Fork(this, new Semaphore(0))).run(() -> runner.accept(body));
        } finally {
            requestTurn();
        }
    }
}
