package io.raftlog.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.tier.LongRunning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestMethodOrder;

/** Runs two test classes in parallel, then checks the state in which each of their tests found the cluster. */
@LongRunning("heals a cluster after each way of breaking it")
class SharedClusterTest {
    private static final Map<String, String> IN_PARALLEL = Map.of(
            "junit.jupiter.execution.parallel.enabled", "true",
            "junit.jupiter.execution.parallel.mode.default", "concurrent",
            "junit.jupiter.execution.parallel.config.strategy", "fixed",
            "junit.jupiter.execution.parallel.config.fixed.parallelism", "4");
    private static final int TESTS = 7;

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final Collection<Found> FOUND = new ConcurrentLinkedQueue<>();

    private static final Collection<ClusterControl> KEPT = new ConcurrentLinkedQueue<>();

    private record Found(
            String test,
            ClusterDescription cluster,
            Path log,
            List<Topic> topics,
            List<GroupListing> groups,
            int running) {}

    @BeforeAll
    static void runThePlan() {
        var summary = Plan.run(IN_PARALLEL, Breaking.class, Other.class);

        assertThat(Plan.failures(summary)).isEmpty();
        assertThat(FOUND).hasSize(TESTS);
    }

    @Test
    void allClassesShareOneCluster() {
        assertThat(FOUND).extracting(found -> found.cluster().clusterId()).containsOnly(anyClusterId());
    }

    @Test
    void everyTestBeginsWithAllNodesReadyDespiteEarlierFaults() {
        assertThat(FOUND)
                .allSatisfy(found -> assertThat(found.cluster().nodes())
                        .as(found.test())
                        .hasSize(3)
                        .allSatisfy(node -> assertThat(node.status()).hasValueSatisfying(status -> {
                            assertThat(status.ready()).isTrue();
                            assertThat(status.peers()).noneMatch(NodeStatus.Peer::suspected);
                        })));
        assertThat(FOUND.stream()
                        .flatMap(found -> found.cluster().nodes().stream())
                        .flatMap(node -> node.status().stream())
                        .map(NodeStatus::pid)
                        .distinct())
                .as("processes: the first three, and those that were killed and started again")
                .hasSizeGreaterThan(5);
    }

    @Test
    void everyTestBeginsWithoutTopicsOrGroups() {
        assertThat(FOUND).allSatisfy(found -> {
            assertThat(found.topics()).as(found.test()).isEmpty();
            assertThat(found.groups()).as(found.test()).isEmpty();
        });
    }

    @Test
    void parallelTestsUseTheClusterOneAtATime() {
        assertThat(FOUND).allSatisfy(found -> assertThat(found.running()).isEqualTo(1));
    }

    @Test
    void aControlFailsAfterItsTest() {
        assertThat(KEPT)
                .isNotEmpty()
                .allSatisfy(control -> assertThatThrownBy(() -> control.kill(1))
                        .hasMessage("this ClusterControl belongs to a test that has ended"));
    }

    @Test
    void whenAllTestsAreDoneNoProcessAndNoFileIsLeft() {
        assertThat(FOUND).allSatisfy(found -> assertThat(rootOf(found.log())).doesNotExist());
        assertThat(FOUND.stream()
                        .flatMap(found -> found.cluster().nodes().stream())
                        .flatMap(node -> node.status().stream()))
                .noneMatch(node -> ProcessHandle.of(node.pid()).isPresent());
    }

    /** The cluster's directory DIR, given the path DIR/node-1/logs/node.log. */
    static Path rootOf(Path log) {
        return log.resolve("../../..").normalize();
    }

    private static String anyClusterId() {
        return FOUND.iterator().next().cluster().clusterId();
    }

    /** Records the state of the cluster before each test. */
    abstract static class Observed {
        private static final AtomicInteger RUNNING = new AtomicInteger();

        @BeforeEach
        void observe(TestInfo test, Admin admin, ClusterControl control) throws Exception {
            int running = RUNNING.incrementAndGet();
            assertThat(admin.copies().groupConfigs().get())
                    .as("the settings of groups")
                    .isEmpty();
            ClusterDescription cluster = admin.describeCluster().get();
            FOUND.add(new Found(
                    test.getDisplayName(),
                    cluster,
                    control.logOf(1),
                    admin.listTopics().get(),
                    admin.listGroups().get(),
                    running));
        }

        @AfterEach
        void leave() {
            RUNNING.decrementAndGet();
        }

