package io.raftlog.raft.host;

import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ratis.RatisGroup;
import io.raftlog.raft.transport.PeerIds;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/**
 * Changes the members of a group.
 *
 * <p>A new member becomes a voter in one step, with Ratis' staging: the leader sends it entries while it has no vote,
 * and appends the new configuration only once it has nearly caught up. Members that leave are removed in the same step.
 * New members are not added as Ratis listeners (non-voters) and then promoted, because Ratis 3.3.1 never regards a
 * promoted listener as caught up. If a later membership change failed, the leader would stop replicating to that
 * member.
 *
 * <p>Thread-safe.
 */
final class RatisMembership {
    private static final Duration STEP_DOWN_TIMEOUT = Duration.ofSeconds(1);

    private final RaftServer server;
    private final AdminRequests requests;
    private final LeadershipTransfers transfers;
    /** The groups in which this node, as leader, has a membership change in progress. */
    private final Set<UUID> changing = ConcurrentHashMap.newKeySet();

    RatisMembership(RaftServer server, AdminRequests requests, LeadershipTransfers transfers) {
        this.server = server;
        this.requests = requests;
        this.transfers = transfers;
    }

    /** The group's membership as this node knows it; throws if the group is not open. */
    RaftGroupMembership of(UUID groupId) throws IOException {
        RaftServer.Division division = server.getDivision(RaftGroupId.valueOf(groupId));
        RaftConfiguration known = division.getRaftConf();
        boolean stable = known.getPreviousPeers(RaftPeerRole.FOLLOWER).isEmpty()
                && known.getPreviousPeers(RaftPeerRole.LISTENER).isEmpty();
        boolean committed = division.getRaftLog().getLastCommittedIndex() >= known.getLogEntryIndex();
        Set<Integer> voters = PeerIds.nodeIds(known.getCurrentPeers(RaftPeerRole.FOLLOWER));
        List<RaftGroupStatus.Follower> joining = nonMembers(division);
        return new RaftGroupMembership(voters, stable && committed && !changing.contains(groupId), joining);
    }

    /**
     * Returns the replicas that the leader replicates to, but that are in neither the old nor the new configuration.
     */
    private static List<RaftGroupStatus.Follower> nonMembers(RaftServer.Division division) {
        RaftConfiguration known = division.getRaftConf();
        return RatisGroup.followersOf(division).stream()
                .filter(follower -> known.getPeer(PeerIds.of(follower.nodeId())) == null)
                .toList();
    }

    /** Sets the group's voters. This node must be the leader. Completes when the new configuration is committed. */
    CompletableFuture<Void> set(UUID groupId, List<RaftMember> voters) {
        if (!changing.add(groupId)) {
            return CompletableFuture.failedFuture(new IOException("another membership change is in progress"));
        }
        Set<Integer> wanted = voters.stream().map(RaftMember::nodeId).collect(Collectors.toSet());
        if (stillSendsToOneOf(groupId, wanted)) {
            changing.remove(groupId);
            transfers.stepDown(groupId, STEP_DOWN_TIMEOUT);
            return CompletableFuture.failedFuture(new IOException(
                    "this leader still sends to a member that was removed and cannot add it again; it steps down"));
        }
        return requests.setVoters(PeerIds.group(groupId, voters))
                .whenComplete((reply, failure) -> changing.remove(groupId))
                .thenAccept(RatisMembership::requireSuccess);
    }

    /**
     * Whether the leader still replicates to a removed member that is among {@code voters}. Ratis 3.3.1 does so if the
     * leader changes during the removal. Adding that member again would fail halfway, and block all later membership
     * changes.
     */
    private boolean stillSendsToOneOf(UUID groupId, Set<Integer> voters) {
        try {
            return nonMembers(server.getDivision(RaftGroupId.valueOf(groupId))).stream()
                    .anyMatch(follower -> voters.contains(follower.nodeId()));
        } catch (IOException | IllegalStateException notOpen) {
            return false;
        }
    }

    private static void requireSuccess(RaftClientReply reply) {
        if (!reply.isSuccess()) {
            throw new CompletionException(reply.getException());
        }
    }
}
