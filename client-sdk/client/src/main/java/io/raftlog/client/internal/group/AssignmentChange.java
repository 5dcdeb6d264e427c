package io.raftlog.client.internal.group;

import io.raftlog.client.internal.routing.Failure;
import io.raftlog.model.PartitionId;
import java.util.Set;

/**
 * A change of the consumer's assignment. The consumer must apply changes in the order in which they arrive.
 *
 * <p>Immutable.
 */
public sealed interface AssignmentChange {
    /** The partitions have been assigned to this member, and the consumer should start reading them. */
    record Assigned(Set<PartitionId> partitions) implements AssignmentChange {
        public Assigned {
            partitions = Set.copyOf(partitions);
        }
    }

    /**
     * The partitions are being reassigned to another member. The consumer must stop reading, commit, and release them.
     */
    record Revoked(Set<PartitionId> partitions) implements AssignmentChange {
        public Revoked {
            partitions = Set.copyOf(partitions);
        }
    }

    /**
     * The group has removed this member. Other members may already own the partitions, and commits for them are
     * refused.
     */
    record Lost(Set<PartitionId> partitions, Failure why) implements AssignmentChange {
        public Lost {
            partitions = Set.copyOf(partitions);
        }
    }

    /** The coordinator has refused this member with a non-retriable error. */
    record Refused(Failure why) implements AssignmentChange {}
}
