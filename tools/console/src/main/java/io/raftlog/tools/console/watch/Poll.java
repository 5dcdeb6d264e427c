package io.raftlog.tools.console.watch;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the last response to a call that is repeated on demand. A refresh never adds a second call in flight.
 *
 * <p>Thread-safe.
 */
final class Poll<T> {
    /**
     * @param value the last successful response
     * @param age the age of that response
     * @param failure why the last call has failed; null if it has not
     * @param waiting how long the call in flight has taken so far; zero if there is none
     */
    record State<T>(
            Optional<T> value, Duration age, @Nullable Throwable failure, Duration waiting) {
        boolean failedWith(ErrorCode code) {
            return failure instanceof RaftlogException refused && refused.code() == code;
        }
    }

    /** Each denied call is a line in the audit log. */
    private static final Duration DENIED_INTERVAL = Duration.ofMinutes(1);

    private final Supplier<CompletableFuture<T>> call;
    private final Duration interval;
    private final InstantSource clock;

    private CompletableFuture<T> inFlight = CompletableFuture.completedFuture(null);
    private long lastStarted;
    private long lastRecorded;
    private Instant started = Instant.EPOCH;
    private Instant received = Instant.EPOCH;
    private @Nullable T value;
    private @Nullable Throwable failure;

    /** @param call must not block */
    Poll(Supplier<CompletableFuture<T>> call, Duration interval, InstantSource clock) {
        this.call = call;
        this.interval = interval;
        this.clock = clock;
    }

    /** Starts a call if one is due. The future completes when no call is in flight, and never fails. */
    synchronized CompletableFuture<?> refresh() {
        Duration pause = last().failedWith(ErrorCode.NOT_AUTHORIZED) ? DENIED_INTERVAL : interval;
        if (inFlight.isDone()
                && Duration.between(started, clock.instant()).abs().compareTo(pause) >= 0) {
            fetch();
        }
        return inFlight.handle((response, thrown) -> null);
    }

    /**
     * Starts a call now, even beside one in flight. Its result is cached before the future completes, unless a later call
     * has completed first.
     */
    synchronized CompletableFuture<T> fetch() {
        started = clock.instant();
        long sequence = ++lastStarted;
        inFlight = call.get().whenComplete((response, thrown) -> record(sequence, response, thrown));
        return inFlight;
    }

    /** Like {@link #fetch}, but shares the call in flight if it has taken {@code slow} already. A second would delay both. */
    synchronized CompletableFuture<T> fetchUnlessSlow(Duration slow) {
        return last().waiting().compareTo(slow) >= 0 ? inFlight : fetch();
    }

    private synchronized void record(long sequence, @Nullable T response, @Nullable Throwable thrown) {
        if (sequence < lastRecorded) {
            return;
        }
        lastRecorded = sequence;
        failure = thrown == null ? null : Futures.cause(thrown);
        if (thrown == null) {
            value = response;
            received = clock.instant();
        }
    }

    synchronized State<T> last() {
        Instant now = clock.instant();
        return new State<>(
                Optional.ofNullable(value),
                value == null ? Duration.ZERO : Duration.between(received, now),
                failure,
                inFlight.isDone() ? Duration.ZERO : Duration.between(started, now));
    }
}
