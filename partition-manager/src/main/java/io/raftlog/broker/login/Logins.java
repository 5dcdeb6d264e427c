package io.raftlog.broker.login;

import io.raftlog.broker.access.Audit;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.ExternalNames;
import io.raftlog.broker.access.NodeSecurity;
import io.raftlog.broker.config.OidcSettings;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.common.ThrottledLog;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.metadata.access.AccessRules;
import io.raftlog.metadata.access.User;
import io.raftlog.model.Acl;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.Severity;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tls.CertificateIdentity;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the logins of all client ports, and ends their sessions. No method blocks.
 *
 * <p>A login takes the anonymous caller of a connection. It fails with a {@link RequestException}: {@code
 * AUTHENTICATION_FAILED} if the credential is wrong, and a retriable code if this node cannot tell. Cancelling its
 * future abandons it. The listener must not pass on a password or a token that has arrived without TLS.
 *
 * <p>Thread-safe.
 */
public final class Logins implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Logins.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration EXPIRY_WARNING = Duration.ofDays(14);

    /** Strangers can keep these threads busy, so they get a quarter of the processors. */
    private static final int THREADS = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);

    /** The user as which the holder of the cluster's file appears. */
    private static final String ADMIN = "admin";

    private static final String PASSWORD = "password";
    private static final String TOKEN = "token";
    private static final String CERTIFICATE = "certificate";
    private static final String NONE = "none";
    private static final String EXPIRED = "its token or certificate has expired";

    /** How far this node's copy of the users can be trusted. */
    public enum Freshness {
        CURRENT,
        /** The copy may lack the latest changes, so a password that it does not know may still be right. */
        BEHIND,
        /** The node is starting or stopping. Only the admin can log in. */
        UNUSABLE,
        /** The copy is so old that it may have deleted users. Only the admin can log in, or stay. */
        EXPIRED
    }

    /**
     * A successful SCRAM login.
     *
     * @param serverFinal proves to the client that the server knows its credential
     */
    public record ScramSuccess(Session session, String serverFinal) {}

    /**
     * Whom a credential names.
     *
     * @param stored the user at the time of the check; a token or a certificate needs none
     * @param external whether the OIDC issuer or another CA has chosen the name
     * @param aliases see {@link Caller#aliases}
     */
    private record Identity(
            String name,
            boolean superuser,
            Optional<User> stored,
            Optional<Instant> expiry,
            boolean external,
            Set<String> aliases) {
        static final Identity ANONYMOUS = new Identity("", false, Optional.empty(), Optional.empty(), false, Set.of());

        static Identity of(AccessImage access, String name, Optional<Instant> expiry) {
            return new Identity(name, false, access.user(name), expiry, false, Set.of());
        }
    }

    /** @param proof what the mechanism sends back to the client */
    private record Verified(Identity identity, String proof) {}

    /** Checks a credential without blocking. Throws, or fails with, {@link RejectedLogin}. */
    private interface Check {
        CompletableFuture<Verified> apply(AccessImage access);
    }

    private final NodeSecurity security;
    private final ExternalNames externalNames;
    private final Supplier<AccessImage> access;
    private final Supplier<Freshness> freshness;
    private final Audit audit;
    private final InstantSource clock;
    private final ExecutorService threads;
    private final LoginThrottle throttle;
    private final Passwords passwords;
    private final Optional<Tokens> tokens;
    private final ThrottledLog log;
    private final ThrottledLog infoLog;
    private final Set<Session> sessions;

    /** The sessions whose certificate is from the cluster's CA, and so long-lived that nothing renews it automatically. */
    private final Set<Session> withManualRenewal;

    /** Whether the last {@link #maintain} found the copy {@link Freshness#EXPIRED}. Requests read this instead. */
    private volatile boolean copyExpired;

    /** @param clock the machine's time, by which tokens and certificates expire */
    public Logins(
            NodeSecurity security,
            Supplier<AccessImage> access,
            Supplier<Freshness> freshness,
            Optional<OidcSettings> oidc,
            Audit audit,
            RequestTimer timer,
            InstantSource clock) {
        this.security = security;
        this.externalNames = security.externalNames();
        this.access = access;
        this.freshness = freshness;
        this.audit = audit;
        this.clock = clock;
        this.threads = Executors.newCachedThreadPool(DaemonThreads.numbered("raftlog-logins"));
        this.passwords = new Passwords();
        this.log = new ThrottledLog(LOG::warn, System::nanoTime);
        this.infoLog = new ThrottledLog(LOG::info, System::nanoTime);
        this.sessions = ConcurrentHashMap.newKeySet();
        this.withManualRenewal = ConcurrentHashMap.newKeySet();
        this.throttle = new LoginThrottle(threads, THREADS, timer, System::nanoTime);
        this.tokens = oidc.map(settings ->
                new Tokens(settings, new IssuerKeys(new IssuerClient(settings), threads, System::nanoTime), clock));
    }

    private Logins(Logins shared, Supplier<Freshness> freshness) {
        this.security = shared.security;
        this.externalNames = shared.externalNames;
        this.access = shared.access;
        this.freshness = freshness;
        this.audit = shared.audit;
        this.clock = shared.clock;
        this.threads = shared.threads;
        this.passwords = shared.passwords;
        this.log = shared.log;
        this.infoLog = shared.infoLog;
        this.sessions = shared.sessions;
        this.withManualRenewal = shared.withManualRenewal;
        this.throttle = shared.throttle;
        this.tokens = shared.tokens;
    }

    /**
     * Returns a view that checks credentials against the node's copy of the users, however old it is. So it may let in a deleted
     * user, and while {@link #mayBeRevoked} its callers must get nothing but the node's own state. The view shares the throttle
     * and the sessions, and must be neither maintained nor closed.
     */
    public Logins acceptingOldCopy() {
        return new Logins(this, () -> freshness.get() == Freshness.CURRENT ? Freshness.CURRENT : Freshness.BEHIND);
    }

    /** Whether the node's copy of the users is too old to vouch for this caller. */
    public boolean mayBeRevoked(Caller caller) {
        return requiresTls() && !caller.superuser() && !isCopyUsable();
    }

    /** Whether clients must use TLS and log in. */
    public boolean requiresTls() {
        return security.mode() == SecurityMode.ENFORCE;
    }

    /** Whether anybody might log in. It is false only if the node has no keys, and knows that there are no users. */
    public boolean isInUse() {
        return security.hasKeys() || !isCopyUsable() || !access.get().users().isEmpty();
    }

    public boolean acceptsTokens() {
        return tokens.isPresent();
    }

    public CompletableFuture<Session> password(Caller stranger, String user, String password) {
        Check check = image -> {
            var verified = new Verified(Identity.of(image, user, Optional.empty()), "");
            if (passwords.isVerified(image, user, password)) {
                return CompletableFuture.completedFuture(verified);
            }
            Runnable rejectRepetition = () -> {
                if (passwords.wasRejected(image, user, password)) {
                    throw wrongPassword(image, user).again();
                }
            };
            rejectRepetition.run();
            return throttle.compute(stranger.address(), () -> {
                // Another client may have tried the same password while this one waited for a thread.
                rejectRepetition.run();
                if (!passwords.verify(image, user, password)) {
                    throw wrongPassword(image, user);
                }
                return verified;
            });
        };
        return login(stranger, user, PASSWORD, check, (session, proof) -> session);
    }

    /** @param actAs the user that the client wants to be; empty for the one that the token names */
    public CompletableFuture<Session> token(Caller stranger, String token, String actAs) {
        Check check = image -> tokens.orElseThrow(
                        () -> new RejectedLogin(Rejection.UNSUPPORTED_MECHANISM, "a token, but oidc.issuer is not set"))
                .verify(token, computation -> throttle.compute(stranger.address(), computation))
                .thenApply(claims -> {
                    if (!actAs.isEmpty() && !actAs.equals(claims.user())) {
                        throw new RejectedLogin(Rejection.OTHER_IDENTITY, "");
                    }
                    return new Verified(external(image, claims.user(), claims.expiry(), claims.groups()), "");
                });
        return login(stranger, "", TOKEN, check, (session, proof) -> session);
    }

    public CompletableFuture<Session> token(Caller stranger, String token) {
        return token(stranger, token, "");
    }

    /**
     * Answers the client's first SCRAM message.
     *
     * @throws RequestException as a login fails
     */
    public ScramChallenge beginScram(Caller stranger, ScramMechanism mechanism, String clientFirst) {
        try {
            requireUsableCopy();
            return new ScramChallenge(
                    mechanism, clientFirst, access.get(), UUID.randomUUID().toString());
        } catch (RejectedLogin | RequestException e) {
            throw failed(stranger, "", mechanism.mechanismName(), e);
        }
    }

    public CompletableFuture<ScramSuccess> finishScram(Caller stranger, ScramChallenge challenge, String clientFinal) {
        String user = challenge.user();
        Check check = image -> CompletableFuture.completedFuture(new Verified(
                Identity.of(image, user, Optional.empty()),
                challenge.verify(clientFinal, image).orElseThrow(() -> wrongPassword(image, user))));
        return login(stranger, user, challenge.mechanism().mechanismName(), check, ScramSuccess::new);
    }

    /**
     * Logs in by the certificate, if there is one. Otherwise the caller stays anonymous, if the mode allows that. The
     * future is already complete.
     */
    public CompletableFuture<Session> withoutCredentials(Caller stranger, List<X509Certificate> chain) {
        try {
            if (!chain.isEmpty()) {
                Identity identity = identify(chain);
                Session session =
                        open(stranger, identity, security.keys().orElseThrow().trust(chain)::holds);
                if (!identity.external() && lifetime(chain.get(0)).compareTo(EXPIRY_WARNING.multipliedBy(2)) > 0) {
                    withManualRenewal.add(session);
                }
                audit.loggedIn(session.caller(), CERTIFICATE);
                return CompletableFuture.completedFuture(session);
            }
            if (requiresTls()) {
                throw new RejectedLogin(Rejection.NO_LOGIN, "");
            }
            return CompletableFuture.completedFuture(track(stranger, Identity.ANONYMOUS, () -> true));
        } catch (RejectedLogin | RequestException e) {
            return failed(stranger, "", chain.isEmpty() ? NONE : CERTIFICATE, e).toFuture();
        }
    }

    private static Duration lifetime(X509Certificate certificate) {
        return Duration.between(
                certificate.getNotBefore().toInstant(),
                certificate.getNotAfter().toInstant());
    }

    /** The admin needs no metadata, so it can still inspect and recover a cluster that has lost its majority. */
    private Identity identify(List<X509Certificate> chain) {
        Instant expiry = chain.get(0).getNotAfter().toInstant();
        if (!clock.instant().isBefore(expiry)) {
            throw new RejectedLogin(Rejection.EXPIRED_CERTIFICATE, "");
        }
        CertificateIdentity identity = security.identify(chain);
        if (identity instanceof CertificateIdentity.Admin) {
            return new Identity(ADMIN, true, Optional.empty(), Optional.of(expiry), false, Set.of());
        }
        if (identity instanceof CertificateIdentity.User user
                && AccessRules.checkUserName(user.name()).isEmpty()) {
            requireUsableCopy();
            return requireUnrevoked(user, Identity.of(access.get(), user.name(), Optional.of(expiry)));
        }
        if (identity instanceof CertificateIdentity.External holder) {
            String name = security.userOf(holder)
                    .filter(mapped -> AccessRules.checkUserName(mapped).isEmpty())
                    .orElseThrow(() -> new RejectedLogin(
                            Rejection.INVALID_CERTIFICATE,
                            "ssl.principal.mapping.rules gives no valid name for " + holder.subject()));
            requireUsableCopy();
            Set<String> aliases =
                    holder.spiffeId().map(id -> Set.of(Caller.USER_PREFIX + id)).orElse(Set.of());
            return external(access.get(), name, expiry, aliases);
        }
        throw new RejectedLogin(
                Rejection.INVALID_CERTIFICATE,
                identity instanceof CertificateIdentity.None none ? none.reason() : "its name is not allowed");
    }

    private Identity external(AccessImage image, String name, Instant expiry, Set<String> aliases) {
        var identity = new Identity(name, false, image.user(name), Optional.of(expiry), true, aliases);
        if (collides(identity, image)) {
            throw new RejectedLogin(Rejection.NOT_EXTERNAL, name);
        }
        return identity;
    }

    /** Whether an identity would inherit the rights of somebody who merely has the same name. */
    private boolean collides(Identity identity, AccessImage image) {
        return identity.external()
                && !Stream.concat(
                                Stream.of(identity.name()),
                                identity.aliases().stream()
                                        .filter(alias -> alias.startsWith(Caller.USER_PREFIX))
                                        .map(Acl::shortName))
                        .allMatch(name -> externalNames.admits(name, image));
    }

    private Identity requireUnrevoked(CertificateIdentity.User certified, Identity identity) {
        if (certified.tag().isEmpty()
                || identity.stored()
                        .filter(user -> user.certificateTag() == certified.tag().getAsLong())
                        .isPresent()) {
            return identity;
        }
        // The certificate may be newer than this node's copy of its user.
        throw freshness.get() == Freshness.CURRENT
                ? new RejectedLogin(Rejection.REVOKED_CERTIFICATE, certified.name())
                : staleCopy();
    }

    /**
     * Runs the check of a credential through the throttle, and opens its session.
     *
     * @param user the name that the client claims; empty if only the check can tell
     */
    private <T> CompletableFuture<T> login(
            Caller stranger, String user, String mechanism, Check check, BiFunction<Session, String, T> toResult) {
        Optional<User> before = access.get().user(user);
        var result = new CompletableFuture<T>();
        Supplier<CompletableFuture<Verified>> verify = () -> {
            requireUsableCopy();
            return check.apply(access.get());
        };
        CompletableFuture<Verified> checked = mechanism.equals(TOKEN)
                ? throttle.checkSigned(verify)
                : throttle.check(stranger.address(), user, result, verify);
        checked.whenComplete((verified, failure) -> {
            if (failure == null) {
                Session session = open(stranger, verified.identity(), () -> true);
                audit.loggedIn(session.caller(), mechanism);
                if (!result.complete(toResult.apply(session, verified.proof()))) {
                    session.close();
                }
            } else {
                boolean isCertain = freshness.get() == Freshness.CURRENT
                        && access.get().user(user).equals(before);
                Throwable cause = Futures.cause(failure);
                boolean dependsOnCopy = cause instanceof RejectedLogin rejected
                        && (rejected.rejection() == Rejection.WRONG_PASSWORD
                                || rejected.rejection() == Rejection.UNKNOWN_USER);
                result.completeExceptionally(
                        failed(stranger, user, mechanism, dependsOnCopy && !isCertain ? staleCopy() : cause));
            }
        });
        return result;
    }

    private boolean isCopyUsable() {
        Freshness now = freshness.get();
        return now == Freshness.CURRENT || now == Freshness.BEHIND;
    }

    private void requireUsableCopy() {
        if (freshness.get() == Freshness.EXPIRED) {
            throw new RequestException(
                    ErrorCode.LOGIN_UNAVAILABLE,
                    "the node has not heard from a majority of the nodes for over a minute, so its copy of the users is too old",
                    "use another node, or start those that are down; see which:  raftlog cluster health --security-file cluster.pem");
        }
        if (!isCopyUsable()) {
            throw staleCopy();
        }
    }

    private static RequestException staleCopy() {
        return new RequestException(
                ErrorCode.LOGIN_UNAVAILABLE,
                "the node's copy of the users is not up to date",
                "try again shortly, or use another node");
    }

    private static RejectedLogin wrongPassword(AccessImage image, String user) {
        return new RejectedLogin(image.user(user).isPresent() ? Rejection.WRONG_PASSWORD : Rejection.UNKNOWN_USER, "");
    }

    /** Tells the operator the cause of a failed login, and returns what the client may know. */
    private RequestException failed(Caller stranger, String user, String mechanism, Throwable cause) {
        if (cause instanceof RejectedLogin rejected) {
            report(stranger, user, mechanism, rejected.rejection(), rejected.detail());
            return new RequestException(rejected.rejection().refusal());
        }
        if (cause instanceof RequestException unavailable) {
            report(
                    stranger,
                    user,
                    mechanism,
                    Rejection.UNAVAILABLE,
                    unavailable.refusal().message());
            return unavailable;
        }
        // Only the type is reported, because a library's message may quote the credential.
        report(
                stranger,
                user,
                mechanism,
                Rejection.UNAVAILABLE,
                cause.getClass().getName());
        return new RequestException(Rejection.UNAVAILABLE.refusal());
    }

    /**
     * Tells the operator why a listener has not let a client in.
     *
     * @param detail may be empty, and may contain text of the client, but no secret
     * @return what the client may know
     */
    public Refusal reject(Caller stranger, Rejection rejection, String detail) {
        if (rejection == Rejection.ABANDONED_HANDSHAKE) {
            infoLog.log(rejection, stranger.address(), () -> rejection.logLine(stranger, "", detail));
        } else {
            report(stranger, "", NONE, rejection, detail);
        }
        return rejection.refusal();
    }

    private void report(Caller stranger, String user, String mechanism, Rejection rejection, String detail) {
        warn(stranger, user, rejection, detail);
        audit.loginFailed(stranger, user, mechanism, rejection.cause());
    }

    private void warn(Caller client, String user, Rejection rejection, String detail) {
        // A token is invalid for one of a few fixed reasons, and the operator must see each.
        log.log(
                rejection == Rejection.INVALID_TOKEN ? detail : rejection,
                List.of(client.address(), user),
                () -> rejection.logLine(client, user, detail));
    }

    /** @param isCaTrusted whether the CA of the login's certificate is still trusted, if it has one */
    private Session open(Caller stranger, Identity identity, BooleanSupplier isCaTrusted) {
        Caller caller =
                stranger.loggedIn(Caller.USER_PREFIX + identity.name(), identity.superuser(), identity.aliases());
        return track(caller, identity, isCaTrusted);
    }

    private Session track(Caller caller, Identity identity, BooleanSupplier isCaTrusted) {
        // A token or certificate needs no stored user. If one is created later, its deletion must end the session too.
        var epoch = new AtomicReference<>(identity.stored().map(User::sessionEpoch));
        Supplier<Optional<String>> whyInvalid =
                () -> whyInvalid(caller, epoch.updateAndGet(known -> known.or(() -> sessionEpochOf(caller))), identity)
                        .or(() -> isCaTrusted.getAsBoolean()
                                ? Optional.empty()
                                : Optional.of("its certificate was revoked, or its CA was removed"));
        var session = new Session(caller, identity.expiry(), whyInvalid, sessions::remove);
        sessions.add(session);
        return session;
    }

    private Optional<Long> sessionEpochOf(Caller caller) {
        return caller.superuser()
                ? Optional.empty()
                : access.get().user(caller.user()).map(User::sessionEpoch);
    }

    private Optional<String> whyInvalid(Caller caller, Optional<Long> sessionEpoch, Identity identity) {
        Optional<Instant> expiry = identity.expiry();
        if (expiry.isPresent() && !clock.instant().isBefore(expiry.get())) {
            return Optional.of(EXPIRED);
        }
        if (sessionEpoch.isPresent() && !sessionEpochOf(caller).equals(sessionEpoch)) {
            return Optional.of("its user was deleted or disconnected");
        }
        if (collides(identity, access.get())) {
            return Optional.of("its name has rights, and is not external");
        }
        if (copyExpired && requiresTls() && !caller.superuser()) {
            return Optional.of("the node's copy of the users is too old");
        }
        return requiresTls() && (caller.isAnonymous() || !caller.encrypted())
                ? Optional.of("the cluster now requires TLS and a login")
                : Optional.empty();
    }

    /** The callers of the open sessions, including anonymous ones. */
    public List<Caller> sessions() {
        return sessions.stream().map(Session::caller).toList();
    }

    /** Ends the sessions that no longer hold, and refreshes the caches. Returns the delay until the next call. */
    public Duration maintain() {
        copyExpired = freshness.get() == Freshness.EXPIRED;
        for (Session session : sessions) {
            session.endIfInvalid().ifPresent(reason -> logEnd(session.caller(), reason));
        }
        withManualRenewal.retainAll(sessions);
        passwords.retain(access.get());
        tokens.ifPresent(issuer -> issuer.keys().refresh());
        return CHECK_INTERVAL;
    }

    /** Expiry is ordinary for short-lived credentials. A client that cannot renew them causes a warning at its next login. */
    private void logEnd(Caller caller, String reason) {
        (reason.equals(EXPIRED) ? infoLog : log)
                .log(
                        Rejection.SESSION_ENDED,
                        List.of(caller.address(), caller.user()),
                        () -> Rejection.SESSION_ENDED.logLine(caller, caller.user(), reason));
    }

    public List<StatusNotice> notices() {
        return Stream.concat(expiringCertificate().stream(), issuerFailure().stream())
                .toList();
    }

    /** Names the client certificate in use that expires first, if that is soon. */
    private Optional<StatusNotice> expiringCertificate() {
        Instant soon = clock.instant().plus(EXPIRY_WARNING);
        return withManualRenewal.stream()
                .filter(session -> session.expiry().orElseThrow().isBefore(soon))
                .min(Comparator.comparing(session -> session.expiry().orElseThrow()))
                .map(session -> new StatusNotice(
                        ErrorCode.CERTIFICATE_EXPIRING,
                        session.caller().user(),
                        "a client of user \"" + Names.printable(session.caller().user())
                                + "\" has a certificate that expires at "
                                + session.expiry().orElseThrow(),
                        "give it a new one:  "
                                + ShellCommand.of(
                                        "user certificate", session.caller().user()),
                        Severity.WARNING));
    }

    private Optional<StatusNotice> issuerFailure() {
        return tokens.flatMap(issuer -> issuer.keys().failure())
                .map(failure -> new StatusNotice(
                        ErrorCode.LOGIN_UNAVAILABLE,
                        "the keys of the OIDC issuer cannot be fetched, so tokens with a new key are not accepted: "
                                + Names.escaped(failure),
                        "check oidc.issuer, oidc.ca, and the network between this node and the issuer",
                        Severity.WARNING));
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