        /** Writes and reads records. All tests use the same topic and group names, so leftovers would be detected. */
        static void work(RaftlogClient client) throws Exception {
            var text = Serdes.string();
            client.admin()
                    .copies()
                    .alterGroupConfigs("jobs", Map.of("share.delivery.count.limit", "3"), Set.of())
                    .get();
            client.admin().createTopic(NewTopic.of("orders").withPartitions(2)).get();
            try (var producer = client.producer(text, text).build()) {
                assertThat(producer.send("orders", "k", "v").get().offset()).isZero();
            }
            try (var consumer = client.consumer(text, text)
                    .group("kitchen")
                    .topics("orders")
                    .build()) {
                assertThat(consumer.poll(Duration.ofSeconds(20)).count()).isEqualTo(1);
                consumer.commitSync();
            }
        }
    }

    @RaftlogCluster
    @TestMethodOrder(MethodOrderer.OrderAnnotation.class)
    static class Breaking extends Observed {
        @Test
        @Order(1)
        void leavesOneNodeKilledAndOnePaused(RaftlogClient client, ClusterControl cluster) throws Exception {
            work(client);

            int killed = cluster.killLeader("orders", 0);
            cluster.pause(killed % 3 + 1);
        }

        @Test
        @Order(2)
        void healsByItself(RaftlogClient client, ClusterControl cluster) throws Exception {
            work(client);

            cluster.restart(cluster.killLeader("orders", 0));
            cluster.kill(cluster.metadataLeader());
            cluster.heal();

            assertThat(client.admin().describeCluster().get().nodes()).allMatch(ClusterDescription.Node::reachable);
        }

        @Test
        @Order(3)
        void leavesTheLeaderCutOffFromTheOthers(RaftlogClient client, ClusterControl cluster) throws Exception {
            work(client);
            awaitFollowersBehind(client, Set.of());

            int cutOff = cluster.leaderOf("orders", 0);
            cluster.cut(cutOff);

            write(client);
            await().atMost(TIMEOUT).until(() -> cluster.leaderOf("orders", 0) != cutOff);
            assertThat(client.admin().describeCluster().get().nodes())
                    .as("clients reach every node")
                    .allMatch(ClusterDescription.Node::reachable);
        }

        @Test
        @Order(4)
        void cutsOnlyOneFollowerOffFromTheLeader(RaftlogClient client, ClusterControl cluster) throws Exception {
            work(client);
            awaitFollowersBehind(client, Set.of());
            int leader = cluster.leaderOf("orders", 0);
            int follower = leader % 3 + 1;

            cluster.cut(leader, follower);

            write(client);
            awaitFollowersBehind(client, Set.of(follower));
            assertThat(cluster.leaderOf("orders", 0)).isEqualTo(leader);
            cluster.heal();
            awaitFollowersBehind(client, Set.of());
        }

        /** Writes a record to partition 0. */
        private static void write(RaftlogClient client) throws Exception {
            try (var producer =
                    client.producer(Serdes.string(), Serdes.string()).build()) {
                producer.send(ProducerRecord.of("orders", "k", "v").withPartition(0))
                        .get();
            }
        }

        /** Waits until exactly these followers of partition 0 lag behind its leader. */
        private static void awaitFollowersBehind(RaftlogClient client, Set<Integer> behind) {
            await().atMost(TIMEOUT)
                    .until(() ->
                            client.admin().describeTopic("orders").get().partitions().get(0).leaderStatus().stream()
                                    .anyMatch(leader -> leader.followers().stream()
                                            .filter(follower -> follower.entriesBehind() > 0)
                                            .map(follower -> follower.nodeId())
                                            .collect(Collectors.toSet())
                                            .equals(behind)));
        }

        @Test
        @Order(5)
        void needsNothingToBeHealed(RaftlogClient client) throws Exception {
            work(client);
        }
    }

    @RaftlogCluster
    static class Other extends Observed {
        @Test
        void leavesAProducerOpen(RaftlogClient client) throws Exception {
            work(client);

            client.producer(Serdes.string(), Serdes.string()).build().send("orders", "k", "not waited for");
        }

        @Nested
        class Within {
            @Test
            void isGivenTheClusterOfItsOuterClass(ClusterControl cluster) {
                assertThat(cluster.nodes()).containsExactly(1, 2, 3);
                KEPT.add(cluster);
            }
        }
    }
}
