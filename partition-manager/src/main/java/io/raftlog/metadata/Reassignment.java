package io.raftlog.metadata;

import io.raftlog.model.PartitionId;
import java.util.List;

/**
 * A change of a partition's replicas in progress. Several replicas are moved one at a time.
 *
 * <pre>
 * a move, from outgoing to incoming:      QUEUED → ADDING → done, or again for the next replica
 * a cancelled move:                       ADDING → REVERTING → ended
 * a rebuild, where both are the same:     REMOVING → WIPING → QUEUED → ADDING → done
 * </pre>
 *
 * <p>The group's leader executes ADDING, REVERTING and REMOVING, and reports each when it is committed in the group.
 * The node whose replica is rebuilt executes WIPING. Every step is idempotent and may be reported twice, so a new
 * leader can continue at any point. Immutable.
 *
 * @param target the nodes that are to hold the partition in the end; the first is the preferred leader
 */
public record Reassignment(PartitionId partition, List<Integer> target, int incoming, int outgoing, Phase phase) {
    /** The next step. */
    public enum Phase {
        /** The reassignment waits for its turn: the number of concurrent copies is limited, to save bandwidth. */
        QUEUED,
        /** The incoming node catches up as a listener, then replaces the outgoing one as a voter. */
        ADDING,
        /** The incoming node is removed from the group again. */
        REVERTING,
        /** The lost or damaged replica is removed from its group. */
        REMOVING,
        /** The replica is no longer in the group; its node deletes the files. */
        WIPING
    }

    public Reassignment {
        target = List.copyOf(target);
    }

    /** Whether a replica is rebuilt on its own node. */
    public boolean isRebuild() {
        return incoming == outgoing;
    }

    public boolean involves(int nodeId) {
        return incoming == nodeId || outgoing == nodeId;
    }

    /** Whether records may be copied. The number of such reassignments is limited. */
    boolean isCopying() {
        return phase == Phase.ADDING || phase == Phase.REVERTING;
    }

    /** The same reassignment in another phase. */
    public Reassignment in(Phase next) {
        return new Reassignment(partition, target, incoming, outgoing, next);
    }
}
