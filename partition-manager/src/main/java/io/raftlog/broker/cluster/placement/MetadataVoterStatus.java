package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Reports a notice while this node should vote in the metadata group, but does not. A node becomes a voter only after
 * it has caught up. Until then, the group tolerates fewer failures than the number of nodes suggests.
 *
 * <p>Thread-safe.
 */
public final class MetadataVoterStatus {
    private final int nodeId;
    private final UUID group;
    private final RaftGroups groups;
    private final Supplier<MetadataImage> metadata;
    private final BooleanSupplier shouldVote;

    public MetadataVoterStatus(
            int nodeId, UUID group, RaftGroups groups, Supplier<MetadataImage> metadata, BooleanSupplier shouldVote) {
        this.nodeId = nodeId;
        this.group = group;
        this.groups = groups;
        this.metadata = metadata;
        this.shouldVote = shouldVote;
    }

    public List<StatusNotice> notices() {
        boolean votes = groups.membership(group)
                .filter(members -> members.voters().contains(nodeId))
                .isPresent();
        return votes
                        || !shouldVote.getAsBoolean()
                        || metadata.get().node(nodeId).isEmpty()
                ? List.of()
                : List.of(new StatusNotice(
                        ErrorCode.NOT_READY,
                        "node " + nodeId
                                + " is not a voter of the metadata group yet: it will be once it has caught up",
                        "no action is needed, but do not stop another node until then",
                        Severity.PROBLEM));
    }
}
