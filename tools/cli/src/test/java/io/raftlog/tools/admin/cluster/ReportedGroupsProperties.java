package io.raftlog.tools.admin.cluster;

import static io.raftlog.tools.admin.cluster.ScriptedNode.node;
import static io.raftlog.tools.admin.cluster.ScriptedNode.topic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.raftlog.client.admin.Election;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.cluster.RaftGroup.Condition;
import io.raftlog.tools.admin.cluster.RaftGroup.Role;
import java.time.Instant;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class ReportedGroupsProperties {
    private static final Topic ORDERS = topic("orders", 1, 1, 2, 3);

    /**
     * @param leaders the true leader of each term, from term 1
     * @param seen the term that each node had reached at its last response
     */
    @Property
    void theOnlyLeaderShownIsThatOfTheHighestTermAndOnlyIfARespondingNodeKnowsIt(
            @ForAll @Size(4) List<@IntRange(min = 1, max = 3) Integer> leaders,
            @ForAll @Size(3) List<@IntRange(min = 1, max = 4) Integer> seen,
            @ForAll @Size(max = 3) Set<@IntRange(min = 1, max = 3) Integer> silent) {
        RaftGroup group = partition(IntStream.rangeClosed(1, 3)
                .mapToObj(id -> node(id).silent(silent.contains(id))
                        .replica(ORDERS, 0, leaders.get(seen.get(id - 1) - 1), seen.get(id - 1)))
                .toArray(ScriptedNode[]::new));

        int term = seen.stream().max(Integer::compare).orElseThrow();
        boolean known = IntStream.rangeClosed(1, 3).anyMatch(id -> seen.get(id - 1) == term && !silent.contains(id));
        assertThat(group.term()).isEqualTo(term);
        assertThat(group.leader()).isEqualTo(known ? OptionalInt.of(leaders.get(term - 1)) : OptionalInt.empty());
        assertThat(roles(group).filter(Role.LEADER::equals)).hasSize(known ? 1 : 0);
        assertThat(group.condition() == Condition.HEALTHY).isEqualTo(known && silent.isEmpty());
    }

    @Example
    void aSuspectedLeaderNoLongerLeadsAlthoughNoTermIsHigherYet() {
        RaftGroup group = partition(
                node(1).replica(ORDERS, 0, 1, 4).silent(true),
                node(2).replica(ORDERS, 0, 1, 4).suspects(1),
                node(3).replica(ORDERS, 0, 1, 4).suspects(1));

        assertThat(group.condition()).isEqualTo(Condition.NO_LEADER);
        assertThat(roles(group)).containsExactly(Role.SILENT, Role.LEADERLESS, Role.LEADERLESS);
    }

    @Example
    void anIsolatedLeaderThatStillRespondsIsCutOffAndItsSuccessorHasItsElection() {
        RaftGroup group = partition(
                node(1).replica(ORDERS, 0, 1, 4).won(ORDERS, 0, 4, Election.Cause.STARTUP, 0, Instant.EPOCH),
                node(2).replica(ORDERS, 0, 2, 5)
                        .suspects(1)
                        .won(ORDERS, 0, 5, Election.Cause.FAILOVER, 1, Instant.EPOCH),
                node(3).replica(ORDERS, 0, 2, 5));

        assertThat(roles(group)).containsExactly(Role.CUT_OFF, Role.LEADER, Role.FOLLOWER);
        assertThat(group.election()).map(Election::cause).contains(Election.Cause.FAILOVER);
    }

    @Example
    void groupsAreOrderedByTheirTrouble() {
        Topic topic = topic("orders", 6, 1, 2);
        ScriptedNode first = node(1).metadata(1, 1).behind(2, ScriptedNode.MAX_NORMAL_LAG);
        ScriptedNode second = node(2).metadata(1, 1).quarantined(topic, 3);
        List.of(0, 1, 3, 4).forEach(partition -> first.replica(topic, partition, 1, 1));
        first.behind(2, ScriptedNode.MAX_NORMAL_LAG + 1).replica(topic, 2, 1, 1);
        List.of(0, 1, 2).forEach(partition -> second.replica(topic, partition, 1, 1));
        var move = new ReplicaMove(
                new TopicPartition("orders", 1),
                List.of(1, 2),
                List.of(1, 3),
                OptionalInt.of(3),
                OptionalInt.of(2),
                ReplicaMove.Phase.COPYING,
                ReplicaMove.Reason.DRAIN);

        List<RaftGroup> groups = groups(topic, List.of(move), first, second, node(3).observer());

        assertThat(groups)
                .extracting(
                        RaftGroup::name,
                        RaftGroup::condition,
                        group -> roles(group).toList())
                .containsExactly(
                        tuple("orders/5", Condition.NO_LEADER, List.of(Role.OPENING, Role.OPENING)),
                        tuple("orders/3", Condition.UNDER_REPLICATED, List.of(Role.LEADER, Role.QUARANTINED)),
                        tuple("orders/4", Condition.UNDER_REPLICATED, List.of(Role.LEADER, Role.OPENING)),
                        tuple("orders/2", Condition.LAGGING, List.of(Role.LEADER, Role.FOLLOWER)),
                        tuple("orders/1", Condition.MOVING, List.of(Role.LEADER, Role.LEAVING, Role.JOINING)),
                        tuple("metadata", Condition.HEALTHY, List.of(Role.LEADER, Role.FOLLOWER, Role.OBSERVER)),
                        tuple("orders/0", Condition.HEALTHY, List.of(Role.LEADER, Role.FOLLOWER)));
    }

    @Example
    void aReplicaThatAMoveHasJustRemovedIsNotMissing() {
        Topic topic = topic("orders", 1, 1, 2);
        var move = new ReplicaMove(
                new TopicPartition("orders", 0),
                List.of(1, 2),
                List.of(1, 3),
                OptionalInt.of(3),
                OptionalInt.of(2),
                ReplicaMove.Phase.COPYING,
                ReplicaMove.Reason.DRAIN);

        assertThat(groups(
                        topic,
                        List.of(move),
                        node(1).replica(topic, 0, 1, 1),
                        node(2),
                        node(3).replica(topic, 0, 1, 1)))
                .filteredOn(group -> group.partition().isPresent())
                .extracting(RaftGroup::condition, group -> roles(group).toList())
                .containsExactly(tuple(Condition.MOVING, List.of(Role.LEADER, Role.LEAVING, Role.JOINING)));
    }

    private static List<RaftGroup> groups(Topic topic, List<ReplicaMove> moves, ScriptedNode... nodes) {
        return ReportedGroups.of(
                Stream.of(nodes).map(ScriptedNode::member).toList(),
                Stream.of(nodes).map(ScriptedNode::status).toList(),
                List.of(topic),
                moves);
    }

    private static RaftGroup partition(ScriptedNode... nodes) {
        return groups(ORDERS, List.of(), nodes).stream()
                .filter(group -> group.partition().isPresent())
                .findAny()
                .orElseThrow();
    }

    private static Stream<Role> roles(RaftGroup group) {
        return group.replicas().values().stream().map(RaftGroup.Replica::role);
    }
}
