package io.raftlog.tools.admin.cluster;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.Election;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.client.admin.ReplicaStatus.Follower;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.cluster.RaftGroup.Condition;
import io.raftlog.tools.admin.cluster.RaftGroup.Replica;
import io.raftlog.tools.admin.cluster.RaftGroup.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Derives the state of each Raft group from the reports of the nodes. The reports differ in age, and contradict each
 * other during an election: the last status of a paused node still says that it leads. So only the highest term
 * counts. Its leader is shown while a node that responds follows that leader and does not suspect it.
 *
 * <p>Pure.
 */
public final class ReportedGroups {
    /** A healthy follower responds every second, even in an idle group. */
    private static final Duration MAX_CONTACT_AGE = Duration.ofSeconds(10);

    /** What a node says about its replica of one group. */
    private record Claim(NodeStatus node, OptionalInt leader, long term, long committed, List<Follower> followers) {}

    /** What all nodes say about one group. */
    private static final class Claims {
        final Map<Integer, Claim> byNode = new HashMap<>();
        final Set<Integer> quarantined = new HashSet<>();
        final Map<Long, Election> electionsByTerm = new HashMap<>();
    }

    private final Map<Integer, ClusterDescription.Node> nodes = new TreeMap<>();
    /** The key of the metadata group is empty. */
    private final Map<Optional<PartitionId>, Claims> groups = new HashMap<>();

    private ReportedGroups() {}

    /**
     * Returns the metadata group and the partitions of these topics: the worst first, and then by name.
     *
     * @param nodes says which nodes respond
     * @param statuses the last status of each node, even if it no longer responds
     */
    public static List<RaftGroup> of(
            List<ClusterDescription.Node> nodes,
            List<NodeStatus> statuses,
            List<Topic> topics,
            List<ReplicaMove> moves) {
        var reports = new ReportedGroups();
        nodes.forEach(node -> reports.nodes.put(node.nodeId(), node));
        statuses.forEach(reports::add);
        Map<TopicPartition, ReplicaMove> moving = new HashMap<>();
        moves.forEach(move -> moving.put(move.partition(), move));
        List<RaftGroup> all = new ArrayList<>(List.of(reports.metadata()));
        for (Topic topic :
                topics.stream().sorted(Comparator.comparing(Topic::name)).toList()) {
            for (Topic.Partition partition : topic.partitions()) {
                var name = new TopicPartition(topic.name(), partition.partition());
                all.add(reports.group(
                        Optional.of(name),
                        reports.claims(Optional.of(new PartitionId(topic.id(), partition.partition()))),
                        partition.replicas(),
                        Math.max(topic.replicationFactor(), partition.replicas().size()),
                        Optional.ofNullable(moving.get(name))));
            }
        }
        all.sort(Comparator.comparing(RaftGroup::condition));
        return List.copyOf(all);
    }

    /** Returns the elections that the nodes have reported, the oldest first. */
    public static List<Election> elections(List<NodeStatus> statuses) {
        return statuses.stream()
                .flatMap(status -> status.elections().stream())
                .sorted(Comparator.comparing(Election::time))
                .toList();
    }

    private void add(NodeStatus status) {
        status.metadataReplica()
                .ifPresent(it -> claims(Optional.empty())
                        .byNode
                        .put(
                                status.nodeId(),
                                new Claim(status, it.leaderId(), it.term(), it.commitIndex(), it.followers())));
        status.replicas()
                .forEach(it -> claims(Optional.of(it.partition()))
                        .byNode
                        .put(
                                status.nodeId(),
                                new Claim(
                                        status, it.leaderId(), it.leaderEpoch(), it.highWatermark(), it.followers())));
        status.quarantined()
                .forEach(it -> claims(Optional.of(it.partition())).quarantined.add(status.nodeId()));
        status.elections().forEach(it -> claims(it.partition()).electionsByTerm.put(it.term(), it));
    }

    private boolean responds(int nodeId) {
        ClusterDescription.Node node = nodes.get(nodeId);
        return node != null && node.reachable();
    }

    private Claims claims(Optional<PartitionId> group) {
        return groups.computeIfAbsent(group, absent -> new Claims());
    }

