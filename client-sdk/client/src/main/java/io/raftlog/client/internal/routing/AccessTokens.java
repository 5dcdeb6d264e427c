package io.raftlog.client.internal.routing;

import io.raftlog.client.Credentials;
import io.raftlog.common.DaemonThreads;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the access token of an application's supplier, and renews it in the background before it expires. Calls wait
 * for the supplier only while there is no valid token.
 *
 * <p>Thread-safe.
 */
final class AccessTokens {
    private static final Logger LOG = LoggerFactory.getLogger(AccessTokens.class);

    private static final Pattern EXPIRY = Pattern.compile("\"exp\"\\s*:\\s*([0-9]{1,12})");
    /** The lifetime that is assumed if a token does not name its expiry. */
    private static final Duration DEFAULT_LIFETIME = Duration.ofMinutes(1);

    private static final Duration MIN_RENEWAL_INTERVAL = Duration.ofMillis(100);

    /** A token that expires sooner than this might expire on its way, so calls wait for the next one. */
    private static final Duration EXPIRY_MARGIN = Duration.ofSeconds(1);

    private final Supplier<String> supplier;
    private final InstantSource clock;
    private final Executor executor;
    private CompletableFuture<String> renewal = CompletableFuture.completedFuture("");
    private @Nullable String token;
    private Instant expiry = Instant.EPOCH;
    private Instant renewAt = Instant.EPOCH;

    AccessTokens(Supplier<String> supplier) {
        this(
                supplier,
                InstantSource.system(),
                task -> DaemonThreads.named("raftlog-client-token")
                        .newThread(task)
                        .start());
    }

    /** @param executor runs the supplier, which may block */
    AccessTokens(Supplier<String> supplier, InstantSource clock, Executor executor) {
        this.supplier = supplier;
        this.clock = clock;
        this.executor = executor;
    }

    /** Returns the token for a call. The future fails if the supplier does and the previous token has expired. */
    synchronized CompletableFuture<String> get() {
        Instant now = clock.instant();
        if (renewal.isDone() && !now.isBefore(renewAt)) {
            renewal = CompletableFuture.supplyAsync(this::renew, executor);
        }
        return token != null && now.plus(EXPIRY_MARGIN).isBefore(expiry)
                ? CompletableFuture.completedFuture(token)
                : renewal;
    }

    private String renew() {
        try {
            String supplied = supplier.get().strip();
            if (!Credentials.Token.isWellFormed(supplied)) {
                throw new IllegalArgumentException("the supplied text is not a bearer token");
            }
            return adopt(supplied, expiryOf(supplied).orElse(clock.instant().plus(DEFAULT_LIFETIME)));
        } catch (RuntimeException e) {
            return keepPrevious(e);
        }
    }

    private synchronized String keepPrevious(RuntimeException failure) {
        String previous = token;
        if (previous == null || !clock.instant().isBefore(expiry)) {
            renewAt = clock.instant().plus(MIN_RENEWAL_INTERVAL);
            throw failure;
        }
        LOG.warn("the client keeps using its previous token, which expires at {}: {}", expiry, failure.toString());
        return adopt(previous, expiry);
    }

    private synchronized String adopt(String supplied, Instant expiresAt) {
        Instant now = clock.instant();
        Duration half = Duration.between(now, expiresAt).dividedBy(2);
        token = supplied;
        expiry = expiresAt;
        renewAt = now.plus(half.compareTo(MIN_RENEWAL_INTERVAL) > 0 ? half : MIN_RENEWAL_INTERVAL);
        return supplied;
    }

    /** Reads the claim {@code exp} of a JWT (RFC 7519). It only schedules the renewal, so nothing is verified. */
    private static Optional<Instant> expiryOf(String token) {
        String[] parts = token.split("\\.", -1);
        try {
            Matcher claim = EXPIRY.matcher(
                    parts.length == 3
                            ? new String(Base64.getUrlDecoder().decode(parts[1]), StandardCharsets.UTF_8)
                            : "");
            return claim.find() ? Optional.of(Instant.ofEpochSecond(Long.parseLong(claim.group(1)))) : Optional.empty();
        } catch (IllegalArgumentException notJwt) {
            return Optional.empty();
        }
    }
}
