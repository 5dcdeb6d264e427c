package io.raftlog.verify.cli;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/**
 * A resource that a command creates and must remove when it ends. A shutdown hook also removes it after Ctrl-C or
 * another signal, even if the signal arrives during its creation.
 *
 * <p>Thread-safe.
 */
final class TemporaryResource<T> {
    /** Creates the resource. A factory that fails must clean up after itself. */
    interface Factory<T> {
        T create() throws IOException;
    }

    private final Consumer<T> removal;
    private final Thread shutdownHook = new Thread(this::interrupted, "interrupted");
    /** The resource, or empty before its creation and after its removal. */
    private Optional<T> resource = Optional.empty();

    private boolean interrupted;

    private TemporaryResource(Consumer<T> removal) {
        this.removal = removal;
    }

    /** Creates the resource. Ctrl-C takes effect only after the factory has returned, so the factory should be fast. */
    static <T> TemporaryResource<T> of(Factory<T> factory, Consumer<T> removal) throws IOException {
        TemporaryResource<T> temporary = new TemporaryResource<>(removal);
        temporary.create(factory);
        return temporary;
    }

    private void create(Factory<T> factory) throws IOException {
        try {
            Runtime.getRuntime().addShutdownHook(shutdownHook);
        } catch (IllegalStateException shuttingDown) {
            awaitExit();
        }
        boolean done = false;
        try {
            synchronized (this) {
                if (!interrupted) {
                    resource = Optional.of(factory.create());
                }
                done = true;
            }
        } finally {
            if (!done) {
                removeShutdownHook();
            }
        }
    }

    /** Returns the resource; throws if it was already removed. */
    T get() {
        Optional<T> current;
        synchronized (this) {
            current = resource;
        }
        if (current.isEmpty()) {
            awaitExitIfInterrupted();
        }
        return current.orElseThrow();
    }

    /** Removes the resource. */
    void remove() {
        finish(removal);
    }

    /**
     * Runs a final action on the resource instead of removing it. The shutdown hook waits for the action to complete.
     */
    void finish(Consumer<T> action) {
        try {
            synchronized (this) {
                Optional<T> current = resource;
                resource = Optional.empty();
                current.ifPresent(action);
            }
        } finally {
            removeShutdownHook();
        }
    }

    private synchronized void interrupted() {
        interrupted = true;
        resource.ifPresent(removal);
        resource = Optional.empty();
    }

    private void awaitExitIfInterrupted() {
        boolean ending;
        synchronized (this) {
            ending = interrupted;
        }
        if (ending) {
            awaitExit();
        }
    }

    private void removeShutdownHook() {
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException shuttingDown) {
            awaitExit();
        }
    }

    /**
     * Blocks until the JVM has exited. This keeps the calling thread from printing errors about a resource that the
     * shutdown hook has removed.
     */
    private static void awaitExit() {
        try {
            new CountDownLatch(1).await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
