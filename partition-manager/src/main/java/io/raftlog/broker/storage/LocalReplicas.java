package io.raftlog.broker.storage;

import io.raftlog.model.PartitionId;
import java.io.IOException;
import java.util.Set;

/** The files of this node's replicas. */
public interface LocalReplicas {
    /** The partitions that have files on this node, open or not. */
    Set<PartitionId> onDisk() throws IOException;

    /** Makes the replica available to requests. Called once its Raft group is open. */
    void serve(PartitionId id);

    /** Makes the replica unavailable to requests. Called before its Raft group is closed. */
    void retire(PartitionId id);

    /** Takes away the files of a replica whose group is closed. {@link RetiredCopies} deletes them once that is safe. */
    void discard(PartitionId id) throws IOException;
}
