package io.raftlog.client.internal.group;

import java.time.Duration;
import java.util.UUID;

/**
 * The attributes of a member that never change.
 *
 * <p>Immutable.
 *
 * @param instanceId the instance id of a static member; empty for a dynamic member
 * @param progressTimeout how long the application may be idle before the member's partitions are reassigned
 */
public record MemberProfile(
        String groupId, UUID memberId, String instanceId, String clientId, Duration progressTimeout) {
    public boolean isStatic() {
        return !instanceId.isEmpty();
    }

    public MemberIdentity at(int epoch) {
        return new MemberIdentity(groupId, memberId, epoch);
    }
}
