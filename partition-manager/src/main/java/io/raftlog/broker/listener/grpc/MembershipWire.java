package io.raftlog.broker.listener.grpc;

import io.raftlog.broker.api.ClusterStatus;
import io.raftlog.broker.api.MembershipHandler;
import io.raftlog.broker.api.NodeStateRequest;
import io.raftlog.broker.api.ReplicaMoveStatus;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.Reassignment;
import io.raftlog.protocol.v1.ChangeNodeRequest;
import io.raftlog.protocol.v1.MoveReplicasRequest;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.raft.RaftMember;
import java.util.List;

/** Converts the messages about moves of replicas and states of nodes. */
final class MembershipWire {
    private MembershipWire() {}

    static List<MembershipHandler.Target> targets(MoveReplicasRequest request) {
        return request.getMovesList().stream()
                .map(move -> new MembershipHandler.Target(move.getTopic(), move.getPartition(), move.getToList()))
                .toList();
    }

    static NodeStateRequest change(ChangeNodeRequest request) {
        return switch (request.getChange()) {
            case DRAIN -> NodeStateRequest.DRAIN;
            case UNDRAIN -> NodeStateRequest.UNDRAIN;
            case REMOVE -> NodeStateRequest.REMOVE;
            case REMOVE_WITH_REPLICAS -> NodeStateRequest.REMOVE_WITH_REPLICAS;
            case CHANGE_UNKNOWN, UNRECOGNIZED ->
                throw new InvalidRequestException("a change of a node that this version does not know");
        };
    }

    static List<io.raftlog.protocol.v1.ReplicaMove> moves(List<ReplicaMoveStatus> moves) {
        return moves.stream().map(MembershipWire::move).toList();
    }

    private static io.raftlog.protocol.v1.ReplicaMove move(ReplicaMoveStatus move) {
        io.raftlog.protocol.v1.ReplicaMove.Builder wire = io.raftlog.protocol.v1.ReplicaMove.newBuilder()
                .setTopic(move.topic())
                .setPartition(move.partition())
                .addAllFrom(move.from())
                .addAllTo(move.to());
        move.step()
                .ifPresent(step -> wire.setIncoming(step.incoming())
                        .setOutgoing(step.outgoing())
                        .setPhase(phase(step.phase())));
        return wire.build();
    }

    private static io.raftlog.protocol.v1.ReplicaMove.Phase phase(Reassignment.Phase phase) {
        return switch (phase) {
            case QUEUED -> io.raftlog.protocol.v1.ReplicaMove.Phase.QUEUED;
            case ADDING -> io.raftlog.protocol.v1.ReplicaMove.Phase.COPYING;
            case REVERTING -> io.raftlog.protocol.v1.ReplicaMove.Phase.REVERTING;
            case REMOVING -> io.raftlog.protocol.v1.ReplicaMove.Phase.REMOVING;
            case WIPING -> io.raftlog.protocol.v1.ReplicaMove.Phase.WIPING;
        };
    }

    static NodeInfo node(ClusterStatus.MemberNode member) {
        return CommonWire.node(member.node()).toBuilder()
                .setState(state(member.state()))
                .build();
    }

    static NodeInfo awaited(RaftMember founder) {
        return NodeInfo.newBuilder()
                .setNodeId(founder.nodeId())
                .setHost(founder.address().host())
                .setPort(founder.address().port())
                .build();
    }

    private static NodeInfo.State state(NodeState state) {
        return switch (state) {
            case ACTIVE -> NodeInfo.State.ACTIVE;
            case DRAINING -> NodeInfo.State.DRAINING;
            case LEAVING -> NodeInfo.State.LEAVING;
        };
    }
}
