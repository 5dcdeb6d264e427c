package io.raftlog.client.internal.group;

import io.raftlog.model.PartitionId;
import java.util.Set;

/**
 * A heartbeat of a group member.
 *
 * <p>Immutable.
 *
 * @param held the partitions that the member is reading, or has stopped reading but not yet released
 */
public record MemberHeartbeat(int epoch, Extent extent, GroupSubscription subscription, Set<PartitionId> held) {
    /** The fields that a heartbeat must include. */
    public enum Extent {
        /** All fields. Used when the subscription has changed or the last response may have been lost. */
        ALL,
        /** The fields of {@link #ALIVE} plus the owned partitions. Used when that set has changed. */
        HELD,
        /** Only the member's id and epoch, and its application's progress: the idle time and the records in flight. */
        ALIVE
    }

    public static final int JOIN = 0;
    public static final int LEAVE = -1;
    public static final int LEAVE_STATIC = -2;

    public MemberHeartbeat {
        held = Set.copyOf(held);
    }

    public boolean isLeave() {
        return epoch < JOIN;
    }
}
