package io.raftlog.verify.cli;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/**
 * A resource that a command creates and removes at the end, also after an interruption by Ctrl-C or a signal, even
 * while it is being created.
 *
 * <p>Thread-safe.
 */
final class Temporary<T> {
    /** Creates the resource. If this fails, it must clean up itself. */
    interface Making<T> {
        T make() throws IOException;
    }

    private final Consumer<T> removal;
    private final Thread onInterrupt = new Thread(this::interrupted, "interrupted");
    /** Empty before it is created and after it was removed. */
    private Optional<T> made = Optional.empty();

    private boolean interrupted;

    private Temporary(Consumer<T> removal) {
        this.removal = removal;
    }

    /** An interruption waits for the creation, so that should be fast. */
    static <T> Temporary<T> made(Making<T> making, Consumer<T> removal) throws IOException {
        Temporary<T> temporary = new Temporary<>(removal);
        temporary.make(making);
        return temporary;
    }

    private void make(Making<T> making) throws IOException {
        try {
            Runtime.getRuntime().addShutdownHook(onInterrupt);
        } catch (IllegalStateException shuttingDown) {
            awaitEndOfProcess();
        }
        boolean done = false;
        try {
            synchronized (this) {
                if (!interrupted) {
                    made = Optional.of(making.make());
                }
                done = true;
            }
        } finally {
            if (!done) {
                forget();
            }
        }
    }

    /** Throws after the resource was removed. */
    T get() {
        Optional<T> it;
        synchronized (this) {
            it = made;
        }
        if (it.isEmpty()) {
            awaitEndIfInterrupted();
        }
        return it.orElseThrow();
    }

    /** Removes the resource. */
    void remove() {
        finish(removal);
    }

    /** Runs a last action instead of removing the resource; an interruption waits for it. */
    void finish(Consumer<T> last) {
        try {
            synchronized (this) {
                Optional<T> it = made;
                made = Optional.empty();
                it.ifPresent(last);
            }
        } finally {
            forget();
        }
    }

    private synchronized void interrupted() {
        interrupted = true;
        made.ifPresent(removal);
        made = Optional.empty();
    }

    private void awaitEndIfInterrupted() {
        boolean ending;
        synchronized (this) {
            ending = interrupted;
        }
        if (ending) {
            awaitEndOfProcess();
        }
    }

    private void forget() {
        try {
            Runtime.getRuntime().removeShutdownHook(onInterrupt);
        } catch (IllegalStateException shuttingDown) {
            awaitEndOfProcess();
        }
    }

    /** The process is being interrupted: further output would be about a resource that is gone. */
    private static void awaitEndOfProcess() {
        try {
            new CountDownLatch(1).await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
