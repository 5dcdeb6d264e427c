package io.raftlog.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.ClusterState.Member;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterPlanTest {
    private static final int FIRST_PORT = TestPorts.nextCluster();

    @Test
    void nodesAreNumberedFromOneAndShareNoPort() {
        ClusterState cluster = plan(3);

        assertThat(cluster.nodes()).extracting(Member::id).containsExactly(1, 2, 3);
        assertThat(ports(cluster)).hasSize(12).doesNotHaveDuplicates();
        assertThat(cluster.nodes()).allMatch(node -> node.port() >= FIRST_PORT);
        assertThat(cluster.nodes()).noneMatch(Member::joined);
    }

    @Test
    void nodesGetTheRacksInTurn() {
        ClusterState cluster =
                ClusterPlan.of(LocalCluster.Layout.DEFAULT.withRacks(2).withFirstPort(FIRST_PORT));
        ClusterState grown = cluster.with(ClusterPlan.nextMember(cluster));

        assertThat(grown.nodes())
                .extracting(node -> grown.rackOf(node.id()))
                .containsExactly("rack-1", "rack-2", "rack-1", "rack-2");
        assertThat(plan(3).rackOf(1)).isEmpty();
    }

    @Test
    void aPortInUseIsSkipped() throws IOException {
        int free = plan(1).nodes().get(0).port();
        try (ServerSocket taken = new ServerSocket(free, 1, InetAddress.getByName(LocalCluster.HOST))) {
            assertThat(ports(plan(3))).doesNotContain(taken.getLocalPort());
        }
    }

    @Test
    void aJoiningNodeGetsTheNextIdAndUnusedPorts() {
        ClusterState three = plan(3);

        Member fourth = ClusterPlan.nextMember(three);

        assertThat(fourth.id()).isEqualTo(4);
        assertThat(fourth.joined()).isTrue();
        assertThat(ports(three.with(fourth))).hasSize(16).doesNotHaveDuplicates();
    }

    @Test
    void fiveNodesFoundALargerClusterAndTheOthersJoin() {
        ClusterState nine = plan(9);

        assertThat(nine.nodes())
                .filteredOn(Member::joined)
                .extracting(Member::id)
                .containsExactly(6, 7, 8, 9);
        assertThat(ports(nine)).doesNotHaveDuplicates();
    }

    @Test
    void aNodeBeyondTheLimitIsRefused() {
        ClusterState full = plan(ClusterPlan.MAX_NODES);

        assertThatThrownBy(() -> ClusterPlan.nextMember(full)).hasMessageContaining("at most 20 nodes");
        assertThatThrownBy(() -> plan(21)).hasMessageContaining("1 to 20");
    }

    private static ClusterState plan(int nodes) {
        return ClusterPlan.of(LocalCluster.Layout.DEFAULT.withNodes(nodes).withFirstPort(FIRST_PORT));
    }

    private static List<Integer> ports(ClusterState cluster) {
        return cluster.nodes().stream().flatMap(node -> node.ports().boxed()).toList();
    }
}
