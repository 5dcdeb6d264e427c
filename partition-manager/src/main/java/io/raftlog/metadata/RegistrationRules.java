package io.raftlog.metadata;

import io.raftlog.metadata.v1.RegisterNode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;

/**
 * Decides about registrations of nodes.
 *
 * <p>Confined to one decision.
 */
final class RegistrationRules {
    /**
     * Every node is a voter of the metadata group, and more than five voters would slow it down without being safer.
     */
    static final int MAX_NODES = 5;

    private final MetadataDraft draft;

    RegistrationRules(MetadataDraft draft) {
        this.draft = draft;
    }

    Decision register(RegisterNode command) {
        RegisteredNode asked = MetadataCodec.fromProto(command);
        RegisteredNode known = draft.nodes().get(asked.nodeId());
        int level = draft.before().level();
        if (Math.max(1, command.getNewestLevel()) < level) {
            return refuse(
                    ErrorCode.VERSION_TOO_OLD,
                    "the cluster is at level " + level + ", and node " + asked.nodeId()
                            + " runs a version that does not know it",
                    "install the version that the other nodes run, see raftlog cluster upgrade");
        }
        if (known != null && !known.raftAddress().equals(asked.raftAddress())) {
            return refuse(
                    ErrorCode.CONFIG_BROKEN,
                    "node " + asked.nodeId() + " registered with Raft address " + known.raftAddress() + ", not "
                            + asked.raftAddress() + ": its Raft groups use the first one",
                    "set its address in cluster.nodes back to " + known.raftAddress());
        }
        for (RegisteredNode other : draft.nodes().values()) {
            if (other.nodeId() != asked.nodeId() && other.raftAddress().equals(asked.raftAddress())) {
                return refuse(
                        ErrorCode.CONFIG_BROKEN,
                        "Raft address " + asked.raftAddress() + " is that of node " + other.nodeId() + " already",
                        "give node " + asked.nodeId() + " an address of its own");
            }
        }
        if (known != null && !known.directoryId().equals(asked.directoryId())) {
            return new ReplacedNodeRules(draft).directoryReplaced(asked);
        }
        if (draft.membership().lostMetadata().containsKey(asked.nodeId())) {
            return new ReplacedNodeRules(draft).heldOff(asked);
        }
        if (draft.membership().removed().containsKey(asked.nodeId())) {
            return new ReplacedNodeRules(draft).comesBack(asked);
        }
        if (known == null && draft.nodes().size() >= MAX_NODES) {
            return refuse(
                    ErrorCode.LIMIT_EXCEEDED,
                    "the cluster has " + draft.nodes().size() + " nodes; it can have " + MAX_NODES,
                    "remove one that is not needed: raftlog node remove N");
        }
        if (asked.equals(known)) {
            return draft.done();
        }
        draft.register(asked);
        // Replicas that had no other node so far can move to the new one.
        return new ReplicaMoves(draft).settled();
    }

    private Decision refuse(ErrorCode code, String message, String hint) {
        return draft.refused(new Refusal(code, message, hint));
    }
}
