package io.raftlog.broker.runtime;

import io.raftlog.protocol.ErrorCode;

/**
 * Something an operator should know about this node, besides the states of its replicas.
 *
 * <p>Immutable.
 *
 * @param hint what to do next, a command if there is one; may be empty
 * @param over whether the notice reports a past event that needs no action
 */
public record StatusNotice(ErrorCode code, String message, String hint, boolean over) {}
