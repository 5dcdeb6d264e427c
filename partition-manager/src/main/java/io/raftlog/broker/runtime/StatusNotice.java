package io.raftlog.broker.runtime;

import io.raftlog.protocol.ErrorCode;

/**
 * A warning or event that is reported to the operator in the node's status.
 *
 * <p>Immutable.
 *
 * @param hint the recommended action, with a command if there is one; may be empty
 * @param over whether the notice reports a past event that needs no action
 */
public record StatusNotice(ErrorCode code, String message, String hint, boolean over) {}
