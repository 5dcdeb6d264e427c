package io.raftlog.raft.simulation;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a node, from its start to its crash. A dead process starts no task, and its blocked tasks end with {@link Killed}.
 *
 * <p>Confined to the thread that has the {@link Scheduler}'s turn.
 */
final class SimulatedProcess {
    /** Unwinds a task of a dead process. Catching it does no harm, because that process reaches neither disk nor network. */
    static final class Killed extends Error {
        private static final long serialVersionUID = 1;

        Killed() {
            super(null, null, false, false);
        }
    }

    final Scheduler scheduler;
    final SimulatedExecutor loop = new SimulatedExecutor(this, "loop", true);

    /** The action that wakes the task that waits for each semaphore. */
    final Map<Semaphore, Runnable> acquirers = new HashMap<>();

    /** No task runs before this time, as in a long collection. */
    long pausedUntilNanos;

    /** No step of the replica begins before this time, as when its loop is busy. Frames and timers queue up meanwhile. */
    long busyUntilNanos;

    /** Null until the process listens. */
    Network.@Nullable Port port;

    private final String name;
    private final @Nullable Node node;

    /** The actions that wake the blocked tasks. */
    private final Set<Runnable> waits = new LinkedHashSet<>();

    private boolean alive = true;

    SimulatedProcess(Scheduler scheduler, String name, @Nullable Node node) {
        this.scheduler = scheduler;
        this.name = name;
        this.node = node;
    }

    Node node() {
        return Objects.requireNonNull(node);
    }

    boolean isAlive() {
        return alive;
    }

    void requireAlive() {
        if (!alive) {
            throw new Killed();
        }
    }

    void kill() {
        alive = false;
        List.copyOf(waits).forEach(Runnable::run);
    }

    void stall(long nanos) {
        busyUntilNanos = Math.max(busyUntilNanos, scheduler.nowNanos() + nanos);
    }

    void check() {
        if (node != null) {
            node.check();
        }
    }

    /** Runs a task as a new thread would: soon, and in any order with the others. */
    void start(String task, Runnable body) {
        after(scheduler.chance.taskNanos(), task, body);
    }

    void after(long delayNanos, String task, Runnable body) {
        if (alive) {
            scheduler.add(this, delayNanos, task, body);
        }
    }

    void sleep(long nanos) {
        block(wake -> after(nanos, "timer", wake));
    }

    /** @param subscriber gets an action that ends the wait */
    void block(Consumer<Runnable> subscriber) {
        requireAlive();
        var wait = new CompletableFuture<@Nullable Void>();
        Runnable wake = () -> wait.complete(null);
        waits.add(wake);
        subscriber.accept(wake);
        scheduler.block(wait::thenRun);
        waits.remove(wake);
        requireAlive();
    }

    @Override
    public String toString() {
        return name;
    }
}
