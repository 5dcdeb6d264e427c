package io.raftlog.junit;

import io.raftlog.client.error.RaftlogException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Waits for other processes by polling. */
final class Await {
    private static final long POLL_INTERVAL_MS = 20;
    /**
     * How long to wait for a response. It is twice the client's request timeout, so that the client times out first and
     * reports its own error.
     */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(1);

    private Await() {}

    /** Polls until the check returns a value; empty after the timeout. */
    static <T> Optional<T> untilPresent(Duration timeout, Supplier<Optional<T>> check) {
        long deadline = System.nanoTime() + timeout.toNanos();
        Optional<T> found = check.get();
        while (found.isEmpty() && System.nanoTime() - deadline < 0) {
            pause();
            found = check.get();
        }
        return found;
    }

    /** Polls until the check reports no problem. Returns the last reported problem on timeout, and otherwise empty. */
    static Optional<String> untilEmpty(Duration timeout, Supplier<Optional<String>> check) {
        long deadline = System.nanoTime() + timeout.toNanos();
        Optional<String> missing = check.get();
        while (missing.isPresent() && System.nanoTime() - deadline < 0) {
            pause();
            missing = check.get();
        }
        return missing;
    }

    /**
     * Waits for a response from the cluster, and rethrows the client's exception if the call fails. The client's own
     * timeout is shorter than this wait, so a slow call normally fails with the client's exception.
     */
    static <T> T get(CompletableFuture<T> future) {
        try {
            return future.get(RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RaftlogException refused) {
                throw refused;
            }
            throw new RaftlogClusterException("a request to the cluster failed: " + e.getCause(), e);
        } catch (TimeoutException e) {
            throw new RaftlogClusterException(
                    "the cluster did not respond in " + RESPONSE_TIMEOUT.toSeconds() + " s", e);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private static RaftlogClusterException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return new RaftlogClusterException("interrupted while waiting for the nodes", e);
    }

    private static void pause() {
        try {
            Thread.sleep(POLL_INTERVAL_MS);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }
}
