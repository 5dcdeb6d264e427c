package io.raftlog.tools.console.records;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits how many requests hold records in memory at once. A node exits when its heap is exhausted.
 *
 * <p>Thread-safe.
 */
final class Permits {
    /** A request waits this long twice: before and after it has aborted the stalled responses. */
    private static final int WAIT_SECONDS = 5;

    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(3);

    private final Semaphore free;
    private final String limit;
    private final LongSupplier nanoTime;
    private final Set<AbortableOutput> sending = ConcurrentHashMap.newKeySet();

    /** @param what the requests, in the plural */
    Permits(int count, String what, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.free = new Semaphore(count, true);
        this.limit = "this console runs " + count + " " + what + " at a time";
    }

    /**
     * Runs a handler with a permit. A streamed response keeps it until it is sent, or until its client has stopped reading
     * while another request waits.
     */
    Route.Handler around(Route.Handler handler) {
        return request -> {
            if (!acquire()) {
                throw CommandFailure.of(ErrorCode.BUSY, limit + "; this one was not started", "try again shortly");
            }
            Response response = null;
            try {
                response = handler.handle(request);
                return response instanceof Response.Streamed streamed ? holdingPermit(streamed) : response;
            } finally {
                if (!(response instanceof Response.Streamed)) {
                    free.release();
                }
            }
        };
    }

    private boolean acquire() throws InterruptedException {
        if (free.tryAcquire(WAIT_SECONDS, TimeUnit.SECONDS)) {
            return true;
        }
        sending.forEach(output -> output.abortIfStalled(STALL_TIMEOUT));
        return free.tryAcquire(WAIT_SECONDS, TimeUnit.SECONDS);
    }

    private Response.Streamed holdingPermit(Response.Streamed streamed) {
        Response.Streamed.Body body = out -> {
            var output = new AbortableOutput(out, nanoTime);
            sending.add(output);
            try {
                streamed.body().writeTo(output);
            } finally {
                sending.remove(output);
            }
        };
        return new Response.Streamed(streamed.contentType(), streamed.headers(), body, free::release);
    }
}
