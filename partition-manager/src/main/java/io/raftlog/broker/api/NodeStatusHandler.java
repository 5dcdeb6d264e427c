package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.liveness.PeerHealth;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Describes this node, also while it starts or stops.
 *
 * <p>Thread-safe.
 */
public final class NodeStatusHandler {
    /** The part that does not change while the node runs. */
    public record Identity(int nodeId, String clusterId, String version, long pid) {}

    private final Identity identity;
    private final LocalPartitions partitions;
    private final MetadataAccess metadata;
    private final BooleanSupplier ready;
    private final Supplier<List<StatusNotice>> notices;
    private final Supplier<List<PeerHealth>> peers;
    private final Supplier<Map<PartitionId, String>> quarantined;
    private final InstantSource clock;
    private final Instant startedAt;

    public NodeStatusHandler(
            Identity identity,
            LocalPartitions partitions,
            MetadataAccess metadata,
            BooleanSupplier ready,
            Supplier<List<StatusNotice>> notices,
            Supplier<List<PeerHealth>> peers,
            Supplier<Map<PartitionId, String>> quarantined,
            InstantSource clock) {
        this.identity = identity;
        this.partitions = partitions;
        this.metadata = metadata;
        this.ready = ready;
        this.notices = notices;
        this.peers = peers;
        this.quarantined = quarantined;
        this.clock = clock;
        this.startedAt = clock.instant();
    }

    public LocalNodeStatus handle() {
        return new LocalNodeStatus(
                identity.nodeId(),
                identity.clusterId(),
                identity.version(),
                Duration.between(startedAt, clock.instant()),
                identity.pid(),
                ready.getAsBoolean(),
                metadata.leaderId(),
                partitions.all().stream()
                        .sorted(Comparator.comparing((LocalPartition partition) ->
                                        partition.id().topicId())
                                .thenComparing(partition -> partition.id().partition()))
                        .flatMap(partition ->
                                partition
                                        .status()
                                        .map(status -> new LocalNodeStatus.Replica(partition.id(), status))
                                        .stream())
                        .toList(),
                notices.get(),
                peers.get(),
                quarantined.get());
    }
}
