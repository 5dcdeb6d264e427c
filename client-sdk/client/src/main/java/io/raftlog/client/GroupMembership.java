package io.raftlog.client;

import java.util.UUID;

/**
 * The identity of a consumer within its group.
 *
 * <p>Immutable.
 *
 * @param epoch the group generation; 0 before the first response from the group
 */
public record GroupMembership(String groupId, UUID memberId, int epoch) {}
