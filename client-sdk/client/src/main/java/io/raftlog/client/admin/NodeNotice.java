package io.raftlog.client.admin;

import io.raftlog.protocol.ErrorCode;

/**
 * A problem that a node reports about itself.
 *
 * <p>Immutable.
 *
 * @param hint what to do next, if possible a command; may be empty
 * @param over whether the problem is resolved and needs no action
 */
public record NodeNotice(ErrorCode code, String message, String hint, boolean over) {}
