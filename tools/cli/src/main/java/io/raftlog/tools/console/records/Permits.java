package io.raftlog.tools.console.records;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.cli.output.CommandFailure;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits how many requests hold records in memory at once. A node exits when its heap is exhausted.
 *
 * <p>Thread-safe.
 */
final class Permits {
    private static final int MAX_WAIT_SECONDS = 10;

    private final Semaphore free;
    private final String limit;

    /** @param what the requests, in the plural */
    Permits(int count, String what) {
        this.free = new Semaphore(count, true);
        this.limit = "this console runs " + count + " " + what + " at a time";
    }

    /** Runs a handler with a permit. A streamed response keeps it until it is sent. */
    Route.Handler around(Route.Handler handler) {
        return request -> {
            if (!free.tryAcquire(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
                throw CommandFailure.of(ErrorCode.BUSY, limit + "; this one was not started", "try again shortly");
            }
            Response response = null;
            try {
                response = handler.handle(request);
                return response instanceof Response.Streamed streamed ? streamed.releasing(free::release) : response;
            } finally {
                if (!(response instanceof Response.Streamed)) {
                    free.release();
                }
            }
        };
    }
}
