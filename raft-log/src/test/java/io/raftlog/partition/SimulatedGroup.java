package io.raftlog.partition;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.SimulatedReplica.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Simulates three replicas that are constrained only by Raft's safety rules. Any electable replica may become leader at
 * any time, and a deposed leader may keep acting as leader for a long time. The simulation controls message timing, and
 * may partition one node from the others.
 */
final class SimulatedGroup {
    private final List<SimulatedReplica> nodes = new ArrayList<>();
    private final Random random;
    private int elections;
    /** The node that is partitioned from the other two; null if all are connected. */
    private @Nullable SimulatedReplica cutOff;

    SimulatedGroup(Random random) throws IOException {
        this.random = random;
        PartitionId partition = new PartitionId(PartitionId.toTopicId(new UUID(4, 2)), 0);
        for (int id = 1; id <= 3; id++) {
            nodes.add(new SimulatedReplica(id, partition, this::isConfirmedLeader));
        }
    }

    List<SimulatedReplica> nodes() {
        return nodes;
    }

    /** Number of elections won. */
    int elections() {
        return elections;
    }

    SimulatedReplica any() {
        return nodes.get(random.nextInt(nodes.size()));
    }

    /** Partitions the node from the others, but not from clients. If a node is partitioned already, reconnects it. */
    void cutOrReconnect(SimulatedReplica node) {
        cutOff = cutOff == null ? node : null;
    }

    void reconnect() {
        cutOff = null;
    }

    private boolean connected(SimulatedReplica one, SimulatedReplica other) {
        return one == other || (one != cutOff && other != cutOff);
    }

    /**
     * Runs an election with a random candidate, whose vote requests may reach both, one or none of the other replicas.
     */
    void elect() {
        SimulatedReplica candidate = any();
        List<SimulatedReplica> voters = new ArrayList<>();
        for (SimulatedReplica other : nodes) {
            if (other != candidate
                    && connected(candidate, other)
                    && isUpToDate(candidate.log, other.log)
                    && random.nextInt(4) > 0) {
                voters.add(other);
            }
        }
        if (voters.isEmpty()) {
            return;
        }
        long term = 1 + nodes.stream().mapToLong(node -> node.term).max().orElse(0);
        voters.forEach(voter -> voter.follow(term, random));
        candidate.follow(term, random);
        candidate.lead(term);
        elections++;
    }

    private boolean isConfirmedLeader(SimulatedReplica node) {
        long supporters = nodes.stream()
                .filter(other -> connected(node, other) && other.term <= node.term)
                .count();
        return node.leads && 2 * supporters > nodes.size();
    }

    /** Whether the candidate's log is at least as up to date as the voter's (Raft §5.4.1). */
    private static boolean isUpToDate(List<Entry> candidate, List<Entry> voter) {
        long candidateTerm =
                candidate.isEmpty() ? 0 : candidate.get(candidate.size() - 1).term();
        long voterTerm = voter.isEmpty() ? 0 : voter.get(voter.size() - 1).term();
        return candidateTerm != voterTerm ? candidateTerm > voterTerm : candidate.size() >= voter.size();
    }

    /** Delivers an AppendEntries with {@code entries} entries from a possibly stale leader to a follower. */
    void replicate(SimulatedReplica leader, SimulatedReplica follower, int entries) {
        if (!leader.leads || leader == follower || !connected(leader, follower)) {
            return;
        }
        if (follower.term > leader.term) {
            leader.follow(follower.term, random);
            return;
        }
        if (follower.term < leader.term) {
            follower.follow(leader.term, random);
        }
        int equal = equalEntries(leader.log, follower.log);
        if (equal < follower.log.size() && equal < leader.log.size()) {
            follower.truncate(equal);
        }
        for (int i = 0; i < entries && follower.log.size() == equal && equal < leader.log.size(); i++) {
            follower.enter(leader.log.get(equal));
            equal++;
        }
        follower.committed = Math.max(follower.committed, Math.min(leader.committed, equal));
    }

    /** Advances the leader's commit index to the last entry of its term that is durable on a majority. */
    void commit(SimulatedReplica leader) {
        for (int end = leader.log.size(); leader.leads && end > leader.committed; end--) {
            if (leader.log.get(end - 1).term() == leader.term && isOnMajority(leader, end)) {
                leader.committed = end;
            }
        }
    }

    private boolean isOnMajority(SimulatedReplica leader, int end) {
        long replicas = nodes.stream()
                .filter(node -> connected(leader, node)
                        && node.term == leader.term
                        && equalEntries(leader.log, node.durable) >= end)
                .count();
        return 2 * replicas > nodes.size();
    }

    private static int equalEntries(List<Entry> one, List<Entry> other) {
        int equal = 0;
        while (equal < Math.min(one.size(), other.size()) && one.get(equal) == other.get(equal)) {
            equal++;
        }
        return equal;
    }

    /** The leader with the highest term; any replica if there is none. */
    SimulatedReplica leader() {
        return nodes.stream()
                .filter(node -> node.leads)
                .max((a, b) -> Long.compare(a.term, b.term))
                .orElseGet(this::any);
    }

    /**
     * Runs one fault-free step, in which a follower receives entries, and entries are written, committed and applied.
     */
    void progress() {
        SimulatedReplica leader = leader();
        if (leader == cutOff && random.nextInt(8) == 0) {
            // The leader is partitioned, so the other replicas eventually elect a new one.
            elect();
        }
        SimulatedReplica follower = any();
        replicate(leader, follower, 3);
        follower.work(3);
        leader.work(3);
        commit(leader);
        replicate(leader, follower, 0);
        leader.apply();
        follower.apply();
    }

    /** Replicates, commits and applies without failures until nothing is left to do. */
    void settle() {
        SimulatedReplica leader = leader();
        boolean more = true;
        while (more) {
            more = false;
            for (SimulatedReplica node : nodes) {
                replicate(leader, node, Integer.MAX_VALUE);
                more |= node.hasWork();
                node.work(Integer.MAX_VALUE);
            }
            commit(leader);
            for (SimulatedReplica node : nodes) {
                replicate(leader, node, 0);
                while (node.apply()) {
                    more = true;
                }
            }
        }
    }
}