    private RaftGroup metadata() {
        List<Integer> voters = nodes.values().stream()
                .filter(ClusterDescription.Node::voter)
                .map(ClusterDescription.Node::nodeId)
                .toList();
        return group(Optional.empty(), claims(Optional.empty()), voters, voters.size(), Optional.empty());
    }

    private RaftGroup group(
            Optional<TopicPartition> partition,
            Claims claims,
            List<Integer> voters,
            int replicationFactor,
            Optional<ReplicaMove> move) {
        List<Claim> led = claims.byNode.values().stream()
                .filter(claim -> claim.leader().isPresent())
                .toList();
        long term = led.stream().mapToLong(Claim::term).max().orElse(0);
        OptionalInt leader = led.stream()
                .filter(claim -> claim.term() == term && responds(claim.node().nodeId()))
                .filter(claim -> !claim.node().suspects(claim.leader().getAsInt()))
                .mapToInt(claim -> claim.leader().getAsInt())
                .findAny();
        Optional<Claim> ofLeader = Optional.ofNullable(claims.byNode.get(leader.orElse(0)))
                .filter(claim -> claim.term() == term && responds(claim.node().nodeId()));

        SortedMap<Integer, Replica> replicas = new TreeMap<>();
        if (partition.isEmpty()) {
            nodes.keySet().forEach(id -> replicas.put(id, new Replica(Role.OBSERVER)));
        }
        for (int id : voters) {
            boolean leaves = move.filter(it -> !it.to().contains(id)).isPresent();
            replicas.put(id, voter(id, leaves, claims, leader, ofLeader));
        }
        move.ifPresent(it -> it.to().forEach(id -> replicas.putIfAbsent(id, new Replica(Role.JOINING))));
        // The metadata may be older than the reports, and not list the leader as a voter yet.
        leader.ifPresent(id -> replicas.put(id, new Replica(Role.LEADER)));
        return new RaftGroup(
                partition,
                term,
                leader,
                claims.byNode.values().stream()
                        .mapToLong(Claim::committed)
                        .max()
                        .orElse(0),
                leader.isEmpty()
                        ? Condition.NO_LEADER
                        : condition(
                                replicas.values(),
                                voters.stream().filter(this::responds).count() < replicationFactor,
                                move.isPresent()),
                replicas,
                move,
                Optional.ofNullable(claims.electionsByTerm.get(term)));
    }

    private Replica voter(int id, boolean leaves, Claims claims, OptionalInt leader, Optional<Claim> ofLeader) {
        Optional<Follower> progress = ofLeader.stream()
                .flatMap(claim -> claim.followers().stream())
                .filter(follower -> follower.nodeId() == id)
                .findAny();
        Role role;
        if (!responds(id)) {
            role = Role.SILENT;
        } else if (claims.quarantined.contains(id)) {
            role = Role.QUARANTINED;
        } else if (!claims.byNode.containsKey(id)) {
            // The metadata may be older than the report, and still list a replica that a move has removed.
            role = leaves ? Role.LEAVING : Role.OPENING;
        } else if (leader.isEmpty()) {
            role = Role.LEADERLESS;
        } else if (ofLeader.filter(claim -> claim.node().suspects(id)).isPresent()
                || progress.filter(it -> it.lastContact().compareTo(MAX_CONTACT_AGE) > 0)
                        .isPresent()) {
            role = Role.CUT_OFF;
        } else {
            role = leaves ? Role.LEAVING : Role.FOLLOWER;
        }
        // A new leader that has never reached a replica reports the whole log as its lag.
        return progress.filter(it -> !role.isMissing())
                .map(it -> new Replica(role, it.entriesBehind(), !it.inSync()))
                .orElse(new Replica(role));
    }

    private static Condition condition(Collection<Replica> replicas, boolean tooFew, boolean moving) {
        if (tooFew || replicas.stream().anyMatch(replica -> replica.role().isMissing())) {
            return Condition.UNDER_REPLICATED;
        }
        if (replicas.stream().anyMatch(Replica::lags)) {
            return Condition.LAGGING;
        }
        return moving ? Condition.MOVING : Condition.HEALTHY;
    }
}
