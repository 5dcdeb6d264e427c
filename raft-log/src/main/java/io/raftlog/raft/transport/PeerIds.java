package io.raftlog.raft.transport;

import io.raftlog.raft.RaftMember;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Converts between node ids and Ratis' peer ids: node 3 is peer {@code n3}. */
public final class PeerIds {
    private PeerIds() {}

    public static RaftPeerId of(int nodeId) {
        return RaftPeerId.valueOf("n" + nodeId);
    }

    public static int nodeId(RaftPeerId peer) {
        return parse(peer.toByteString());
    }

    public static Set<Integer> nodeIds(Collection<RaftPeer> peers) {
        return peers.stream().map(peer -> nodeId(peer.getId())).collect(Collectors.toSet());
    }

    /**
     * Returns the node id in a peer id from the network, or 0 if the bytes are not a valid peer id. Invalid bytes must
     * not be passed to {@link RaftPeerId#valueOf}, which caches every id forever.
     */
    static int parse(ByteString peer) {
        if (peer.size() < 2 || peer.byteAt(0) != 'n' || peer.byteAt(1) == '0') {
            return 0;
        }
        long nodeId = 0;
        for (int i = 1; i < peer.size(); i++) {
            int digit = peer.byteAt(i) - '0';
            nodeId = 10 * nodeId + digit;
            if (digit < 0 || digit > 9 || nodeId > Integer.MAX_VALUE) {
                return 0;
            }
        }
        return (int) nodeId;
    }

    /**
     * Builds a Ratis group. All peers have the same priority, because Ratis would refuse to transfer leadership to a
     * peer with a lower one.
     */
    public static RaftGroup group(UUID groupId, List<RaftMember> members) {
        return RaftGroup.valueOf(
                RaftGroupId.valueOf(groupId),
                members.stream().map(PeerIds::peer).toList());
    }

    /**
     * Builds the initial configuration for a joining node, which starts as a listener. It does not vote until a
     * configuration entry makes it a voter.
     */
    public static RaftGroup groupToJoin(UUID groupId, List<RaftMember> voters, RaftMember joining) {
        Stream<RaftPeer> others = voters.stream()
                .filter(voter -> voter.nodeId() != joining.nodeId())
                .map(PeerIds::peer);
        RaftPeer listener = RaftPeer.newBuilder(peer(joining))
                .setStartupRole(RaftPeerRole.LISTENER)
                .build();
        return RaftGroup.valueOf(
                RaftGroupId.valueOf(groupId),
                Stream.concat(others, Stream.of(listener)).toList());
    }

    public static RaftPeer peer(RaftMember member) {
        return RaftPeer.newBuilder()
                .setId(of(member.nodeId()))
                .setAddress(member.address().toString())
                .build();
    }
}
