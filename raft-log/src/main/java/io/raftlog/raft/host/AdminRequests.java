package io.raftlog.raft.host;

import io.raftlog.raft.owner.OwnedReplicas;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Sends administrative requests to this node's own Raft server: open and close groups, change members and leaders.
 *
 * <p>Thread-safe.
 */
final class AdminRequests {
    private final RaftServer server;
    private final OwnedReplicas replicas;
    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();

    AdminRequests(RaftServer server, OwnedReplicas replicas) {
        this.replicas = replicas;
        this.server = server;
    }

    RaftClientReply add(RaftGroup group) throws IOException {
        // Do not let Ratis format (erase) the group's directory, because existing files hold this replica's votes.
        return server.groupManagement(GroupManagementRequest.newAdd(
                clientId, server.getId(), callIds.incrementAndGet(), group, /* format= */ false));
    }

    /** Makes Ratis forget a group that is closed, and keeps its files. */
    RaftClientReply remove(UUID groupId) throws IOException {
        return server.groupManagement(GroupManagementRequest.newRemove(
                clientId,
                server.getId(),
                callIds.incrementAndGet(),
                RaftGroupId.valueOf(groupId),
                /* deleteDirectory= */ false,
                /* renameDirectory= */ false));
    }

    /** Sets the group's voters to the peers of {@code group}. This node must be the leader. */
    CompletableFuture<RaftClientReply> setVoters(RaftGroup group) {
        try {
            return replicas.get(group.getGroupId())
                    .submit(new SetConfigurationRequest(
                            clientId,
                            server.getId(),
                            group.getGroupId(),
                            callIds.incrementAndGet(),
                            List.<RaftPeer>copyOf(group.getPeers())));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** @param successor the new leader; null to step down and let the other members elect a leader */
    CompletableFuture<RaftClientReply> transferLeadership(
            UUID groupId, @Nullable RaftPeerId successor, Duration timeout) {
        try {
            return replicas.get(RaftGroupId.valueOf(groupId))
                    .submit(new TransferLeadershipRequest(
                            clientId,
                            server.getId(),
                            RaftGroupId.valueOf(groupId),
                            callIds.incrementAndGet(),
                            successor,
                            timeout.toMillis()));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
