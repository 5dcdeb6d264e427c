package io.raftlog.client.admin;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * One rebalance of a consumer group.
 *
 * <p>Immutable.
 *
 * @param epoch the group generation that this rebalance started
 * @param memberId the member that caused it; empty if none did
 * @param instanceId that member's name if it is a static member; empty for others
 * @param detail what happened, as text
 * @param partitionsMoved how many partitions changed owners or got their first one
 * @param settledAfter the time until every member had its new partitions; empty if the rebalance is still running, or
 *     the next one began first
 */
public record GroupRebalance(
        Instant at,
        int epoch,
        Cause cause,
        Optional<String> memberId,
        String instanceId,
        String clientId,
        String detail,
        int members,
        int partitionsMoved,
        Optional<Duration> settledAfter) {
    /** What caused a rebalance. */
    public enum Cause {
        MEMBER_JOINED,
        MEMBER_LEFT,
        /** No heartbeat within the session timeout. */
        MEMBER_EXPIRED,
        /** The member did not release a partition in time. */
        MEMBER_TOO_SLOW_TO_REVOKE,
        SUBSCRIPTION_CHANGED,
        /** Topics or partitions were created or deleted. */
        TOPICS_CHANGED,
        /** A static member was restarted as a new process. */
        MEMBER_REPLACED,
        /** The member's application made no progress within its progress timeout. */
        MEMBER_WITHOUT_PROGRESS,
        /** A cause that this version of the client does not know. */
        UNKNOWN
    }
}
