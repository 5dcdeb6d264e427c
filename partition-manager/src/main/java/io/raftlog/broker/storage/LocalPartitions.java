package io.raftlog.broker.storage;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import java.util.Collection;
import java.util.Optional;

/**
 * The partitions whose replicas this node holds.
 *
 * <p>Thread-safe.
 */
public interface LocalPartitions {
    Optional<LocalPartition> find(PartitionId id);

    Collection<LocalPartition> all();
}
