package io.raftlog.client.admin;

import io.raftlog.protocol.ErrorCode;

/**
 * A problem that a node reports about itself.
 *
 * <p>Immutable.
 *
 * @param hint the suggested remedy, usually a command; may be empty
 * @param resolved whether the problem is resolved and needs no action
 */
public record NodeNotice(ErrorCode code, String message, String hint, boolean resolved) {}
