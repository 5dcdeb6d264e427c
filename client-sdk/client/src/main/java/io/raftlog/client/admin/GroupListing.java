package io.raftlog.client.admin;

/**
 * The summary of a consumer group, as returned by {@link Admin#listGroups}.
 *
 * <p>Immutable.
 */
public record GroupListing(String groupId, GroupState state, int members, boolean queue) {}
