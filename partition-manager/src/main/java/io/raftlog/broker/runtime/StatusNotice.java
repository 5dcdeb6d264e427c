package io.raftlog.broker.runtime;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;

/**
 * A problem, warning or event that is reported to the operator in the node's status.
 *
 * <p>Immutable.
 *
 * @param subject distinguishes notices with the same code that begin and end independently; may be empty
 * @param hint the recommended action, with a command if there is one; may be empty
 */
public record StatusNotice(ErrorCode code, String subject, String message, String hint, Severity severity) {
    public StatusNotice(ErrorCode code, String message, String hint, Severity severity) {
        this(code, "", message, hint, severity);
    }
}
