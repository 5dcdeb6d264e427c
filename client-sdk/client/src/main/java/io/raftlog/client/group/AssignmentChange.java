package io.raftlog.client.group;

import io.raftlog.client.routing.Failure;
import io.raftlog.model.PartitionId;
import java.util.Set;

/**
 * A change of the consumer's assignment. The consumer must apply changes in the order in which they arrive.
 *
 * <p>Immutable.
 */
public sealed interface AssignmentChange {
    /** Read these partitions from now on. */
    record Assigned(Set<PartitionId> partitions) implements AssignmentChange {
        public Assigned {
            partitions = Set.copyOf(partitions);
        }
    }

    /** Stop reading these partitions, commit, then release them: they are assigned to another member. */
    record Revoked(Set<PartitionId> partitions) implements AssignmentChange {
        public Revoked {
            partitions = Set.copyOf(partitions);
        }
    }

    /**
     * The group has removed this member. Others may read these partitions already, and commits for them are refused.
     */
    record Lost(Set<PartitionId> partitions, Failure why) implements AssignmentChange {
        public Lost {
            partitions = Set.copyOf(partitions);
        }
    }

    /** The coordinator has refused this member with a non-retriable error. */
    record Refused(Failure why) implements AssignmentChange {}
}
