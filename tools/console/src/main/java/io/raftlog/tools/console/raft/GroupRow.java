package io.raftlog.tools.console.raft;

import io.raftlog.client.admin.Election;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.cluster.RaftGroup;
import io.raftlog.tools.admin.cluster.RaftGroup.Condition;
import io.raftlog.tools.admin.cluster.RaftGroup.Replica;
import io.raftlog.tools.admin.cluster.RaftGroup.Role;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A row of {@code raft/groups.jte}: one Raft group, or all partitions of a topic.
 *
 * <p>Immutable.
 *
 * @param groups at least one, the worst first
 */
public record GroupRow(List<RaftGroup> groups) {
    /** With more partitions than this, each topic has one row. */
    static final int MAX_PARTITIONS = 200;

    /**
     * What a node does for the groups of a row.
     *
     * @param role the worst role among its replicas; otherwise {@code LEADER} if it leads any
     * @param entriesBehind the largest lag
     */
    public record Cell(Role role, long leads, long entriesBehind, boolean lags) {}

    /** Returns a row for each group, or for each topic if there are many. The rows keep the order of the groups. */
    public static List<GroupRow> of(List<RaftGroup> groups) {
        if (groups.stream().filter(group -> group.partition().isPresent()).count() <= MAX_PARTITIONS) {
            return singly(groups.stream());
        }
        return groups.stream()
                .collect(Collectors.groupingBy(GroupRow::topicOf, LinkedHashMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(GroupRow::new)
                .toList();
    }

    /** Returns a row for each partition of a topic, however many it has. */
    static List<GroupRow> ofTopic(List<RaftGroup> groups, String topic) {
        return singly(groups.stream().filter(group -> topicOf(group).equals(topic)));
    }

    private static List<GroupRow> singly(Stream<RaftGroup> groups) {
        return groups.map(group -> new GroupRow(List.of(group))).toList();
    }

    private static String topicOf(RaftGroup group) {
        return group.partition().map(TopicPartition::topic).orElse("");
    }

    public boolean isSingle() {
        return groups.size() == 1;
    }

    public RaftGroup worst() {
        return groups.get(0);
    }

    /** Empty for the metadata group. */
    public String topic() {
        return topicOf(worst());
    }

    /** The worst condition, and for a topic how many of its partitions have it. */
    public String state() {
        Condition condition = worst().condition();
        long affected =
                groups.stream().filter(group -> group.condition() == condition).count();
        return affected == groups.size() ? condition.label() : Units.count(affected) + " × " + condition.label();
    }

    public String tone() {
        return switch (worst().condition()) {
            case NO_LEADER -> "bad";
            case UNDER_REPLICATED, LAGGING -> "warn";
            case MOVING -> "info";
            case HEALTHY -> "ok";
        };
    }

    public long committed() {
        return groups.stream().mapToLong(RaftGroup::committed).sum();
    }

    public Optional<Election> lastElection() {
        return groups.stream().flatMap(group -> group.election().stream()).max(Comparator.comparing(Election::time));
    }

    /** The cells of the nodes that have a replica, by node id. */
    public SortedMap<Integer, Cell> cells() {
        SortedMap<Integer, Cell> cells = new TreeMap<>();
        groups.forEach(
                group -> group.replicas().forEach((id, replica) -> cells.merge(id, cell(replica), GroupRow::merge)));
        return cells;
    }

    /** The cells that deserve the most attention, for a cluster with too many nodes for columns. */
    public List<Map.Entry<Integer, Cell>> mostTelling(int count) {
        return cells().entrySet().stream()
                .sorted(Map.Entry.comparingByValue(
                        Comparator.comparing(Cell::role).reversed()))
                .limit(count)
                .toList();
    }

    /** Describes a move like {@code copying (drain)}. */
    public static String describe(ReplicaMove move) {
        return RaftGroup.words(move.phase()) + " (" + RaftGroup.words(move.reason()) + ")";
    }

    private static Cell cell(Replica replica) {
        return new Cell(replica.role(), replica.role() == Role.LEADER ? 1 : 0, replica.entriesBehind(), replica.lags());
    }

    private static Cell merge(Cell one, Cell other) {
        return new Cell(
                one.role().compareTo(other.role()) > 0 ? one.role() : other.role(),
                one.leads() + other.leads(),
                Math.max(one.entriesBehind(), other.entriesBehind()),
                one.lags() || other.lags());
    }
}
