package io.raftlog.broker.login;

import static io.raftlog.protocol.ErrorCode.AUTHENTICATION_FAILED;

import io.raftlog.broker.access.Caller;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;

/** Why a client is not let in. The operator learns the cause. The client learns nothing about what exists. */
public enum Rejection {
    UNKNOWN_USER("unknown user", AUTHENTICATION_FAILED, Hidden.MESSAGE, Hidden.HINT),
    WRONG_PASSWORD("wrong password", AUTHENTICATION_FAILED, Hidden.MESSAGE, Hidden.HINT),
    OTHER_IDENTITY(
            "it asks to act as another user",
            AUTHENTICATION_FAILED,
            "a login cannot act as another user",
            "send no authorization id, and keep the user of a connection"),
    INVALID_TOKEN("invalid token", AUTHENTICATION_FAILED, "the token is not valid", Hidden.SEE_LOG),
    EXPIRED_TOKEN("expired token", AUTHENTICATION_FAILED, "the token has expired", "get a new token"),
    INVALID_CERTIFICATE(
            "its certificate names no user", AUTHENTICATION_FAILED, "the certificate names no user", Hidden.SEE_LOG),
    EXPIRED_CERTIFICATE(
            "expired certificate", AUTHENTICATION_FAILED, "the certificate has expired", "get a new certificate"),
    REVOKED_CERTIFICATE(
            "revoked certificate",
            AUTHENTICATION_FAILED,
            "the certificate was revoked, or its user was deleted",
            "get a new certificate: raftlog user certificate NAME"),
    NOT_EXTERNAL(
            "its token or certificate names a user, a superuser or the principal of an ACL, which is not external",
            AUTHENTICATION_FAILED,
            "this name does not accept this kind of login",
            "if both are the same, an admin can run: raftlog user alter NAME --external true, or without such a user:"
                    + " raftlog user create NAME --no-password --external"),
    NO_LOGIN(
            "it has not logged in, and the cluster requires a login",
            ErrorCode.UNAUTHENTICATED,
            "the cluster requires a login",
            "log in with a password, a token or a certificate: --user NAME, --profile NAME, or see raftlog user config"),
    UNSUPPORTED_MECHANISM(
            "unsupported mechanism",
            AUTHENTICATION_FAILED,
            "the node does not accept this kind of login",
            "see raftlog user config"),
    NO_TLS("it speaks no TLS, and this port requires it", ErrorCode.TLS_REQUIRED, "this port requires TLS", ""),
    UNEXPECTED_TLS("it speaks TLS, and this port does not", ErrorCode.TLS_HANDSHAKE_FAILED, "this port has no TLS", ""),
    BAD_HANDSHAKE("the TLS handshake failed", ErrorCode.TLS_HANDSHAKE_FAILED, "the TLS handshake failed", ""),
    /** Kafka's clients connect ahead of need, so one that closes soon after its start causes this. */
    ABANDONED_HANDSHAKE(
            "the connection was closed during the TLS handshake",
            ErrorCode.TLS_HANDSHAKE_FAILED,
            "the TLS handshake failed",
            ""),
    MALFORMED("malformed login", AUTHENTICATION_FAILED, "the login is malformed", Hidden.SEE_LOG),
    TIMEOUT("it has not logged in within the time limit", ErrorCode.UNAUTHENTICATED, "the login took too long", ""),
    UNAVAILABLE(
            "this node cannot check the login now",
            ErrorCode.LOGIN_UNAVAILABLE,
            "the node cannot check the login now",
            Hidden.SEE_LOG),
    SESSION_ENDED("its session has ended", ErrorCode.SESSION_ENDED, "the session has ended", "log in again");

    /** What a client is told instead of the cause. */
    private static final class Hidden {
        static final String MESSAGE = "wrong user name or password";
        static final String HINT = "an admin can set a new password: raftlog user password NAME";
        static final String SEE_LOG = "the node's log has the reason";
    }

    private static final int MAX_DETAIL_LENGTH = 300;

    private final String cause;
    private final ErrorCode code;
    private final String message;
    private final String hint;

    Rejection(String cause, ErrorCode code, String message, String hint) {
        this.cause = cause;
        this.code = code;
        this.message = message;
        this.hint = hint;
    }

    /** The cause as the log and the audit log name it. */
    String cause() {
        return cause;
    }

    /** What the client is told, where its protocol allows that. */
    Refusal refusal() {
        return new Refusal(code, message, hint);
    }

    /**
     * Tells the operator why a client is not let in.
     *
     * @param user the name that the client has claimed; empty if none
     * @param detail may contain text of the client
     */
    String logLine(Caller client, String user, String detail) {
        String shown = detail.length() <= MAX_DETAIL_LENGTH ? detail : detail.substring(0, MAX_DETAIL_LENGTH) + "…";
        return "turned away the client at " + client.address().getHostAddress() + " on listener " + client.listener()
                + (user.isEmpty() ? "" : " as user \"" + Names.printable(user) + "\"")
                + ": " + cause()
                + (shown.isEmpty() ? "" : ": " + Names.escaped(shown));
    }
}
