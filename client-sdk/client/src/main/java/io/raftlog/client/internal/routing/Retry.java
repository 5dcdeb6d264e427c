package io.raftlog.client.internal.routing;

import io.grpc.MethodDescriptor;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a call until it succeeds, fails permanently, or reaches its deadline. It also ends if the timer is closed.
 *
 * <p>The reported failure combines all attempts. If any attempt may have taken effect, the outcome is unknown, even if
 * a later attempt was refused.
 *
 * <p>Thread-safe, because attempts never overlap.
 */
final class Retry<A> {
    private final MethodDescriptor<?, ?> method;
    private final Supplier<CompletableFuture<A>> attempt;
    private final Predicate<Failure> mayRetry;
    private final LongSupplier backoffNanos;
    private final long deadlineNanos;
    private final ClientTimer timer;
    private final CompletableFuture<A> result = new CompletableFuture<>();

    private Retry(
            MethodDescriptor<?, ?> method,
            Supplier<CompletableFuture<A>> attempt,
            Predicate<Failure> mayRetry,
            LongSupplier backoffNanos,
            long deadlineNanos,
            ClientTimer timer) {
        this.method = method;
        this.attempt = attempt;
        this.mayRetry = mayRetry;
        this.backoffNanos = backoffNanos;
        this.deadlineNanos = deadlineNanos;
        this.timer = timer;
    }

    /**
     * Starts the first attempt, and returns a future for the final result.
     *
     * @param method the method that each attempt calls
     * @param deadlineNanos the deadline by the timer's clock; no attempt starts after it
     * @param backoffNanos the delay before each further attempt
     */
    static <A> CompletableFuture<A> untilDeadline(
            MethodDescriptor<?, ?> method,
            long deadlineNanos,
            Supplier<CompletableFuture<A>> attempt,
            Predicate<Failure> mayRetry,
            LongSupplier backoffNanos,
            ClientTimer timer) {
        Retry<A> retry = new Retry<>(method, attempt, mayRetry, backoffNanos, deadlineNanos, timer);
        retry.tryOnce(null);
        return retry.result;
    }

    /**
     * Makes one attempt, and schedules a retry if it fails.
     *
     * @param earlier the combined failure of the earlier attempts
     */
    private void tryOnce(@Nullable Failure earlier) {
        attempt.get().whenComplete((response, thrown) -> {
            if (thrown == null) {
                result.complete(response);
                return;
            }
            Failure last = CallFailedException.failureOf(thrown);
            Failure combined = earlier == null ? last : combine(earlier, last);
            long backoff = mayRetry.test(last) ? backoffNanos.getAsLong() : Long.MAX_VALUE;
            Runnable fail = () -> result.completeExceptionally(new CallFailedException(combined));
            if (backoff >= deadlineNanos - timer.clock().nanoTime()) {
                fail.run();
            } else {
                timer.later(Duration.ofNanos(backoff), () -> tryOnce(combined), fail);
            }
        });
    }

    private Failure combine(Failure earlier, Failure last) {
        // The last attempt may have timed out only because the deadline was near. Report the earlier, more informative
        // failure instead.
        boolean timedOut = last.code() == ErrorCode.TIMED_OUT || last.code() == ErrorCode.NOT_SENT;
        if (timedOut && (last.definite() || !earlier.definite())) {
            return earlier;
        }
        return earlier.definite() || method.isSafe() ? last : last.unknown();
    }
}
