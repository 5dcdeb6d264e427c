package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.Assignments;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets.MemberEpoch;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** A simulated member that accepts every assignment, and rejoins when it is fenced. */
final class SimulatedMember {
    private static final Set<ErrorCode> FENCED =
            Set.of(ErrorCode.UNKNOWN_MEMBER, ErrorCode.STALE_MEMBER_EPOCH, ErrorCode.UNKNOWN_GROUP);

    final UUID id;
    int epoch = GroupCoordinator.JOIN_EPOCH;
    Set<PartitionId> owned = Set.of();
    long idleMs;
    long progressTimeoutMs;
    private final SimulatedGroups groups;

    SimulatedMember(SimulatedGroups groups, long number) {
        this.groups = groups;
        this.id = new UUID(7, number);
    }

    Optional<MemberEpoch> self() {
        return Optional.of(new MemberEpoch(id, Math.max(epoch, 0)));
    }

    GroupHeartbeatRequest.Builder request() {
        return SimulatedGroups.heartbeatRequest(id, epoch, owned)
                .setIdleMs(idleMs)
                .setProgressTimeoutMs(progressTimeoutMs);
    }

    CompletableFuture<GroupHeartbeatResponse> heartbeat() {
        return SimulatedGroups.send(groups.coordinator(), request());
    }

    CompletableFuture<Boolean> awaitAssignmentChange() {
        return groups.coordinator().awaitAssignmentChange(SimulatedGroups.GROUP, id, Duration.ofHours(1));
    }

    /** Waits for the response to a heartbeat and applies it. Returns the new assignment, if there is one. */
    Optional<Set<PartitionId>> apply(CompletableFuture<GroupHeartbeatResponse> pending) {
        Optional<ErrorCode> error = groups.awaitError(pending);
        if (error.filter(FENCED::contains).isPresent()) {
            epoch = GroupCoordinator.JOIN_EPOCH;
            owned = Set.of();
        }
        if (error.isPresent()) {
            return Optional.empty();
        }
        GroupHeartbeatResponse response = pending.join();
        epoch = Math.max(0, response.getMemberEpoch());
        if (!response.hasAssignment()) {
            return Optional.empty();
        }
        owned = Assignments.partitions(response.getAssignment().getTopicsList());
        return Optional.of(owned);
    }
}
