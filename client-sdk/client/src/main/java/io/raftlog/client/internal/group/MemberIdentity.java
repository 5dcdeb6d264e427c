package io.raftlog.client.internal.group;

import java.util.UUID;

/**
 * Identifies a member in its requests. The coordinator refuses requests with a stale epoch.
 *
 * <p>Immutable.
 */
public record MemberIdentity(String groupId, UUID memberId, int epoch) {}
