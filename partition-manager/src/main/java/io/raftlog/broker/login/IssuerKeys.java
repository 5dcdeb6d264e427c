package io.raftlog.broker.login;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jose4j.jwk.JsonWebKey;
import org.jspecify.annotations.Nullable;

/**
 * Caches the signing keys of the OIDC issuer. They are fetched again when they are old, and when a token names an
 * unknown key. The last keys stay in use while the issuer is unreachable.
 *
 * <p>Thread-safe.
 */
final class IssuerKeys {
    /** Anybody can send a token with an unknown key id, so fetches are limited to one in this time. */
    static final Duration MIN_FETCH_INTERVAL = Duration.ofSeconds(10);

    /** A key that the issuer has withdrawn is accepted for about this long. */
    static final Duration MAX_AGE = Duration.ofMinutes(5);

    /**
     * The keys after a fetch.
     *
     * @param failure why the fetch failed; {@code keys} are then those of the last one that succeeded
     */
    record Fetched(List<JsonWebKey> keys, Optional<String> failure) {
        boolean has(@Nullable String keyId) {
            return keys.stream().anyMatch(key -> keyId == null || keyId.equals(key.getKeyId()));
        }
    }

    private final Callable<List<JsonWebKey>> source;
    private final Executor thread;
    private final LongSupplier nanoTime;
    private volatile Fetched latest = new Fetched(List.of(), Optional.empty());
    private CompletableFuture<Fetched> fetch = CompletableFuture.completedFuture(latest);
    private long fetchedAtNanos;

    /** @param source blocks, and runs on {@code thread} */
    IssuerKeys(Callable<List<JsonWebKey>> source, Executor thread, LongSupplier nanoTime) {
        this.source = source;
        this.thread = thread;
        this.nanoTime = nanoTime;
        this.fetchedAtNanos = nanoTime.getAsLong() - MAX_AGE.toNanos();
    }

    /** Returns the keys, after a fetch if the key is unknown and a fetch is allowed. Never fails. */
    CompletableFuture<Fetched> including(@Nullable String keyId) {
        Fetched known = latest;
        return known.has(keyId) ? CompletableFuture.completedFuture(known) : fetchForUnknownKey();
    }

    /** A fetch that is not allowed counts as failed, because the issuer may have published the key since the last one. */
    private synchronized CompletableFuture<Fetched> fetchForUnknownKey() {
        return fetch.isDone() && nanoTime.getAsLong() - fetchedAtNanos < MIN_FETCH_INTERVAL.toNanos()
                ? CompletableFuture.completedFuture(
                        new Fetched(latest.keys(), Optional.of("too soon after the last fetch")))
                : fetchIfOlderThan(MIN_FETCH_INTERVAL);
    }

    /** Starts a fetch if the keys are old, or if the last fetch has failed. */
    void refresh() {
        fetchIfOlderThan(failure().isPresent() ? MIN_FETCH_INTERVAL : MAX_AGE);
    }

    /** Why the last fetch has failed; empty if it succeeded. */
    Optional<String> failure() {
        return latest.failure();
    }

    private synchronized CompletableFuture<Fetched> fetchIfOlderThan(Duration age) {
        if (fetch.isDone() && nanoTime.getAsLong() - fetchedAtNanos >= age.toNanos()) {
            fetchedAtNanos = nanoTime.getAsLong();
            fetch = CompletableFuture.supplyAsync(this::fetchNow, thread);
        }
        return fetch;
    }

    private Fetched fetchNow() {
        try {
            latest = new Fetched(source.call(), Optional.empty());
        } catch (Exception e) {
            latest = new Fetched(latest.keys(), Optional.of(e.toString()));
        }
        return latest;
    }
}
