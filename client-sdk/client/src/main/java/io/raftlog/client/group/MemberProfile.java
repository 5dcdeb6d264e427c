package io.raftlog.client.group;

import java.time.Duration;
import java.util.UUID;

/**
 * The attributes of a member that never change.
 *
 * <p>Immutable.
 *
 * @param instanceId the name of a static member; empty for others
 * @param progressTimeout how long its application may be idle before its partitions go to others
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
