package io.raftlog.client.internal;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the main loop of a subscription, and reports how it has ended. */
final class SubscriptionThread {
    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionThread.class);

    private SubscriptionThread() {}

    /**
     * Starts a thread that keeps the JVM alive, because a worker may be all that its process does.
     *
     * @param loop must complete {@code cause} if nobody else has
     * @param stopped is completed like {@code cause}, once the loop has returned
     */
    static void start(String name, Runnable loop, CompletableFuture<Void> cause, CompletableFuture<Void> stopped) {
        var thread = new Thread(
                () -> {
                    try {
                        loop.run();
                    } finally {
                        cause.whenComplete((nothing, thrown) -> report(name, thrown, stopped));
                    }
                },
                name);
        thread.setDaemon(false);
        thread.start();
    }

    private static void report(String name, @Nullable Throwable thrown, CompletableFuture<Void> stopped) {
        if (thrown == null) {
            stopped.complete(null);
            return;
        }
        // The JVM may exit now, and the application need not watch the future. It may not even have a logger.
        if (LOG.isErrorEnabled()) {
            LOG.error("the subscription {} has stopped", name, thrown);
        } else {
            Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), thrown);
        }
        stopped.completeExceptionally(thrown);
    }
}
