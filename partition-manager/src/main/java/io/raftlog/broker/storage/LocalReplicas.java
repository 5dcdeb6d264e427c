package io.raftlog.broker.storage;

import io.raftlog.model.PartitionId;
import java.io.IOException;
import java.util.Set;

/** The files of this node's replicas. */
public interface LocalReplicas {
    /** The partitions that have files on this node, open or not. */
    Set<PartitionId> onDisk() throws IOException;

    /** The replica's group is open: requests may use it. */
    void serve(PartitionId id);

    /** The replica's group is about to be closed: no request may use it from now on. */
    void retire(PartitionId id);

    /** Deletes the files of a replica whose group is closed. */
    void discard(PartitionId id) throws IOException;
}
