package io.raftlog.broker.login;

/** Why a client was not let in. The operator learns the cause; the client only if that reveals nothing. */
public enum Rejection {
    UNKNOWN_USER("unknown user"),
    WRONG_PASSWORD("wrong password"),
    OTHER_IDENTITY("it asks to act as another user"),
    INVALID_TOKEN("invalid token"),
    EXPIRED_TOKEN("expired token"),
    INVALID_CERTIFICATE("its certificate names no user"),
    EXPIRED_CERTIFICATE("expired certificate"),
    NO_LOGIN("it has not logged in, and the cluster requires a login"),
    UNSUPPORTED_MECHANISM("unsupported mechanism"),
    NO_TLS("it speaks no TLS, and this port requires it"),
    UNEXPECTED_TLS("it speaks TLS, and this port does not"),
    BAD_HANDSHAKE("the TLS handshake failed"),
    MALFORMED("malformed login"),
    TIMEOUT("it has not logged in within the time limit"),
    UNAVAILABLE("this node cannot check logins now");

    private final String cause;

    Rejection(String cause) {
        this.cause = cause;
    }

    /** The cause as the log and the audit log name it. */
    String cause() {
        return cause;
    }
}
