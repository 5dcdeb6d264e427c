package io.raftlog.broker.login;

/**
 * The verdict that a credential is wrong. The message has details for the operator only, and never a secret.
 *
 * <p>Immutable. It has no stack trace, because it is an expected result.
 */
final class RejectedLogin extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Rejection rejection;
    private final boolean repeated;

    RejectedLogin(Rejection rejection, String detail) {
        this(rejection, detail, false);
    }

    private RejectedLogin(Rejection rejection, String detail, boolean repeated) {
        super(detail, null, false, false);
        this.rejection = rejection;
        this.repeated = repeated;
    }

    /** The same verdict, for a credential that was rejected before. */
    RejectedLogin again() {
        return new RejectedLogin(rejection, detail(), true);
    }

    boolean isRepeated() {
        return repeated;
    }

    Rejection rejection() {
        return rejection;
    }

    String detail() {
        return String.valueOf(getMessage());
    }
}
