package io.raftlog.raft.simulation;

import io.raftlog.raft.transport.PeerIds;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;

/**
 * The voters of a configuration, as sorted node ids.
 *
 * @param previous empty unless the configuration is a joint one
 */
record Members(List<Integer> current, List<Integer> previous) {
    static Members of(LogEntryProto entry) {
        return new Members(
                ids(entry.getConfigurationEntry().getPeersList().stream().map(Members::idOf)),
                ids(entry.getConfigurationEntry().getOldPeersList().stream().map(Members::idOf)));
    }

    static Members of(RaftConfiguration inUse) {
        return new Members(
                ids(inUse.getCurrentPeers().stream().map(RaftPeer::getId)),
                ids(inUse.getPreviousPeers().stream().map(RaftPeer::getId)));
    }

    private static RaftPeerId idOf(RaftPeerProto peer) {
        return RaftPeerId.valueOf(peer.getId());
    }

    private static List<Integer> ids(Stream<RaftPeerId> peers) {
        return peers.map(PeerIds::nodeId).sorted().toList();
    }

    boolean haveQuorum(IntPredicate agrees) {
        return isMajority(current, agrees) && (previous.isEmpty() || isMajority(previous, agrees));
    }

    private static boolean isMajority(List<Integer> voters, IntPredicate agrees) {
        int missing = voters.size() / 2 + 1;
        for (int i = 0; i < voters.size() && missing > 0; i++) {
            missing -= agrees.test(voters.get(i)) ? 1 : 0;
        }
        return missing == 0;
    }

    @Override
    public String toString() {
        return previous.isEmpty() ? current.toString() : previous + "+" + current;
    }
}
