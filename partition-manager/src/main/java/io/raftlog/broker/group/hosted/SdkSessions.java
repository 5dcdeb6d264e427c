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
 * Gives the SDK's members their own session timeout. The library has one session timeout for a whole group, and is
 * configured with the timeout for Kafka's clients, which is several times longer. See {@code docs/design/groups.md}.
 *
 * <p>The record of an SDK member has a tagged field (KIP-482), so that the next coordinator recognizes it as an SDK
 * member before its first heartbeat. That heartbeat never comes if the member died together with the former
 * coordinator.
 *
 * <p>Confined to the coordinator's thread.
 */
final class SdkSessions {
    /** Marks the record of an SDK member. The tag is far from those that the library uses. */
    private static final RawTaggedField SDK_MEMBER = new RawTaggedField(GroupNote.TYPE, new byte[0]);

    private final TimelineHashSet<MemberKey> members;
    private final GroupOverrides overrides;
    /** The sender of the current heartbeat. The library starts a new member's timer before its record is replayed. */
    private @Nullable MemberKey current;

    SdkSessions(SnapshotRegistry registry, GroupOverrides overrides) {
        this.members = new TimelineHashSet<>(registry, 0);
        this.overrides = overrides;
    }

    /** Runs the library's handling of an SDK member's heartbeat, and tags the member's record if it writes one. */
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
