package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineHashSet;
import org.jspecify.annotations.Nullable;

/**
 * Gives SDK members their own session timeout. The Kafka library has one session timeout per group, which is configured
 * for Kafka clients and is several times longer than the SDK's.
 *
 * <p>An SDK member's record carries a tagged field (KIP-482), so that a new coordinator can apply the shorter timeout
 * without waiting for a heartbeat. That heartbeat would never come if the member died together with the previous
 * coordinator.
 *
 * <p>Confined to the coordinator's thread.
 */
final class SdkSessions {
    /** Marks the record of an SDK member. The tag is far from those that the Kafka library uses. */
    private static final RawTaggedField SDK_MEMBER = new RawTaggedField(GroupNote.TYPE, new byte[0]);

    private final TimelineHashSet<MemberKey> members;
    private final GroupOverrides overrides;
    /**
     * The member whose heartbeat is being handled. This field is needed because a new member's session timer starts
     * before the member is added to {@code members}.
     */
    private @Nullable MemberKey current;

    SdkSessions(SnapshotRegistry registry, GroupOverrides overrides) {
        this.members = new TimelineHashSet<>(registry, 0);
        this.overrides = overrides;
    }

    /**
     * Runs an SDK member's heartbeat, and adds the {@link #SDK_MEMBER} tag to any record that the heartbeat writes for
     * this member.
     */
    <T> CoordinatorResult<T, CoordinatorRecord> heartbeat(
            MemberKey member, Supplier<CoordinatorResult<T, CoordinatorRecord>> library) {
        current = member;
        try {
            var result = library.get();
            result.records().stream()
                    .filter(record -> record.value() != null && member.equals(GroupIndex.memberOf(record)))
                    .forEach(record ->
                            record.value().message().unknownTaggedFields().add(SDK_MEMBER));
            return result;
        } finally {
            current = null;
        }
    }

    void replay(CoordinatorRecord record) {
        MemberKey member = GroupIndex.memberOf(record);
        if (member == null) {
            return;
        }
        if (record.value() != null
                && record.value().message().unknownTaggedFields().contains(SDK_MEMBER)) {
            members.add(member);
        } else {
            members.remove(member);
        }
    }

    /** The session timeout of an SDK member; empty for a Kafka client. */
    OptionalLong timeoutMs(MemberKey member) {
        return member.equals(current) || members.contains(member)
                ? OptionalLong.of(overrides.sdkSessionTimeoutMs(member.groupId()))
                : OptionalLong.empty();
    }
}
