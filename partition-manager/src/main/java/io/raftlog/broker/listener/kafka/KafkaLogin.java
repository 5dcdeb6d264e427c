package io.raftlog.broker.listener.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.channel.Channel;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.login.Logins;
import io.raftlog.broker.login.Rejection;
import io.raftlog.broker.login.ScramChallenge;
import io.raftlog.broker.login.Session;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.eventloop.BoundedAcceptor;
import io.raftlog.model.ScramMechanism;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.jspecify.annotations.Nullable;

/**
 * The login of one Kafka connection: its SASL exchanges, and the session that they give. A client may log in again as
 * the same user, to replace a token that expires (KIP-368). The connection is closed when its session ends.
 *
 * <p>Confined to the connection's event loop.
 */
final class KafkaLogin {
    private static final String PLAIN = "PLAIN";
    private static final String OAUTHBEARER = "OAUTHBEARER";
    private static final String BEARER = "auth=Bearer ";

    private final Logins logins;
    private final Channel channel;
    private final Caller stranger;
    private final InstantSource clock;
    private @Nullable Session session;

    /** The mechanism of the exchange in progress; null between exchanges. */
    private @Nullable String mechanism;

    private @Nullable ScramChallenge challenge;
    private @Nullable CompletableFuture<?> check;

    /** @param stranger the connection's caller before its login */
    KafkaLogin(Logins logins, Channel channel, Caller stranger, InstantSource clock) {
        this.logins = logins;
        this.channel = channel;
        this.stranger = stranger;
        this.clock = clock;
        channel.closeFuture().addListener(closed -> {
            if (check != null) {
                check.cancel(false);
            }
            if (session != null) {
                session.close();
            }
        });
    }

    static boolean isSasl(ApiKeys key) {
        return key == ApiKeys.SASL_HANDSHAKE || key == ApiKeys.SASL_AUTHENTICATE;
    }

    /** The caller of the connection's session; empty before the login. */
    Optional<Caller> caller() {
        return Optional.ofNullable(session).map(Session::caller);
    }

    boolean isWithinExchange() {
        return mechanism != null;
    }

    /** Logs in by the certificate, or as anonymous if the mode allows that. Returns whether that has succeeded. */
    boolean withoutSasl(List<X509Certificate> chain) {
        CompletableFuture<Session> login = logins.withoutCredentials(stranger, chain);
        return !login.isCompletedExceptionally() && adopt(login.join());
    }

    /** Handles SaslHandshake and SaslAuthenticate. The reply completes on the event loop, and closes after an error. */
    CompletableFuture<Reply> handle(AbstractRequest request) {
        if (request instanceof SaslHandshakeRequest handshake && mechanism == null) {
            return CompletableFuture.completedFuture(begin(handshake));
        }
        if (request instanceof SaslAuthenticateRequest authenticate && mechanism != null) {
            return authenticate(authenticate.data().authBytes());
        }
        String message = request.apiKey().name + " is out of order";
        logins.reject(stranger, Rejection.MALFORMED, message);
        return CompletableFuture.completedFuture(Reply.error(request, Errors.ILLEGAL_SASL_STATE.exception(message))
                .thenClose());
    }

