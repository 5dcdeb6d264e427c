package io.raftlog.broker.cluster.leadership;

import io.raftlog.broker.storage.OpenFileGuard;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteGroupState;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;

/**
 * Implements {@link RaftGroups} on top of a {@link RaftHost}.
 *
 * <p>Thread-safe.
 *
 * @param ownAddress where other nodes reach this node's Raft port
 * @param isRunningPeer tests whether a node is a peer that is running and eligible for leadership
 * @param damaged tests whether a group's replica on another node is damaged
 */
public record HostGroups(
        RaftHost host,
        NodeAddress ownAddress,
        OpenFileGuard files,
        IntPredicate isRunningPeer,
        BiPredicate<UUID, Integer> damaged)
        implements RaftGroups {
    @Override
    public void add(UUID groupId, List<RaftMember> members, ReplicaHistory history) throws IOException {
        files.admitReplica();
        host.addGroup(groupId, members, history);
        if (history == ReplicaHistory.NEW && isRunningPeer.test(members.get(0).nodeId())) {
            host.yieldFirstElection(groupId);
        }
    }

    @Override
    public void join(UUID groupId, List<RaftMember> voters) throws IOException {
        files.admitReplica();
        host.joinGroup(groupId, voters, ownAddress);
    }

    @Override
    public void takeOver(UUID groupId, int nodeId, long term) throws IOException {
        var self = new RaftMember(nodeId, ownAddress);
        host.recovery().takeOver(groupId, self, term, List.of());
        host.addGroup(groupId, List.of(self), ReplicaHistory.HELD_ENTRIES);
    }

    @Override
    public void remove(UUID groupId) throws IOException {
        host.removeGroup(groupId);
    }

    @Override
    public Set<UUID> open() {
        return host.groups();
    }

    @Override
    public boolean isOpen(UUID groupId) {
        return host.isOpen(groupId);
    }

    @Override
    public Map<UUID, String> quarantined() {
        return host.quarantined();
    }

    @Override
    public Optional<RaftGroupStatus> status(UUID groupId) {
        return host.status(groupId);
    }

    @Override
    public Optional<RaftGroupMembership> membership(UUID groupId) {
        return host.membership(groupId);
    }

    @Override
    public boolean isOpenOn(UUID groupId, RaftMember node) {
        RemoteGroupState state = host.peers().probe(groupId, node);
        return state == RemoteGroupState.EMPTY || state == RemoteGroupState.WRITTEN;
    }

    @Override
    public CompletableFuture<Void> setMembers(UUID groupId, List<RaftMember> voters) {
        return host.setMembers(groupId, voters);
    }

    @Override
    public CompletableFuture<Void> resign(UUID groupId) {
        return host.stepDown(groupId);
    }

    @Override
    public CompletableFuture<Boolean> transferLeadership(UUID groupId, int toNodeId, Duration timeout) {
        return host.transferLeadership(groupId, toNodeId, timeout);
    }

    @Override
    public boolean isDamagedOn(UUID groupId, int nodeId) {
        return damaged.test(groupId, nodeId);
    }

    @Override
    public int formerLeader(UUID groupId) {
        return host.activity().formerLeader(groupId);
    }
}
