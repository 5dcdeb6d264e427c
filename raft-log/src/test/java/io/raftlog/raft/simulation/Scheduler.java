package io.raftlog.raft.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks of all simulated processes one at a time, in virtual time. A task that blocks keeps its virtual thread, and a new one takes
 * over the queue. So exactly one thread runs at any time, and the order of the tasks depends on the seed alone.
 *
 * <p>Confined to the thread that has the turn. One scheduler runs at a time.
 */
final class Scheduler {
    /** The real time without a step after which a task counts as blocked on something that is not simulated. */
    private static final long STUCK_SECONDS = 120;

    private static volatile @Nullable Scheduler active;

    /** @param blocked releases the thread of a task that is to continue; null to run {@code task} */
    private record Event(
            long nanos,
            long sequence,
            SimulatedProcess process,
            String name,
            Runnable task,
            @Nullable Semaphore blocked)
            implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return nanos != other.nanos ? Long.compare(nanos, other.nanos) : Long.compare(sequence, other.sequence);
        }
    }

    final Chance chance;

    /** Runs the clients and the faults. */
    final SimulatedProcess outside;

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final List<SimulatedProcess> processes = new ArrayList<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final Map<String, Long> coverage;
    private final @Nullable List<String> trace;

    private Event running;
    private long nowNanos;
    private long sequence;
    private volatile long steps;
    private volatile @Nullable Thread turn;
    private volatile @Nullable Throwable failure;

    /** @param trace receives a line for each step; null to save that work */
    Scheduler(Chance chance, Map<String, Long> coverage, @Nullable List<String> trace) {
        this.coverage = coverage;
        this.chance = chance;
        this.trace = trace;
        this.outside = new SimulatedProcess(this, "--", null);
        this.running = new Event(0, 0, outside, "start", () -> {}, null);
        processes.add(outside);
    }

    /** Returns the process that has the turn. */
    static SimulatedProcess current() {
        Scheduler scheduler = Objects.requireNonNull(active);
        scheduler.requireTurn();
        return scheduler.running.process();
    }

    private void requireTurn() {
        if (Thread.currentThread() != turn) {
            var escaped = new IllegalStateException(Thread.currentThread() + " is not simulated, and needs a stand-in");
            failure = escaped;
            throw escaped;
        }
    }

    /** Runs {@code main} in {@link #outside}, and all other tasks until it ends. Returns the first failure, if any. */
    @Nullable
    Throwable run(Runnable main) throws InterruptedException {
        active = this;
        turn = Thread.currentThread();
        outside.start("main", () -> {
            main.run();
            processes.forEach(SimulatedProcess::kill);
        });
        startThread();
        for (long seen = -1; !ended.await(STUCK_SECONDS, TimeUnit.SECONDS); seen = steps) {
            if (seen == steps) {
                var stuck = new IllegalStateException("a task blocks on something that is not simulated");
                stuck.setStackTrace(Objects.requireNonNull(turn).getStackTrace());
                throw stuck;
            }
        }
        coverage.merge(Coverage.STEP.name(), steps, Long::sum);
        return failure;
    }

    SimulatedProcess newProcess(Node node) {
        var process = new SimulatedProcess(this, "n" + node.id, node);
        processes.add(process);
        return process;
    }

    long nowNanos() {
        return nowNanos;
    }

    void add(SimulatedProcess process, long delayNanos, String name, Runnable task) {
        requireTurn();
        events.add(new Event(nowNanos + Math.max(0, delayNanos), sequence++, process, name, task, null));
    }

    /**
     * Blocks the current task, and lets the others run.
     *
     * @param subscriber gets an action that ends the wait, and must run it exactly once
     */
    void block(Consumer<Runnable> subscriber) {
        Event blocked = running;
        var released = new Semaphore(0);
        subscriber.accept(() -> events.add(new Event(
                nowNanos + chance.taskNanos(), sequence++, blocked.process(), blocked.name(), () -> {}, released)));
        check();
        startThread();
        released.acquireUninterruptibly();
        turn = Thread.currentThread();
    }

    private void startThread() {
        Thread thread = Thread.ofVirtual().unstarted(this::runEvents);
        thread.setContextClassLoader(Scheduler.class.getClassLoader());
        thread.start();
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the thread that has the turn writes.
    private void runEvents() {
        turn = Thread.currentThread();
        for (Event event; (event = events.poll()) != null; ) {
            SimulatedProcess process = event.process();
            nowNanos = event.nanos();
            if (process.isAlive() && process.pausedUntilNanos > nowNanos) {
                events.add(new Event(
                        process.pausedUntilNanos, sequence++, process, event.name(), event.task(), event.blocked()));
            } else if (process.isAlive() || event.blocked() != null) {
                running = event;
                steps++;
                if (trace != null && process.isAlive()) {
                    note(() -> running.name() + (running.blocked() == null ? "" : " continues"));
                }
                if (event.blocked() != null) {
                    event.blocked().release();
                    return;
                }
                runOrFail(event.task());
                check();
            }
        }
        ended.countDown();
    }

    /** Checks the state of the current process, which is the only one that a step can change. */
    void check() {
        if (running.process().isAlive()) {
            runOrFail(running.process()::check);
        }
    }

    private void runOrFail(Runnable task) {
        SimulatedProcess process = running.process();
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            if (process.isAlive()) {
                fail(e);
            }
        }
    }

    /** Ends the run. The caller continues, but its process is dead. */
    void fail(Throwable cause) {
        if (outside.isAlive()) {
            note(cause::toString);
            failure = Objects.requireNonNullElse(failure, cause);
            processes.forEach(SimulatedProcess::kill);
        }
    }

    void count(Coverage reached) {
        coverage.merge(reached.name(), 1L, Long::sum);
    }

    boolean isTracing() {
        return trace != null;
    }

    /** Adds a line to the trace. */
    void note(Supplier<String> line) {
        if (trace != null && outside.isAlive()) {
            trace.add(nowNanos / 1_000 + " us " + running.process() + " " + line.get());
        }
    }
}
