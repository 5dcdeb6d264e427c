package io.raftlog.broker.login;

/**
 * The verdict that a credential is wrong. The message has details for the operator only, and never a secret.
 *
 * <p>Immutable. It has no stack trace, because it is an expected result.
 */
final class RejectedLogin extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Rejection rejection;

    RejectedLogin(Rejection rejection, String detail) {
        super(detail, null, false, false);
        this.rejection = rejection;
    }

    Rejection rejection() {
        return rejection;
    }

    String detail() {
        return String.valueOf(getMessage());
    }
}
