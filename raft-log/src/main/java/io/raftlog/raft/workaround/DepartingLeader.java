package io.raftlog.raft.workaround;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Handles the snapshot request of a leader whose last configuration removes it (Raft §6).
 *
 * <p>Defect: such a request throws halfway, and the replica then refuses all appends until its next restart.
 * Ratis 3.3.1 · Upstream: none found · Tests: {@code PeerCallsTest}, {@code HostilePeersTest}
 *
 * <p>Confined to the replica's strand.
 */
public final class DepartingLeader {
    private DepartingLeader() {}

    /** Passes a request to Ratis, without its configuration if that lacks the leader. A seed still brings that configuration. */
    public static InstallSnapshotReplyProto installSnapshot(
            RaftServer.Division replica, InstallSnapshotRequestProto request) throws IOException {
        var server = (RaftServerImpl) replica;
        if (!removesLeader(request)) {
            return server.installSnapshot(request);
        }
        InstallSnapshotReplyProto reply = server.installSnapshot(
                request.toBuilder().clearLastRaftConfigurationLogEntryProto().build());
        if (reply.getResult() == InstallSnapshotResult.SNAPSHOT_INSTALLED) {
            // With the seed's position and older members, this replica could win the votes of removed ones.
            LogEntryProto members = request.getLastRaftConfigurationLogEntryProto();
            server.notifyTruncatedLogEntry(members);
            server.getState().setRaftConf(members);
        }
        return reply;
    }

    private static boolean removesLeader(InstallSnapshotRequestProto request) {
        ByteString leader = request.getServerRequest().getRequestorId();
        return request.hasLastRaftConfigurationLogEntryProto()
                && request.getLastRaftConfigurationLogEntryProto().getConfigurationEntry().getPeersList().stream()
                        .noneMatch(peer -> peer.getId().equals(leader));
    }
}
