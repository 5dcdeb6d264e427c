package io.raftlog.metadata;

import io.raftlog.metadata.v1.RegisterNode;
import io.raftlog.metadata.v1.ReserveNodeId;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * Applies the registration of a node, which may be new, restarted or previously removed, or may have a new data
 * directory.
 *
 * <p>An instance handles a single command.
 */
final class RegistrationRules {
    /**
     * The maximum cluster size. Every node exchanges heartbeats with every other one, which costs a thread and a connection
     * for each.
     */
    static final int MAX_NODES = 200;

    private final MetadataDraft draft;
    private final ReplicaMoves moves;

    RegistrationRules(MetadataDraft draft) {
        this.draft = draft;
        this.moves = new ReplicaMoves(draft);
    }

    Decision register(RegisterNode command) {
        RegisteredNode node = MetadataCodec.fromProto(command);
        RegisteredNode registered = draft.nodes().get(node.nodeId());
        int level = draft.before().level();
        if (command.getNewestLevel() < level) {
            return refuse(
                    ErrorCode.VERSION_TOO_OLD,
                    "the cluster is at level " + level + ", and node " + node.nodeId()
                            + " runs a version that does not support it",
                    "install the version that the other nodes run, see raftlog cluster upgrade");
        }
        if (registered != null && !registered.raftAddress().equals(node.raftAddress())) {
            if (!registered.directoryId().equals(node.directoryId())) {
                return draft.refused(node.idInUse(registered.raftAddress()));
            }
            return refuse(
                    ErrorCode.CONFIG_BROKEN,
                    "node " + node.nodeId() + " registered with Raft address " + registered.raftAddress() + ", not "
                            + node.raftAddress() + ": its Raft groups use the first one",
                    "set its address in cluster.nodes back to " + registered.raftAddress());
        }
        if (registered != null && !mayHaveRack(registered, command)) {
            return refuse(
                    ErrorCode.CONFIG_BROKEN,
                    "node " + node.nodeId() + " registered in rack " + registered.rack() + ", but now has "
                            + (node.rack().isEmpty() ? "no rack" : "rack " + node.rack())
                            + ": its replicas were placed for the first one",
                    "set node.rack back to " + registered.rack()
                            + "; if the change is intended, add node.rack.previous=" + registered.rack());
        }
        for (RegisteredNode other : draft.nodes().values()) {
            if (other.nodeId() != node.nodeId() && other.raftAddress().equals(node.raftAddress())) {
                return refuse(
                        ErrorCode.CONFIG_BROKEN,
                        "Raft address " + node.raftAddress() + " is already used by node " + other.nodeId(),
                        "give node " + node.nodeId() + " an address of its own");
            }
        }
        if (registered != null && !registered.directoryId().equals(node.directoryId())) {
            return directoryReplaced(node);
        }
        if (draft.membership().lostMetadata().containsKey(node.nodeId())) {
            markMetadataLost(node);
            return retryLater(node.nodeId());
        }
        if (draft.membership().reserved().containsKey(node.nodeId())) {
            draft.change(it -> it.release(node.nodeId()));
        }
        if (draft.membership().removed().containsKey(node.nodeId())) {
            return rejoin(node);
        }
        if (registered == null && draft.nodes().size() >= MAX_NODES) {
            return refuse(
                    ErrorCode.LIMIT_EXCEEDED,
                    "the cluster has " + draft.nodes().size() + " nodes; it can have " + MAX_NODES,
                    "remove one that is not needed: raftlog node remove N");
        }
        if (node.equals(registered)) {
            return draft.done();
        }
        if (command.getStartsEnforcing() && draft.nodes().isEmpty()) {
            draft.changeAccess(draft.before().access().enforcing(draft.before().version() + 1));
        }
        draft.register(node);
        return draft.done();
    }