    private Reply begin(SaslHandshakeRequest request) {
        List<String> offered = mechanisms();
        String requested = request.data().mechanism();
        var response = new SaslHandshakeResponseData().setMechanisms(offered);
        if (!offered.contains(requested)) {
            logins.reject(
                    stranger,
                    Rejection.UNSUPPORTED_MECHANISM,
                    Names.printable(requested) + "; this connection offers " + String.join(", ", offered)
                            + (stranger.encrypted() ? "" : ", because it has no TLS"));
            return Reply.of(response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code()))
                    .thenClose();
        }
        // Version 0 is followed by tokens without a header, which only the first login of a connection can read.
        if (session != null && request.version() == 0) {
            logins.reject(stranger, Rejection.MALFORMED, "it logs in again with version 0 of SaslHandshake");
            return Reply.of(response.setErrorCode(Errors.ILLEGAL_SASL_STATE.code()))
                    .thenClose();
        }
        mechanism = requested;
        return Reply.of(response);
    }

    /** PLAIN and OAUTHBEARER send the secret itself, so they are offered only over TLS. */
    private List<String> mechanisms() {
        List<String> offered = new ArrayList<>(
                List.of(ScramMechanism.SCRAM_SHA_512.mechanismName(), ScramMechanism.SCRAM_SHA_256.mechanismName()));
        if (stranger.encrypted()) {
            offered.add(PLAIN);
            if (logins.acceptsTokens()) {
                offered.add(OAUTHBEARER);
            }
        }
        return offered;
    }

    /**
     * Handles the next token of the exchange in progress.
     *
     * @return a reply with a {@link SaslAuthenticateResponseData}, or with no message if the connection must close
     */
    CompletableFuture<Reply> authenticate(byte[] token) {
        String message = new String(token, UTF_8);
        try {
            return switch (Objects.requireNonNull(mechanism)) {
                case PLAIN -> finish(plain(message), Function.identity(), opened -> "");
                case OAUTHBEARER -> finish(bearer(message), Function.identity(), opened -> "");
                default -> scram(message);
            };
        } catch (RequestException e) {
            return CompletableFuture.completedFuture(failure(e.refusal()));
        }
    }

    /** Parses {@code [authzid] NUL authcid NUL passwd} (RFC 4616). */
    private CompletableFuture<Session> plain(String message) {
        String[] fields = message.split("\0", 4);
        if (fields.length != 3 || fields[1].isEmpty() || fields[2].isEmpty()) {
            throw rejected(Rejection.MALFORMED, "a PLAIN message lacks the user or the password");
        }
        if (!fields[0].isEmpty() && !fields[0].equals(fields[1])) {
            throw rejected(Rejection.OTHER_IDENTITY, "");
        }
        return logins.password(stranger, fields[1], fields[2]);
    }

    /** Parses {@code n,[a=authzid],} and the pairs after it (RFC 7628, section 3.1). Extensions are ignored. */
    private CompletableFuture<Session> bearer(String message) {
        String[] fields = message.split("\1");
        String[] header = fields.length == 0 ? fields : fields[0].split(",", 3);
        List<String> tokens = Arrays.stream(fields)
                .filter(field -> field.regionMatches(true, 0, BEARER, 0, BEARER.length()))
                .map(field -> field.substring(BEARER.length()).strip())
                .toList();
        if (header.length != 3 || !(header[1].isEmpty() || header[1].startsWith("a=")) || tokens.size() != 1) {
            throw rejected(Rejection.MALFORMED, "an OAUTHBEARER message lacks its header or its token");
        }
        String actAs = header[1].isEmpty() ? "" : ScramChallenge.unescape(header[1].substring("a=".length()));
        return logins.token(stranger, tokens.get(0), actAs);
    }

    private CompletableFuture<Reply> scram(String message) {
        if (challenge != null) {
            return finish(
                    logins.finishScram(stranger, challenge, message),
                    Logins.ScramSuccess::session,
                    Logins.ScramSuccess::serverFinal);
        }
        ScramMechanism hash = Arrays.stream(ScramMechanism.values())
                .filter(each -> each.mechanismName().equals(mechanism))
                .findFirst()
                .orElseThrow();
        challenge = logins.beginScram(stranger, hash, message);
        return CompletableFuture.completedFuture(Reply.of(response(challenge.serverFirst())));
    }

    private <T> CompletableFuture<Reply> finish(
            CompletableFuture<T> login, Function<T, Session> sessionOf, Function<T, String> tokenOf) {
        check = login;
        challenge = null;
        return login.handleAsync(
                (success, failure) -> {
                    check = null;
                    mechanism = null;
                    return failure == null
                            ? success(sessionOf.apply(success), tokenOf.apply(success))
                            : RequestException.find(failure)
                                    .map(refused -> failure(refused.refusal()))
                                    .orElse(Reply.CLOSE);
                },
                channel.eventLoop());
    }

    /** The caller of the last login. A renewed token may have other groups than the first one. */
    Optional<Caller> latestCaller() {
        return Optional.ofNullable(session).map(Session::caller);
    }

    private Reply success(Session opened, String token) {
        if (session != null
                && !session.caller().principal().equals(opened.caller().principal())) {
            opened.close();
            return failure(logins.reject(stranger, Rejection.OTHER_IDENTITY, "when it logs in again"));
        }
        if (!adopt(opened)) {
            return Reply.CLOSE;
        }
        // A lifetime of 0 would mean that the session never expires.
        long lifetimeMs = opened.expiry()
                .map(expiry ->
                        Math.max(1, Duration.between(clock.instant(), expiry).toMillis()))
                .orElse(0L);
        return Reply.of(response(token).setSessionLifetimeMs(lifetimeMs));
    }

    /** Makes a session the connection's. Returns false if either has ended meanwhile. */
    private boolean adopt(Session opened) {
        if (!channel.isOpen() || !opened.isValid()) {
            opened.close();
            return false;
        }
        if (session != null) {
            session.close();
        }
        session = opened;
        opened.ended().thenRun(() -> BoundedAcceptor.abort(channel));
        return true;
    }

    /**
     * Kafka's clients never retry after an error in SASL. If this node merely cannot tell, it therefore closes the
     * connection without one, and the client tries again or goes to another node.
     */
    private static Reply failure(Refusal refusal) {
        if (refusal.code() != ErrorCode.AUTHENTICATION_FAILED) {
            return Reply.CLOSE;
        }
        return Reply.of(new SaslAuthenticateResponseData()
                        .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
                        .setErrorMessage("Authentication failed: " + KafkaErrors.message(refusal)))
                .thenClose();
    }

    private RequestException rejected(Rejection rejection, String detail) {
        return new RequestException(logins.reject(stranger, rejection, detail));
    }

    private static SaslAuthenticateResponseData response(String token) {
        return new SaslAuthenticateResponseData()
                .setAuthBytes(token.getBytes(UTF_8))
                .setErrorMessage(null);
    }
}
