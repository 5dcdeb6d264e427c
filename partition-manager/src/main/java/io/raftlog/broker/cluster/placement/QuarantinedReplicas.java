package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.Reassignment;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Reports the quarantined replicas of this node in the node's status.
 *
 * <p>Thread-safe.
 */
public final class QuarantinedReplicas {
    /** It is part of the message, because {@code cluster health} prints no hints. */
    private static final String WITHOUT_MAJORITY = "if its majority is lost for good, see raftlog cluster recover";

    private final int nodeId;
    private final Path raftDirectory;
    private final UUID metadataGroup;
    private final RaftGroups groups;
    private final Supplier<MetadataImage> metadata;

    public QuarantinedReplicas(
            int nodeId, Path raftDirectory, UUID metadataGroup, RaftGroups groups, Supplier<MetadataImage> metadata) {
        this.nodeId = nodeId;
        this.raftDirectory = raftDirectory;
        this.metadataGroup = metadataGroup;
        this.groups = groups;
        this.metadata = metadata;
    }

    /** The reason for each quarantine, by partition. */
    public Map<PartitionId, String> reasons() {
        var reasons = new HashMap<PartitionId, String>();
        groups.quarantined().forEach((group, reason) -> {
            // An older copy of the data directory may have replicas that have left this node since.
            if (!group.equals(metadataGroup) && !hasLeft(PartitionId.fromUuid(group))) {
                reasons.put(PartitionId.fromUuid(group), reason);
            }
        });
        return reasons;
    }

    private boolean hasLeft(PartitionId partition) {
        List<Integer> assigned = metadata.get().replicas(partition);
        return !assigned.isEmpty() && !assigned.contains(nodeId);
    }

    /** Returns a notice for each replica that is quarantined or being rebuilt. */
    public List<StatusNotice> notices() {
        MetadataImage image = metadata.get();
        Map<PartitionId, String> reasons = reasons();
        var partitions = new HashSet<>(reasons.keySet());
        image.membership().reassignments().values().stream()
                .filter(step -> step.isRebuild() && step.adds(nodeId))
                .forEach(step -> partitions.add(step.partition()));
        return partitions.stream()
                .map(partition -> notice(partition, Optional.ofNullable(reasons.get(partition)), image))
                .sorted(Comparator.comparing(StatusNotice::message))
                .toList();
    }

    private StatusNotice notice(PartitionId partition, Optional<String> reason, MetadataImage image) {
        Optional<Reassignment> rebuild =
                image.membership().reassignment(partition).filter(Reassignment::isRebuild);
        String what = "the replica of " + image.nameOf(partition) + " on node " + nodeId
                + reason.map(why -> " is quarantined: " + why).orElse(" has lost entries or was damaged");
        return new StatusNotice(
                ErrorCode.REPLICA_QUARANTINED,
                what + "; " + rebuild.map(QuarantinedReplicas::progress).orElse(WITHOUT_MAJORITY),
                (rebuild.isPresent() ? "no action is needed; see the progress: raftlog partition list" : hint())
                        + ". If a majority of its replicas is lost for good: raftlog cluster recover",
                Severity.PROBLEM);
    }

    private static String progress(Reassignment rebuild) {
        return switch (rebuild.phase()) {
            case REMOVING ->
                "it is being rebuilt: it is removed from its group as soon as the other replicas form a quorum; "
                        + WITHOUT_MAJORITY;
            case WIPING, QUEUED -> "it is being rebuilt: its data is deleted, and the copy is queued";
            case ADDING, REVERTING -> "it is being rebuilt: the partition's leader copies its data to it";
            case RECOVERING, RECREATING, SHRINKING -> throw new AssertionError(rebuild);
        };
    }

    private String hint() {
        return "it is rebuilt as soon as a majority of the partition's replicas is intact; its files are kept" + " in "
                + raftDirectory.resolve("quarantined") + " until then";
    }
}
