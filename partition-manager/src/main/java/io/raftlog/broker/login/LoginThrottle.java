package io.raftlog.broker.login;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.common.Futures;
import io.raftlog.protocol.ErrorCode;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how fast an address can guess credentials, however many connections it opens, and shares the threads that
 * check credentials among the addresses.
 *
 * <p>A check needs one of its address's permits. A success returns the permit at once. A failure keeps it until it is
 * answered, and the failures of an address are answered one per {@link #FAILURE_INTERVAL}. Delaying the answer alone
 * would limit nothing, because a guesser can take silence for a failure and disconnect. Logins that wait for a permit
 * take turns by user, so guessing one user's password does not lock out the other users behind a NAT.
 *
 * <p>A {@linkplain RejectedLogin#isRepeated repeated} failure is no guess, and returns its permit at once. It still
 * needs one, or a guesser could search the passwords that others have tried without any limit.
 *
 * <p>Thread-safe.
 */
final class LoginThrottle {
    /** Kafka's default for {@code connection.failed.authentication.delay.ms}. */
    static final Duration FAILURE_INTERVAL = Duration.ofMillis(100);

    /** This many failures in a row are still answered within the time limit of a login. */
    static final int PERMITS = 64;

    /**
     * With the delay of a failure, this stays below the 30 s after which most clients give up. So every login gets its
     * turn while up to 264 clients of its address keep failing.
     */
    static final Duration MAX_WAIT = Duration.ofSeconds(20);

    private static final int MAX_WAITING = 1_024;
    /** One host usually has a whole /64 network of IPv6. */
    private static final int IPV6_PREFIX_BYTES = 8;

    /** A login that waits. Exactly one of the two actions runs. */
    private record Waiting(Runnable start, Runnable refuse) {}

    /** An address with at least one permit in use. */
    private static final class Source {
        private final FairQueue<String, Waiting> waiting = new FairQueue<>(MAX_WAITING);
        private int permitsInUse;
        private long lastAnswerNanos;

        Source(long nowNanos) {
            lastAnswerNanos = nowNanos;
        }
    }

    private final Executor threads;
    private final int threadCount;
    private final RequestTimer timer;
    private final LongSupplier nanoTime;
    private final Map<ByteBuffer, Source> sources = new HashMap<>();
    private final FairQueue<ByteBuffer, Waiting> computations = new FairQueue<>(MAX_WAITING);
    private int busyThreads;

    /** @param threadCount how many tasks {@code threads} may be given at a time */
    LoginThrottle(Executor threads, int threadCount, RequestTimer timer, LongSupplier nanoTime) {
        this.threads = threads;
        this.threadCount = threadCount;
        this.timer = timer;
        this.nanoTime = nanoTime;
    }

    /**
     * Runs a check when its address has a permit.
     *
     * @param abandoned completes when nobody needs the result. A check that still waits is then dropped, and never
     *     completes. One that has started does complete, so that a guesser who disconnects is still reported
     * @param check must not block; fails with {@link RejectedLogin} if the credential is wrong
     * @return the result of the check, delayed if it is a {@link RejectedLogin}; fails with {@code BUSY} if there was
     *     no permit in time
     */
    <T> CompletableFuture<T> check(
            InetAddress address, String user, CompletableFuture<?> abandoned, Supplier<CompletableFuture<T>> check) {
        ByteBuffer key = keyOf(address);
        var result = new CompletableFuture<T>();
        Source source;
        boolean permitted;
        Waiting login;
        Waiting evicted = null;
        synchronized (this) {
            source = sources.computeIfAbsent(key, first -> new Source(nanoTime.getAsLong()));
            login = new Waiting(
                    () -> run(key, source, user, check, result), () -> result.completeExceptionally(busy()));
            permitted = source.permitsInUse < PERMITS;
            if (permitted) {
                source.permitsInUse++;
            } else {
                evicted = source.waiting.add(user, login);
            }
        }
        if (permitted) {
            login.start().run();
            return result;
        }
        RequestTimer.Alarm timeout = timer.after(MAX_WAIT, () -> {
            if (stopWaiting(source, user, login)) {
                login.refuse().run();
            }
        });
        CompletableFuture.anyOf(result, abandoned).whenComplete((value, failure) -> {
            timeout.cancel();
            stopWaiting(source, user, login);
        });
        refuse(evicted);
        return result;
    }

    /**
     * Runs the check of a signed token, and delays its failure. Nobody can guess a signature, so it needs no permit.
     * Otherwise a fleet with expired tokens would lock out all other tokens of its address.
     */
    <T> CompletableFuture<T> checkSigned(Supplier<CompletableFuture<T>> check) {
        return CompletableFuture.completedFuture(check)
                .thenCompose(Supplier::get)
                .exceptionallyCompose(failure -> {
                    var delayed = new CompletableFuture<T>();
                    timer.after(FAILURE_INTERVAL, () -> delayed.completeExceptionally(Futures.cause(failure)));
                    return delayed;
                });
    }

    private synchronized boolean stopWaiting(Source source, String user, Waiting login) {
        return source.waiting.remove(user, login);
    }

    private <T> void run(
            ByteBuffer key,
            Source source,
            String user,
            Supplier<CompletableFuture<T>> check,
            CompletableFuture<T> result) {
        CompletableFuture.completedFuture(check).thenCompose(Supplier::get).whenComplete((value, failure) -> {
            if (failure == null) {
                release(key, source, user);
                result.complete(value);
                return;
            }
            Runnable answer = () -> {
                release(key, source, null);
                result.completeExceptionally(Futures.cause(failure));
            };
            if (!(Futures.cause(failure) instanceof RejectedLogin rejected)) {
                answer.run();
            } else if (rejected.isRepeated()) {
                release(key, source, user);
                timer.after(FAILURE_INTERVAL, () -> result.completeExceptionally(rejected));
            } else {
                timer.after(nextFailureDelay(source), answer);
            }
        });
    }

    private synchronized Duration nextFailureDelay(Source source) {
        long now = nanoTime.getAsLong();
        long delay = Math.max(0, source.lastAnswerNanos - now) + FAILURE_INTERVAL.toNanos();
        source.lastAnswerNanos = now + delay;
        return Duration.ofNanos(delay);
    }

    /** @param succeeded the user whose check was a success or a repetition; null if it has failed otherwise */
    private void release(ByteBuffer key, Source source, @Nullable String succeeded) {
        Waiting next;
        synchronized (this) {
            // While failures hold permits, a user that succeeds keeps this one. If it took turns with a failing user,
            // its whole fleet would log in at the pace of the failures.
            boolean failing = source.lastAnswerNanos - nanoTime.getAsLong() > 0;
            next = failing && succeeded != null ? source.waiting.poll(succeeded) : source.waiting.poll();
            if (next == null && --source.permitsInUse == 0) {
                sources.remove(key);
            }
        }
        if (next != null) {
            // Start in a new task, because a long queue of quick successes would otherwise overflow the stack.
            timer.after(Duration.ZERO, next.start());
        }
    }

    /** Runs an expensive part of a check when it is the address's turn. Fails with {@code BUSY} if too many wait. */
    <T> CompletableFuture<T> compute(InetAddress address, Supplier<T> computation) {
        var turn = new CompletableFuture<Supplier<T>>();
        CompletableFuture<T> result = turn.thenApply(Supplier::get);
        Waiting evicted;
        boolean startsThread;
        synchronized (this) {
            evicted = computations.add(
                    keyOf(address),
                    new Waiting(() -> turn.complete(computation), () -> turn.completeExceptionally(busy())));
            startsThread = busyThreads < threadCount;
            busyThreads += startsThread ? 1 : 0;
        }
        refuse(evicted);
        if (startsThread) {
            threads.execute(() -> {
                for (Waiting next = nextComputation(); next != null; next = nextComputation()) {
                    next.start().run();
                }
            });
        }
        return result;
    }

    private synchronized @Nullable Waiting nextComputation() {
        Waiting next = computations.poll();
        busyThreads -= next == null ? 1 : 0;
        return next;
    }

    private static void refuse(@Nullable Waiting evicted) {
        if (evicted != null) {
            evicted.refuse().run();
        }
    }

    private static RequestException busy() {
        return new RequestException(
                ErrorCode.BUSY,
                "too many logins from this address are failing or waiting",
                "try again shortly; the node's log names the clients that fail");
    }

    private static ByteBuffer keyOf(InetAddress address) {
        byte[] bytes = address.getAddress();
        return ByteBuffer.wrap(Arrays.copyOf(bytes, Math.min(bytes.length, IPV6_PREFIX_BYTES)));
    }
}
