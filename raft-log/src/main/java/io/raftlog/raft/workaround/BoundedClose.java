package io.raftlog.raft.workaround;

import io.raftlog.common.DaemonThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a close operation with a timeout, because closing may hang.
 *
 * <p>Defect: closing a replica waits for its state machine without a timeout, so one stuck group would keep the node from stopping.
 * Ratis 3.3.1 · Upstream: RATIS-2733 bounds only the wait for executors · Test: {@code BoundedCloseTest}
 */
public record BoundedClose(Duration timeout) {
    private static final Logger LOG = LoggerFactory.getLogger(BoundedClose.class);

    /**
     * Runs {@code close} on a new thread and returns its result. Returns empty after the timeout or an interrupt, and
     * leaves that thread running.
     */
    public <T> Optional<T> of(String what, Callable<T> close) throws IOException {
        var closing = new FutureTask<T>(close);
        DaemonThreads.start("raft-host-close", closing);
        try {
            return Optional.of(closing.get(timeout.toMillis(), TimeUnit.MILLISECONDS));
        } catch (ExecutionException e) {
            throw new IOException("closing " + what, e.getCause());
        } catch (TimeoutException e) {
            LOG.warn("{} did not close within {} s and is abandoned", what, timeout.toSeconds());
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }
}
