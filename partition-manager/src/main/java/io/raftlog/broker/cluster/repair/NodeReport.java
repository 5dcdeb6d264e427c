package io.raftlog.broker.cluster.repair;

import io.raftlog.model.PartitionId;
import java.util.Collections;
import java.util.Map;

/**
 * What a node knows about itself and the others, and the metadata does not.
 *
 * <p>Immutable, if the creator does not change {@code sizes}, which is too large to copy.
 *
 * @param roomBytes how many more bytes of replicas the node may receive
 * @param silenceMs the time since the last heartbeat of each node that the reporting node does not hear
 * @param sizes the bytes of each of its replicas
 */
public record NodeReport(boolean ready, long roomBytes, Map<Integer, Long> silenceMs, Map<PartitionId, Long> sizes) {
    public NodeReport {
        silenceMs = Map.copyOf(silenceMs);
        sizes = Collections.unmodifiableMap(sizes);
    }
}
