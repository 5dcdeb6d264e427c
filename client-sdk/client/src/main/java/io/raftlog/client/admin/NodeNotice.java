package io.raftlog.client.admin;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;

/**
 * A problem, warning or past event that a node reports about itself.
 *
 * <p>Immutable.
 *
 * @param hint the suggested remedy, usually a command; may be empty
 */
@Unstable
public record NodeNotice(ErrorCode code, String message, String hint, Severity severity) {}
