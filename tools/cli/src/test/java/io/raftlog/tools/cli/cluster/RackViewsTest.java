package io.raftlog.tools.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.NodeAddress;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.cluster.HealthView.RackLoss;
import io.raftlog.tools.admin.output.Json;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests what the commands say about racks. Nodes 1 to 3 are the metadata's voters. */
class RackViewsTest {
    @Test
    void groupsThatAreSpreadOverThreeRacksCauseNoWarning() {
        List<Topic> topics = List.of(topic(Map.of("leader.racks", "a"), List.of(List.of(1, 2, 3, 4, 5), List.of(4))));

        assertThat(HealthView.of(cluster("a", "b", "c", "a", "b"), topics).warnings())
                .isEmpty();
    }

    @Test
    void aClusterWithoutRacksDoesNotMentionThem() {
        ClusterDescription cluster = cluster("", "", "");

        assertThat(Json.line(HealthView.of(cluster, List.of(topic(Map.of(), List.of(List.of(1, 2, 3)))))))
                .doesNotContainIgnoringCase("rack");
        assertThat(ClusterView.of(cluster).lines()).noneMatch(line -> line.contains("RACK"));
    }

    @Test
    void aPartitionWithItsMajorityInOneRackIsNamed() {
        Topic topic = topic(Map.of(), List.of(List.of(1, 2, 3), List.of(1, 2, 4)));

        HealthView health = HealthView.of(cluster("a", "b", "c", "a"), List.of(topic));

        assertThat(health.rackLosses()).containsExactly(new RackLoss("a", false, List.of("orders/1")));
        assertThat(health.warnings())
                .containsExactly(
                        "the loss of rack a would stop 1 partition: orders/1",
                        "spread the replicas over the racks:  raftlog cluster rebalance --apply");
    }

    @Test
    void twoRacksAreTooFewAndNodesWithoutARackCountAsOne() {
        ClusterDescription cluster = cluster("a", "", "");

        HealthView health = HealthView.of(cluster, List.of(topic(Map.of(), List.of(List.of(1, 2, 3)))));

        assertThat(health.warnings())
                .containsExactly(
                        "no rack: node 2, node 3; such nodes count as one rack: set node.rack, and restart them",
                        "the loss of the nodes without a rack would stop the metadata and 1 partition: orders/0",
                        "the cluster has 2 racks, and needs 3 to survive the loss of one; add nodes in another rack:"
                                + "  raftlog node add");
        assertThat(ClusterView.of(cluster).lines())
                .anyMatch(line -> line.matches("1 +n:9401 +a +ready .*"))
                .anyMatch(line -> line.matches("2 +n:9402 +- +ready .*"));
    }

    @Test
    void theVotersAreNamedIfSomeNodesOnlyObserve() {
        assertThat(ClusterView.of(cluster("a", "b", "c", "a")).lines().get(0)).endsWith("node 1 · voters [1, 2, 3]");
        assertThat(ClusterView.of(cluster("a", "b", "c")).lines().get(0)).endsWith("node 1");
    }

    @Test
    void aWarningLeavesTheClusterHealthy() {
        HealthView health = HealthView.of(cluster("a", "a", "b"), List.of());

        assertThat(health.rackLosses()).containsExactly(new RackLoss("a", true, List.of()));
        assertThat(health.healthy()).isTrue();
    }

    @Test
    void aPreferredRackWithoutNodesIsNamed() {
        Topic topic = topic(Map.of("leader.racks", "a,eats"), List.of());

        assertThat(HealthView.of(cluster("a", "b", "east"), List.of(topic)).warnings())
                .singleElement()
                .asString()
                .startsWith("no node is in rack eats, which is in the leader.racks of orders");
    }

    private static ClusterDescription cluster(String... racks) {
        return new ClusterDescription(
                "c1",
                OptionalInt.of(1),
                IntStream.rangeClosed(1, racks.length)
                        .mapToObj(id -> new ClusterDescription.Node(
                                id,
                                new NodeAddress("n", 9400 + id),
                                Optional.of(ready(id)),
                                "",
                                racks[id - 1],
                                id <= 3,
                                Optional.empty()))
                        .toList());
    }

    private static NodeStatus ready(int id) {
        return new NodeStatus(
                id,
                "c1",
                "0.1.0",
                Duration.ZERO,
                4711,
                true,
                OptionalInt.of(1),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                1,
                1,
                1 << 30,
                "17.0.15",
                40,
                Optional.empty(),
                List.of(),
                new NodeStatus.Disk(1 << 20, 1 << 30));
    }

    private static Topic topic(Map<String, String> configs, List<List<Integer>> replicas) {
        return new Topic(
                "orders",
                new UUID(1, 0),
                3,
                IntStream.range(0, replicas.size())
                        .mapToObj(index -> new Topic.Partition(index, OptionalInt.empty(), 0, replicas.get(index)))
                        .toList(),
                configs,
                configs,
                Optional.empty());
    }
}