    /** Reserves the id after the highest one in use, so that machines that are set up together get different ones. */
    Decision reserve(ReserveNodeId command) {
        NodeAddress address;
        try {
            address = NodeAddress.parse(command.getRaftAddress()).requireDialable();
        } catch (IllegalArgumentException e) {
            return refuse(ErrorCode.INVALID_REQUEST, "the Raft address is not a valid host:port", "");
        }
        if (draft.before().nodeIdAt(address).isPresent()) {
            return draft.done();
        }
        SortedMap<Integer, String> reserved = draft.membership().reserved();
        int highest = Stream.concat(draft.nodes().keySet().stream(), reserved.keySet().stream())
                .reduce(Math.max(0, Math.min(command.getInitialNodes(), MAX_NODES)), Math::max);
        if (highest == Integer.MAX_VALUE) {
            return refuse(ErrorCode.LIMIT_EXCEEDED, "no node id follows " + highest, "set node.id to a free one");
        }
        if (reserved.size() >= MAX_NODES) {
            // The oldest reservation gives way. Its id is not handed out again, because higher ones remain.
            draft.change(it -> it.release(reserved.firstKey()));
        }
        draft.change(it -> it.reserve(highest + 1, address.toString()));
        return draft.done();
    }

    /** A node leaves its rack only on request, because a mistyped or lost setting would make the cluster move replicas. */
    private static boolean mayHaveRack(RegisteredNode registered, RegisterNode command) {
        String rack = registered.rack();
        return rack.isEmpty() || rack.equals(command.getRack()) || rack.equals(command.getPreviousRack());
    }

    /**
     * Handles a node that has lost its data directory and the replicas in it. The node is admitted once no Raft group
     * relies on the old directory, and must retry until then.
     */
    private Decision directoryReplaced(RegisteredNode node) {
        int nodeId = node.nodeId();
        markMetadataLost(node);
        boolean replaceable = true;
        for (Reassignment reassignment : draft.membership().reassignments().values()) {
            boolean isIncoming = reassignment.adds(nodeId);
            if (reassignment.isRebuild() && isIncoming) {
                moves.reassign(reassignment.in(Reassignment.Phase.REMOVING));
            } else if (isIncoming || draft.holds(reassignment.partition(), nodeId)) {
                // Other changes may need this node's replicas, so it must not wait for them. The start gate keeps its
                // empty replica from voting meanwhile.
                replaceable &= !reassignment.isRecovery();
                if ((reassignment.phase() == Reassignment.Phase.QUEUED && !reassignment.isRebuild())
                        || (isIncoming && reassignment.phase() == Reassignment.Phase.ADDING)) {
                    moves.cancel(reassignment);
                }
            }
        }
        if (replaceable) {
            draft.replaceDirectory(node);
            for (PartitionId partition : draft.partitionsOn(nodeId)) {
                // A single replica has no source for a rebuild. It serves again if its directory comes back.
                if (draft.membership().reassignment(partition).isEmpty()
                        && draft.replicas(partition).size() > 1) {
                    moves.rebuild(partition, nodeId);
                }
            }
        }
        return retryLater(nodeId);
    }

    /** Handles a removed node that registers again with its old id. */
    private Decision rejoin(RegisteredNode node) {
        if (node.directoryId().equals(draft.membership().removed().get(node.nodeId()))) {
            return refuse(
                    ErrorCode.NODE_REMOVED,
                    "node " + node.nodeId() + " was removed from the cluster; its data directory is obsolete",
                    "to rejoin the cluster, start it with an empty data.dir and cluster.state=existing");
        }
        draft.replaceDirectory(node);
        markMetadataLost(node);
        return retryLater(node.nodeId());
    }

    /**
     * Marks the node's metadata replica as lost. The node must leave the metadata group before it can be added again.
     */
    void markMetadataLost(RegisteredNode node) {
        if (!node.directoryId().equals(draft.membership().lostMetadata().get(node.nodeId()))) {
            draft.change(it -> it.loseMetadata(node.nodeId(), node.directoryId()));
        }
    }

    private Decision retryLater(int nodeId) {
        moves.settle();
        return draft.replied(new MetadataReply.Refused(new Refusal(
                ErrorCode.NOT_READY,
                "node " + nodeId + " came back with another data directory; the cluster first makes sure that no Raft"
                        + " group relies on the old one",
                "wait; see the progress: raftlog node list")));
    }

    private Decision refuse(ErrorCode code, String message, String hint) {
        return draft.refused(new Refusal(code, message, hint));
    }
}
