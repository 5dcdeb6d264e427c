package io.raftlog.client.internal.group;

import io.raftlog.client.internal.routing.Failure;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The state machine of one group member. It tracks the member's partitions and the last response, and decides the next
 * heartbeat. It does no I/O and starts no threads.
 *
 * <pre>
 *  JOINING ──accepted──► MEMBER ──fenced──► FENCED ──all released──► JOINING
 *     └───────leave──────────┴─────────────────┴──────────────────► LEAVING ──► GONE
 *  any phase ──non-retriable refusal──► REFUSED
 * </pre>
 *
 * <p>Confined to the loop of its {@link GroupSession}.
 */
final class GroupSessionState {
    enum Phase {
        JOINING,
        MEMBER,
        FENCED,
        LEAVING,
        GONE,
        REFUSED
    }

    /**
     * The maximum number of consecutive partial heartbeats, which omit unchanged fields. A full heartbeat is then sent,
     * in case the coordinator has lost state.
     */
    private static final int MAX_PARTIAL_HEARTBEATS = 10;

    private GroupSubscription subscription;
    private Phase phase = Phase.JOINING;
    private int epoch = MemberHeartbeat.JOIN;
    private Set<PartitionId> target = Set.of();
    private final Set<PartitionId> held = new HashSet<>();
    private final Set<PartitionId> releasing = new HashSet<>();

    /**
     * The last heartbeat that the coordinator certainly received; empty if the member is not sure what the coordinator
     * has received.
     */
    private Optional<MemberHeartbeat> acknowledged = Optional.empty();

    /** The number of partial heartbeats since the last full one. */
    private int partialHeartbeats;

    GroupSessionState(GroupSubscription subscription) {
        this.subscription = subscription;
    }

    Phase phase() {
        return phase;
    }

    /** Returns the member epoch from the last response, or 0 before the first response. Fencing does not reset it. */
    int epoch() {
        return epoch;
    }

    /** The partitions that the member is reading, or has stopped reading but not yet released. */
    Set<PartitionId> held() {
        return Set.copyOf(held);
    }

    /** The next heartbeat; empty if there is nothing to send. */
    Optional<MemberHeartbeat> heartbeat() {
        return switch (phase) {
            case JOINING ->
                Optional.of(
                        new MemberHeartbeat(MemberHeartbeat.JOIN, MemberHeartbeat.Extent.ALL, subscription, Set.of()));
            case MEMBER -> Optional.of(new MemberHeartbeat(epoch, extent(), subscription, held));
            case LEAVING ->
                Optional.of(new MemberHeartbeat(epoch, MemberHeartbeat.Extent.ALIVE, subscription, Set.of()));
            case FENCED, GONE, REFUSED -> Optional.empty();
        };
    }

    private MemberHeartbeat.Extent extent() {
        if (partialHeartbeats >= MAX_PARTIAL_HEARTBEATS
                || acknowledged
                        .filter(last -> last.subscription().equals(subscription))
                        .isEmpty()) {
            return MemberHeartbeat.Extent.ALL;
        }
        return acknowledged.filter(last -> last.held().equals(held)).isEmpty()
                ? MemberHeartbeat.Extent.HELD
                : MemberHeartbeat.Extent.ALIVE;
    }

    /** Whether the next heartbeat should be sent now instead of after the interval. */
    boolean needsImmediateHeartbeat() {
        return phase != Phase.MEMBER
                || acknowledged
                        .filter(last ->
                                last.held().equals(held) && last.subscription().equals(subscription))
                        .isEmpty();
    }

    /**
     * Makes the next heartbeat a full one, so that the coordinator responds with the full assignment. This is needed
     * when the coordinator and the member may disagree on the owned partitions. For example, a heartbeat that timed out
     * can arrive late and release partitions that the member has since been assigned again.
     */
    void requestFullHeartbeat() {
        partialHeartbeats = MAX_PARTIAL_HEARTBEATS;
    }

    List<AssignmentChange> onResponse(MemberHeartbeat heartbeat, int newEpoch, Optional<Set<PartitionId>> assignment) {
        if (heartbeat.isLeave()) {
            phase = Phase.GONE;
            return List.of();
        }
        if (phase != Phase.JOINING && phase != Phase.MEMBER) {
            return List.of();
        }
        phase = Phase.MEMBER;
        epoch = newEpoch;
        acknowledged = Optional.of(heartbeat);
        partialHeartbeats = heartbeat.extent() == MemberHeartbeat.Extent.ALL ? 0 : partialHeartbeats + 1;
        assignment.ifPresent(all -> target = Set.copyOf(all));
        return reconcile();
    }

    List<AssignmentChange> failed(MemberHeartbeat heartbeat, Failure failure) {
        if (heartbeat.isLeave()) {
            if (isFencing(failure)) {
                phase = Phase.GONE;
            }
            return List.of();
        }
        if (phase != Phase.JOINING && phase != Phase.MEMBER) {
            return List.of();
        }
        acknowledged = Optional.empty();
        if (isFencing(failure)) {
            return phase == Phase.MEMBER ? fenced(failure) : List.of();
        }
        if (!failure.allowsIdempotentRetry()) {
            return refused(failure);
        }
        return List.of();
    }

    private static boolean isFencing(Failure failure) {
        return switch (failure.code()) {
            case UNKNOWN_MEMBER, STALE_MEMBER_EPOCH, UNKNOWN_GROUP -> true;
            default -> false;
        };
    }

    private List<AssignmentChange> fenced(Failure why) {
        Set<PartitionId> lost = Set.copyOf(held);
        target = Set.of();
        releasing.clear();
        releasing.addAll(held);
        phase = held.isEmpty() ? Phase.JOINING : Phase.FENCED;
        return lost.isEmpty() ? List.of() : List.of(new AssignmentChange.Lost(lost, why));
    }

    private List<AssignmentChange> refused(Failure why) {
        List<AssignmentChange> changes = new ArrayList<>(fenced(why));
        phase = Phase.REFUSED;
        changes.add(new AssignmentChange.Refused(why));
        return changes;
    }

    /** Records that the consumer has released these partitions and will commit no more offsets for them. */
    List<AssignmentChange> released(Set<PartitionId> partitions) {
        for (PartitionId each : partitions) {
            if (releasing.remove(each)) {
                held.remove(each);
            }
        }
        if (phase == Phase.FENCED && held.isEmpty()) {
            phase = Phase.JOINING;
        }
        return phase == Phase.MEMBER ? reconcile() : List.of();
    }

    void subscribe(GroupSubscription other) {
        subscription = other;
    }

    /** Starts leaving the group. The consumer must have stopped reading all partitions. */
    void leave(int leaveEpoch) {
        held.clear();
        releasing.clear();
        // A member that is joining or was fenced may still be registered at the coordinator, so it also sends a leave
        // request.
        phase = phase == Phase.REFUSED || phase == Phase.GONE ? Phase.GONE : Phase.LEAVING;
        epoch = leaveEpoch;
    }

    private List<AssignmentChange> reconcile() {
        List<AssignmentChange> changes = new ArrayList<>();
        Set<PartitionId> revoked = new HashSet<>(held);
        revoked.removeAll(target);
        revoked.removeAll(releasing);
        if (!revoked.isEmpty()) {
            releasing.addAll(revoked);
            changes.add(new AssignmentChange.Revoked(revoked));
        }
        Set<PartitionId> added = new HashSet<>(target);
        added.removeAll(held);
        if (!added.isEmpty()) {
            held.addAll(added);
            changes.add(new AssignmentChange.Assigned(added));
        }
        return changes;
    }
}
