package io.raftlog.broker.listener.network;

import io.netty.channel.Channel;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.login.Logins;
import io.raftlog.broker.login.Rejection;
import io.raftlog.broker.login.Session;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.ErrorCode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Logs in the callers of a gRPC or HTTP listener: by the header {@code authorization} with the scheme {@code Basic} (RFC
 * 7617) or {@code Bearer} (RFC 6750), or else by their certificates. A header that cannot be checked is refused, never
 * ignored.
 *
 * <p>Thread-safe.
 *
 * @param listener the listener's name
 * @param logins empty for a listener with {@code security=off}
 */
public record HeaderLogin(String listener, Optional<Logins> logins) {
    private static final String BASIC = "Basic ";
    private static final String BEARER = "Bearer ";
    private static final String USE_TLS = "connect with TLS: --tls-ca FILE, or ClientConfig.withTls";

    /** Whether the listener serves only callers with TLS and a login. */
    public boolean isRequired() {
        return logins.filter(Logins::requiresTls).isPresent();
    }

    /** Returns the caller of a connection before its login. */
    public Caller stranger(Channel connection, Transport transport) {
        return Caller.anonymous(
                connection.remoteAddress() instanceof InetSocketAddress remote && remote.getAddress() != null
                        ? remote.getAddress()
                        : InetAddress.getLoopbackAddress(),
                String.valueOf(connection.remoteAddress()),
                listener,
                transport instanceof Transport.Encrypted);
    }

    /** Tells the operator why a handshake has failed. */
    public void report(Channel connection, Transport.Refused refused) {
        reject(stranger(connection, refused), refused.rejection(), refused.detail());
    }

    /**
     * Checks a login without blocking. The future fails with a {@link RequestException}. The caller must close the
     * session.
     *
     * @param authorization the value of the header; null if there is none
     */
    public CompletableFuture<Session> login(
            Caller stranger, Transport transport, @Nullable CharSequence authorization) {
        if (authorization != null && !stranger.encrypted()) {
            reject(stranger, Rejection.NO_TLS, "it has sent credentials, which should now be replaced");
            return refuse(ErrorCode.TLS_REQUIRED, "credentials are accepted only over TLS", USE_TLS);
        }
        if (logins.isEmpty()) {
            return CompletableFuture.completedFuture(Session.anonymous(stranger));
        }
        if (!stranger.encrypted() && isRequired()) {
            reject(stranger, Rejection.NO_TLS, "");
            return refuse(ErrorCode.TLS_REQUIRED, "this port requires TLS and a login", USE_TLS);
        }
        return authorization == null
                ? logins.get()
                        .withoutCredentials(
                                stranger, transport instanceof Transport.Encrypted tls ? tls.chain() : List.of())
                : check(logins.get(), stranger, authorization.toString());
    }

    private CompletableFuture<Session> check(Logins checks, Caller stranger, String header) {
        if (hasScheme(header, BEARER)) {
            return checks.token(stranger, header.substring(BEARER.length()).strip());
        }
        String pair = hasScheme(header, BASIC) ? decode(header.substring(BASIC.length())) : "";
        int colon = pair.indexOf(':');
        if (colon < 0) {
            reject(stranger, Rejection.MALFORMED, "its header authorization is neither Basic nor Bearer");
            return refuse(
                    ErrorCode.AUTHENTICATION_FAILED,
                    "the header authorization is malformed",
                    "send Basic with user:password in Base64, or Bearer with a token");
        }
        return checks.password(stranger, pair.substring(0, colon), pair.substring(colon + 1));
    }

    private static boolean hasScheme(String header, String scheme) {
        return header.regionMatches(true, 0, scheme, 0, scheme.length());
    }

    private static String decode(String base64) {
        try {
            return new String(Base64.getDecoder().decode(base64.strip()), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException malformed) {
            return "";
        }
    }

    private void reject(Caller stranger, Rejection cause, String detail) {
        logins.ifPresent(checks -> checks.reject(stranger, cause, detail));
    }

    private static CompletableFuture<Session> refuse(ErrorCode code, String message, String hint) {
        return new RequestException(code, message, hint).toFuture();
    }
}
