package io.raftlog.broker.login;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.NodeSecurity;
import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.metadata.access.User;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tls.CertificateIdentity;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the logins of all ports, and ends their sessions. Each future fails with a {@link RequestException}.
 *
 * <p>Thread-safe.
 */
public final class Logins {
    private static final Logger LOG = LoggerFactory.getLogger(Logins.class);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    private final NodeSecurity security;
    private final Supplier<AccessImage> access;
    private final BooleanSupplier ready;
    private final InstantSource clock;
    private final KeyedExecutor hashing;
    private final Set<Session> sessions = ConcurrentHashMap.newKeySet();

    /** @param ready whether the node's copy of the metadata has caught up */
    public Logins(
            NodeSecurity security,
            Supplier<AccessImage> access,
            BooleanSupplier ready,
            InstantSource clock,
            Executor executor) {
        this.security = security;
        this.access = access;
        this.ready = ready;
        this.clock = clock;
        this.hashing = new KeyedExecutor(executor);
    }

    public boolean requiresTls() {
        return security.mode() == SecurityMode.ENFORCE;
    }

    public CompletableFuture<Session> password(Caller stranger, String name, String password) {
        if (!ready.getAsBoolean()) {
            return refuse(ErrorCode.LOGIN_UNAVAILABLE, "the node is starting or stopping", "try again shortly");
        }
        return hashing.submit(stranger.address(), () -> {
            AccessImage image = access.get();
            Optional<Long> epoch = image.user(name).map(User::sessionEpoch);
            if (!image.credentialOrDecoy(name, ScramMechanism.SCRAM_SHA_512).matches(password) || epoch.isEmpty()) {
                reject(stranger, epoch.isEmpty() ? Rejection.UNKNOWN_USER : Rejection.WRONG_PASSWORD, "");
                return refuse(ErrorCode.AUTHENTICATION_FAILED, "wrong user name or password", "");
            }
            return open(
                    stranger.loggedIn(Caller.USER_PREFIX + name, false),
                    () -> access.get().user(name).map(User::sessionEpoch).equals(epoch));
        });
    }

    public CompletableFuture<Session> token(Caller stranger, String token) {
        reject(stranger, Rejection.UNSUPPORTED_MECHANISM, "a token");
        return refuse(ErrorCode.AUTHENTICATION_FAILED, "this cluster accepts no tokens", "log in with a password");
    }

    /** Logs in by the certificate, if there is one. Otherwise the caller stays anonymous, if the mode allows that. */
    public CompletableFuture<Session> withoutCredentials(Caller stranger, List<X509Certificate> chain) {
        if (chain.isEmpty() && !requiresTls()) {
            return open(stranger, () -> !requiresTls());
        }
        if (chain.isEmpty()) {
            reject(stranger, Rejection.NO_LOGIN, "");
            return refuse(ErrorCode.UNAUTHENTICATED, "the cluster requires a login", "log in as a user");
        }
        Instant expiry = chain.get(0).getNotAfter().toInstant();
        BooleanSupplier unexpired = () -> clock.instant().isBefore(expiry);
        CertificateIdentity identity = security.identify(chain);
        if (identity instanceof CertificateIdentity.Admin && unexpired.getAsBoolean()) {
            return open(stranger.loggedIn(Caller.USER_PREFIX + "admin", true), unexpired);
        }
        if (identity instanceof CertificateIdentity.User user && unexpired.getAsBoolean()) {
            return open(stranger.loggedIn(Caller.USER_PREFIX + user.name(), false), unexpired);
        }
        reject(stranger, Rejection.INVALID_CERTIFICATE, "");
        return refuse(ErrorCode.AUTHENTICATION_FAILED, "the certificate names no user, or has expired", "");
    }

    /** Tells the operator why a client was not let in. */
    public void reject(Caller stranger, Rejection cause, String detail) {
        LOG.debug("refused the client at {}: {} {}", stranger.connection(), cause.cause(), detail);
    }

    /** Ends the sessions that no longer hold, and returns the delay until the next call. */
    public Duration endInvalidSessions() {
        sessions.stream().filter(session -> !session.isValid()).forEach(Session::end);
        return CHECK_INTERVAL;
    }

    private CompletableFuture<Session> open(Caller caller, BooleanSupplier valid) {
        var session = new Session(caller, valid, sessions::remove);
        sessions.add(session);
        return CompletableFuture.completedFuture(session);
    }

    private static CompletableFuture<Session> refuse(ErrorCode code, String message, String hint) {
        return new RequestException(code, message, hint).toFuture();
    }
}
