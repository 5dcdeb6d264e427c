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
 * @param memberId the member that caused the rebalance, if any
 * @param instanceId that member's instance id; empty for a dynamic member
 * @param detail a human-readable description of the cause
 * @param partitionsMoved the number of partitions that got a new owner
 * @param settledAfter the time until every member had its new partitions; empty if the rebalance is still running, or
 *     was superseded by the next one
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
        /** A member sent no heartbeat within the session timeout. */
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
