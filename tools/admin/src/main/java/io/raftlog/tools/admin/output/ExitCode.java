package io.raftlog.tools.admin.output;

import io.raftlog.protocol.ErrorCode;

/**
 * The exit codes of all commands. Scripts rely on these numbers.
 *
 * <p>Immutable.
 */
public enum ExitCode {
    /** The command succeeded. */
    OK(0),
    /** The command failed for a reason that has no exit code of its own. */
    FAILED(1),
    /** The command line is wrong. */
    USAGE(2),
    /** The named topic, group, node or other object does not exist. */
    NOT_FOUND(3),
    /** The cluster is unavailable, or the request timed out. A retry may succeed. */
    UNAVAILABLE(4),
    /** A check failed. */
    CHECK_FAILED(5),
    /** The connection or the login was not accepted, or a permission is missing. */
    DENIED(6),
    /** A node refuses to run until an operator acts, so a supervisor must not restart it ({@code EX_CONFIG}). */
    DO_NOT_RESTART(78),
    /** The command was interrupted. */
    INTERRUPTED(130);

    private final int number;

    ExitCode(int number) {
        this.number = number;
    }

    public int number() {
        return number;
    }

    /** Returns the exit code for a request that the cluster refused with {@code code}. */
    public static ExitCode of(ErrorCode code) {
        return switch (code) {
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION, UNKNOWN_GROUP, UNKNOWN_NODE, UNKNOWN_USER, NOT_FOUND -> NOT_FOUND;
            case UNAUTHENTICATED, AUTHENTICATION_FAILED, NOT_AUTHORIZED, TLS_REQUIRED, TLS_HANDSHAKE_FAILED -> DENIED;
            case CHECK_FAILED -> CHECK_FAILED;
            default -> code.retriable() ? UNAVAILABLE : FAILED;
        };
    }
}
