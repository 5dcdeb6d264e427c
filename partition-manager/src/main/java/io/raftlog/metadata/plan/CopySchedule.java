package io.raftlog.metadata.plan;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.Reassignment;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Chooses the queued moves that start now. Copies are limited by the bytes in flight at their receiver and at their
 * source, and not in the cluster as a whole. The partitions with the fewest live replicas go first.
 *
 * <p>An instance is used for a single round.
 */
public final class CopySchedule {
    /** A node gets another copy while it receives fewer bytes than this: 2 large replicas, or 8 small ones. */
    private static final long MAX_RECEIVING_BYTES = 1L << 30;
    /** A node sends another copy while it sends fewer bytes than this: 4 large replicas, or 16 small ones. */
    private static final long MAX_SENDING_BYTES = 2L << 30;
    /** The least that a copy counts, because even an empty one opens a Raft group and changes its members. */
    private static final long MIN_COPY_BYTES = 128L << 20;
    /** The most that a copy counts, so that one huge replica does not block its nodes. Also used for unknown sizes. */
    private static final long MAX_COPY_BYTES = 512L << 20;

    /** @param live how many replicas respond if some are missing, and otherwise {@link Integer#MAX_VALUE} */
    private record Copy(Reassignment step, int source, long bytes, int live) {}

    private static final Comparator<Copy> BY_PRIORITY = Comparator.comparingInt(Copy::live)
            .thenComparing(copy -> copy.step().reason() == Reassignment.Reason.BALANCE);

    private final MetadataImage image;
    private final PlanInputs inputs;
    private final Map<Integer, Long> receiving = new HashMap<>();
    private final Map<Integer, Long> sending = new HashMap<>();
    /** The disk space that the copies in flight need on each receiver. */
    private final Map<Integer, Long> reserved = new HashMap<>();

    private CopySchedule(MetadataImage image, PlanInputs inputs) {
        this.image = image;
        this.inputs = inputs;
    }

    /** Returns the queued reassignments to start, in order of priority. */
    public static List<Reassignment> startable(MetadataImage image, PlanInputs inputs) {
        return new CopySchedule(image, inputs).choose();
    }

    private List<Reassignment> choose() {
        List<Copy> queued = new ArrayList<>();
        for (Reassignment step : image.membership().reassignments().values()) {
            if (step.phase() == Reassignment.Phase.QUEUED && !isHeld(step) && mayStart(step)) {
                queued.add(copy(step));
            } else if (step.phase() == Reassignment.Phase.ADDING && !inputs.lacksMajority(voters(step))) {
                count(copy(step));
            }
        }
        queued.sort(BY_PRIORITY);
        List<Reassignment> started = new ArrayList<>();
        for (Copy copy : queued) {
            if (copy.step().incoming().stream().allMatch(receiver -> fits(copy, receiver))) {
                count(copy);
                started.add(copy.step());
            }
        }
        return started;
    }

    private boolean isHeld(Reassignment step) {
        // An operator who removes a down node meanwhile has asked for the move.
        boolean automatic = step.reason() == Reassignment.Reason.BALANCE
                || (step.reason() == Reassignment.Reason.NODE_DOWN
                        && step.outgoing().stream()
                                .anyMatch(nodeId -> image.membership().state(nodeId) == NodeState.DOWN));
        return image.membership().isPaused(step) || (inputs.networkFault() && automatic);
    }

    private boolean mayStart(Reassignment step) {
        if (step.isResize()
                && step.incoming().stream()
                        .anyMatch(nodeId -> image.membership().hasLeft(step.partition(), nodeId))) {
            return false; // The node first deletes the replica that it had before.
        }

        // While a move is queued, a repair can still choose another receiver.
        return (!step.yieldsToRepair() || inputs.mayReceive(step)) && !inputs.lacksMajority(voters(step));
    }

    private boolean fits(Copy copy, int receiver) {
        long needed =
                reserved.getOrDefault(receiver, 0L) + inputs.sizeOf(copy.step().partition());
        return receiving.getOrDefault(receiver, 0L) < MAX_RECEIVING_BYTES
                && sending.getOrDefault(copy.source(), 0L) < MAX_SENDING_BYTES
                && (!(copy.step().yieldsToRepair() || copy.step().isResize()) || needed < inputs.roomOn(receiver));
    }

    private void count(Copy copy) {
        for (int receiver : copy.step().incoming()) {
            reserved.merge(receiver, inputs.sizeOf(copy.step().partition()), Long::sum);
            receiving.merge(receiver, copy.bytes(), Long::sum);
        }
        // The leader copies to one receiver at a time.
        if (!inputs.responding(copy.step().incoming()).isEmpty()) {
            sending.merge(copy.source(), copy.bytes(), Long::sum);
        }
    }

    private Copy copy(Reassignment step) {
        List<Integer> live = inputs.responding(voters(step));
        int replicationFactor = image.replicationFactor(step.partition());
        long size = inputs.sizes().getOrDefault(step.partition(), MAX_COPY_BYTES);
        return new Copy(
                step,
                source(step, live),
                Math.max(MIN_COPY_BYTES, Math.min(size, MAX_COPY_BYTES)),
                live.size() < replicationFactor ? live.size() : Integer.MAX_VALUE);
    }

    /** The leader sends the copy. If its own replica moves, it hands the partition to another replica first. */
    private int source(Reassignment step, List<Integer> live) {
        int leader = inputs.leaders().applyAsInt(step.partition());
        return !step.outgoing().contains(leader) && live.contains(leader)
                ? leader
                : live.stream()
                        .filter(nodeId -> !step.outgoing().contains(nodeId))
                        .findFirst()
                        .or(() -> step.outgoing().stream().findFirst())
                        .orElse(Reassignment.NO_NODE);
    }

    /** The voters before the copy. A replica that is being rebuilt has left its group. */
    private List<Integer> voters(Reassignment step) {
        return image.replicas(step.partition()).stream()
                .filter(nodeId -> !step.adds(nodeId))
                .toList();
    }
}
