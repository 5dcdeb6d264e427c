package io.raftlog.metadata;

import io.raftlog.model.PartitionId;
import java.util.List;

/**
 * A change of a partition's replicas that is in progress. If several replicas move, they do so one at a time.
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
 * @param target the final replica nodes; the first is the preferred leader
 */
public record Reassignment(PartitionId partition, List<Integer> target, int incoming, int outgoing, Phase phase) {
    /** The step that the reassignment has to execute next. */
    public enum Phase {
        /** The reassignment is queued, because the number of concurrent copies is limited to save bandwidth. */
        QUEUED,
        /** The incoming node catches up as a non-voting member, and then replaces the outgoing node as a voter. */
        ADDING,
        /** The move was cancelled, and the incoming node is being removed from the group. */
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

    /** Whether this phase may copy records, and so counts against the limit of concurrent copies. */
    boolean isCopying() {
        return phase == Phase.ADDING || phase == Phase.REVERTING;
    }

    /** The same reassignment in another phase. */
    public Reassignment in(Phase next) {
        return new Reassignment(partition, target, incoming, outgoing, next);
    }
}
