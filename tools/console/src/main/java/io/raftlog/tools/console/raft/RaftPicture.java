package io.raftlog.tools.console.raft;

import io.raftlog.client.admin.Election;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.cluster.RaftGroup;
import io.raftlog.tools.admin.cluster.ReportedGroups;
import io.raftlog.tools.console.watch.ClusterSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The view of {@code raft/picture.jte}: the Raft groups of a cluster, its nodes and its recent elections.
 *
 * <p>Immutable.
 *
 * @param nodes ordered by rack, and then by id
 * @param groups the worst first
 * @param waves the newest first
 */
public record RaftPicture(Instant time, List<Node> nodes, List<RaftGroup> groups, List<ElectionWave> waves) {
    /** The style sheet has this many colours for nodes. */
    private static final int HUES = 6;

    private static final int MAX_NAMED = 5;
    private static final Duration FRESH = Duration.ofSeconds(15);

    /**
     * A node and its share of the groups.
     *
     * @param replicas the number of groups that have a replica on the node
     * @param silence the time since a silent node's last heartbeat or response; empty if it responds, or if neither is known
     */
    public record Node(ClusterSnapshot.Reading reading, int leads, int replicas, Optional<Duration> silence) {
        public int id() {
            return reading.nodeId();
        }

        public String rack() {
            return reading.node().rack();
        }

        public boolean silent() {
            return reading.silent();
        }

        public boolean suspects(Node other) {
            return reading.node()
                    .status()
                    .filter(status -> status.suspects(other.id()))
                    .isPresent();
        }

        /** What is wrong with the node, in a few words; empty if it is ready. */
        public String trouble() {
            return reading.node()
                    .status()
                    .map(status -> status.ready() ? "" : HealthView.state(status))
                    .orElseGet(() ->
                            "silent" + silence.map(time -> " " + seconds(time)).orElse(""));
        }
    }

    public static RaftPicture of(ClusterSnapshot cluster) {
        List<NodeStatus> statuses =
                cluster.nodes().stream().flatMap(node -> node.last().stream()).toList();
        List<RaftGroup> groups = ReportedGroups.of(
                cluster.description().nodes(),
                statuses,
                cluster.topics(),
                cluster.placement().map(PlacementDescription::moves).orElse(List.of()));
        Map<Integer, Integer> leads = new HashMap<>();
        Map<Integer, Integer> replicas = new HashMap<>();
        for (RaftGroup group : groups) {
            group.leader().ifPresent(id -> leads.merge(id, 1, Integer::sum));
            group.replicas()
                    .forEach((id, replica) ->
                            replicas.merge(id, replica.role() == RaftGroup.Role.OBSERVER ? 0 : 1, Integer::sum));
        }
        return new RaftPicture(
                cluster.time(),
                cluster.nodes().stream()
                        .map(node -> new Node(
                                node,
                                leads.getOrDefault(node.nodeId(), 0),
                                replicas.getOrDefault(node.nodeId(), 0),
                                node.silent() ? silence(node, cluster) : Optional.empty()))
                        .sorted(Comparator.comparing(Node::rack).thenComparingInt(Node::id))
                        .toList(),
                groups,
                ElectionWave.of(ReportedGroups.elections(statuses)));
    }

    /** The console polls only while a page is open, so a peer may have a later heartbeat than the node's last response. */
    private static Optional<Duration> silence(ClusterSnapshot.Reading silent, ClusterSnapshot cluster) {
        Stream<Duration> heartbeats = cluster.nodes().stream()
                .flatMap(node -> node.node().status().stream())
                .flatMap(status -> status.peers().stream())
                .filter(peer -> peer.nodeId() == silent.nodeId() && peer.suspected())
                .map(NodeStatus.Peer::heartbeatAge);
        return Stream.concat(heartbeats, silent.last().map(status -> silent.age()).stream())
                .min(Comparator.naturalOrder());
    }

    /** The class that gives a node its colour, on every page. */
    public static String hue(int nodeId) {
        return "hue-" + Math.floorMod(nodeId - 1, HUES);
    }

    /** Names a few nodes, like {@code nodes 1, 2 and 4}, and counts many. */
    static String names(Collection<Integer> nodeIds) {
        List<String> ids = nodeIds.stream().sorted().map(String::valueOf).toList();
        int last = ids.size() - 1;
        if (ids.size() > MAX_NAMED) {
            return Units.plural(ids.size(), "node");
        }
        return last == 0
                ? "node " + ids.get(0)
                : "nodes " + String.join(", ", ids.subList(0, last)) + " and " + ids.get(last);
    }

    /** The number of groups whose condition is better than this one. */
    public long betterThan(RaftGroup.Condition condition) {
        return groups.stream()
                .filter(group -> group.condition().compareTo(condition) > 0)
                .count();
    }

    /** The number of nodes in each rack, in the order of {@link #nodes}; empty if no node has a rack. */
    public SortedMap<String, Long> racks() {
        SortedMap<String, Long> racks =
                nodes.stream().collect(Collectors.groupingBy(Node::rack, TreeMap::new, Collectors.counting()));
        return racks.keySet().equals(Set.of("")) ? Collections.emptySortedMap() : racks;
    }

    public boolean isAllSilent() {
        return nodes.stream().allMatch(Node::silent);
    }

    public long largestLag() {
        return groups.stream()
                .flatMap(group -> group.replicas().values().stream())
                .mapToLong(RaftGroup.Replica::entriesBehind)
                .max()
                .orElse(0);
    }

    public Optional<ElectionWave> lastFailover() {
        return waves.stream()
                .filter(wave -> wave.cause() == Election.Cause.FAILOVER)
                .findFirst();
    }

    public boolean leadsMetadata(Node node) {
        return groups.stream()
                .anyMatch(group -> group.partition().isEmpty() && group.leader().orElse(0) == node.id());
    }

    /** The time since an event. It is never negative, although the clocks of the nodes may be ahead. */
    Duration age(Instant event) {
        return event.isAfter(time) ? Duration.ZERO : Duration.between(event, time);
    }

    /** Whether the election has replaced a leader so recently that its row is highlighted. */
    public boolean isFresh(Election election) {
        return election.formerLeader().isPresent() && age(election.time()).compareTo(FRESH) < 0;
    }

    public String ago(Instant event) {
        return seconds(age(event)) + " ago";
    }

    /** Leaves out fractions of a second, which would flicker on a page that refreshes. */
    private static String seconds(Duration duration) {
        return duration.toMinutes() == 0 ? duration.toSeconds() + " s" : Units.duration(duration);
    }
}
