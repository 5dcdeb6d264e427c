package io.raftlog.broker.cluster.leadership;

import io.raftlog.raft.GroupQuarantinedException;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaHistory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** A fake {@link RaftGroups} that records the calls made to it. */
public final class MemoryGroups implements RaftGroups {
    /** The groups that {@link #isOpen} was asked about. */
    public final Set<UUID> lookups = new HashSet<>();

    record Transfer(UUID group, int to) {}

    public final Map<UUID, List<RaftMember>> members = new HashMap<>();
    public final Set<UUID> joined = new HashSet<>();
    public final Map<UUID, RaftGroupMembership> memberships = new HashMap<>();
    public final List<Set<Integer>> changes = new ArrayList<>();
    public final Map<UUID, RaftGroupStatus> statuses = new HashMap<>();
    public final Set<UUID> broken = new HashSet<>();
    public final Map<UUID, String> quarantined = new HashMap<>();
    /** Groups without any files on this node. */
    public final Set<UUID> wiped = new HashSet<>();
    /** The history with which each group was last opened. */
    public final Map<UUID, ReplicaHistory> histories = new HashMap<>();
    /** Nodes that do not respond. */
    public final Set<Integer> unreachable = new HashSet<>();

    /** A hook that runs after each removal. */
    public Runnable onRemoval = () -> {};

    final List<Transfer> transfers = new ArrayList<>();
    final Set<Integer> damagedNodes = new HashSet<>();
    final Map<UUID, Integer> formerLeaders = new HashMap<>();
    boolean transfersSucceed = true;
    /** A transfer with a shorter timeout fails. */
    Duration transferTime = Duration.ZERO;

    /** The groups whose transfers fail even if {@link #transfersSucceed}. */
    final Set<UUID> refusingTransfers = new HashSet<>();

    @Override
    public void add(UUID groupId, List<RaftMember> group, ReplicaHistory history) throws IOException {
        histories.put(groupId, history);
        if (history == ReplicaHistory.HELD_ENTRIES && wiped.contains(groupId)) {
            quarantined.put(groupId, "nothing is left of it");
        }
        if (broken.contains(groupId)) {
            throw new IOException("the disk is full");
        }
        if (quarantined.containsKey(groupId)) {
            throw new GroupQuarantinedException(groupId, String.valueOf(quarantined.get(groupId)));
        }
        members.put(groupId, group);
    }

    @Override
    public void join(UUID groupId, List<RaftMember> voters) throws IOException {
        add(groupId, voters, ReplicaHistory.UNKNOWN);
        joined.add(groupId);
    }

    @Override
    public void takeOver(UUID groupId, int nodeId, long term) throws IOException {
        add(groupId, List.of(), ReplicaHistory.UNKNOWN);
        memberships.put(groupId, new RaftGroupMembership(Set.of(nodeId), true, List.of()));
    }

    @Override
    public void remove(UUID groupId) {
        members.remove(groupId);
        joined.remove(groupId);
        quarantined.remove(groupId);
        onRemoval.run();
    }

    @Override
    public Map<UUID, String> quarantined() {
        return Map.copyOf(quarantined);
    }

    @Override
    public Optional<RaftGroupMembership> membership(UUID groupId) {
        return Optional.ofNullable(memberships.get(groupId));
    }

    @Override
    public boolean isOpenOn(UUID groupId, RaftMember node) {
        return !unreachable.contains(node.nodeId());
    }

    /** Completes immediately, and never fails. */
    @Override
    public CompletableFuture<Void> setMembers(UUID groupId, List<RaftMember> voters) {
        Set<Integer> ids = voters.stream().map(RaftMember::nodeId).collect(Collectors.toSet());
        changes.add(ids);
        memberships.put(groupId, new RaftGroupMembership(ids, true, List.of()));
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> resign(UUID groupId) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public Set<UUID> open() {
        return Set.copyOf(members.keySet());
    }

    @Override
    public boolean isOpen(UUID groupId) {
        lookups.add(groupId);
        return members.containsKey(groupId);
    }

    @Override
    public Optional<RaftGroupStatus> status(UUID groupId) {
        return Optional.ofNullable(statuses.get(groupId));
    }

    @Override
    public CompletableFuture<Boolean> transferLeadership(UUID groupId, int toNodeId, Duration timeout) {
        transfers.add(new Transfer(groupId, toNodeId));
        boolean succeeds =
                transfersSucceed && !refusingTransfers.contains(groupId) && timeout.compareTo(transferTime) >= 0;
        if (succeeds) {
            statuses.put(groupId, following(toNodeId));
        }
        return CompletableFuture.completedFuture(succeeds);
    }

    /** Makes this node the leader of the group, with the given followers. */
    public void lead(UUID groupId, long commitIndex, RaftGroupStatus.Follower... followers) {
        members.putIfAbsent(groupId, List.of());
        statuses.put(groupId, new RaftGroupStatus(1, 1, true, true, commitIndex, commitIndex, List.of(followers)));
    }

    static RaftGroupStatus.Follower follower(int nodeId, long behind, long lastContactMs) {
        return new RaftGroupStatus.Follower(nodeId, behind, lastContactMs, true);
    }

    private static RaftGroupStatus following(int leaderId) {
        return new RaftGroupStatus(2, leaderId, false, false, 0, 0, List.of());
    }

    @Override
    public boolean isDamagedOn(UUID groupId, int nodeId) {
        return damagedNodes.contains(nodeId);
    }

    @Override
    public int formerLeader(UUID groupId) {
        return formerLeaders.getOrDefault(groupId, 0);
    }
}
