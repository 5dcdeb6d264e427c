package io.raftlog.chaos.bench;

import static org.awaitility.Awaitility.await;

import io.raftlog.chaos.bench.FailoverResult.Spread;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.ClientLibrary;
import io.raftlog.verify.ConsumerRacks;
import io.raftlog.verify.RaftlogLibrary;
import io.raftlog.verify.WorkloadUser;
import io.raftlog.verify.kafka.KafkaLibrary;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Benchmarks that each start a new cluster. They measure how long writes and offset commits stall when a node fails,
 * and the cost of consumer groups. The build does not run them; see {@code docs/testing.md}.
 */
class ClusterBench {
    private static final int PARTITIONS = Integer.getInteger("raftlog.bench.partitions", 6);
    private static final int RUNS = Integer.getInteger("raftlog.bench.runs", 10);
    private static final int RATE = Integer.getInteger("raftlog.bench.rate", 500);
    private static final String KIND = System.getProperty("raftlog.bench.kind", "leader");
    private static final String CLIENT = System.getProperty("raftlog.bench.client", "raftlog");
    private static final boolean SECURE = Boolean.getBoolean("raftlog.bench.secure");

    private static final Duration SETTLE = Duration.ofSeconds(2);
    private static final int MEMBERS = 8;
    private static final int COMMITTERS = 4;
    private static final Duration COMMIT_DURATION = Duration.ofSeconds(10);
    private static final int IDLE_GROUPS = 1_000;
    private static final Duration SAMPLE_DURATION = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    private LocalCluster cluster;
    private RaftlogClient client;
    private Topic topic;

    @BeforeEach
    void startCluster() {
        LocalCluster.Layout layout = LocalCluster.Layout.DEFAULT
                .withFirstPort(TestPorts.nextCluster())
                .withSecure(SECURE)
                .withConfig(Map.of("leader.balance.interval.ms", "100"));
        cluster = LocalCluster.create(directory.resolve("cluster"), layout);
        cluster.start();
        client = RaftlogClient.connect(cluster.clientConfig());
        topic = client.admin()
                .createTopic(NewTopic.of("bench").withPartitions(PARTITIONS).withReplicationFactor(3))
                .join();
        await("the preferred leaders").atMost(Duration.ofMinutes(1)).until(this::preferredLeadersLead);
    }

    @AfterEach
    void destroyCluster() {
        client.close();
        cluster.destroy();
    }

    private boolean preferredLeadersLead() {
        return client.admin().listTopics().join().stream()
                .flatMap(each -> each.partitions().stream())
                .allMatch(partition ->
                        partition.leader().orElse(0) == partition.replicas().get(0));
    }

    /**
     * Measures failovers. {@code raftlog.bench.kind} selects the fault: {@code leader} kills a leader, {@code follower}
     * kills a follower, and {@code pause} suspends a leader's process.
     */
    @Test
    void failover() throws Exception {
        var kind = FailoverBench.Kind.valueOf(KIND.toUpperCase(Locale.ROOT));
        WorkloadUser user = WorkloadUser.create(cluster);
        ClientLibrary writers = CLIENT.equals("kafka")
                ? new KafkaLibrary(cluster.kafkaServers(), "classic", user.kafkaConfig(), ConsumerRacks.NONE)
                : new RaftlogLibrary(user.clientConfig());
        FailoverResult result = new FailoverBench(
                        cluster, client, writers, topic, new FailoverBench.Plan(kind, RUNS, RATE, SETTLE))
                .run(System.out::println);

        print("until all partitions of the node accept writes", result.runMs());
        print("each such partition", result.partitionMs());
        print("longest gap in partitions led elsewhere", result.othersGapMs());
    }

    @Test
    void coordinator() throws Exception {
        CoordinatorBench.Result result =
                new CoordinatorBench(cluster, client, topic).run(RUNS, SETTLE, System.out::println);

        print("until the metadata has a leader", result.leaderMs());
        print("until a commit is acknowledged", result.commitMs());
        print("from the election to the commit", result.coordinatorMs());
    }

    @Test
    void groups() throws Exception {
        // The rebalance benchmark runs first, because it writes the records whose offsets are committed below.
        RebalanceBench.Result rebalance = new RebalanceBench(client, topic).run(MEMBERS, RATE, RUNS);
        CommitBench commits = new CommitBench(client, topic);

        System.out.println("batched: " + commits.run(COMMITTERS, PARTITIONS, COMMIT_DURATION));
        System.out.println("single: " + commits.run(COMMITTERS, 1, COMMIT_DURATION));
        rebalance.arrivals().forEach(System.out::println);
        print("until a new member has read all its partitions", rebalance.settledMs());
        print("pause of a partition that moved", rebalance.movedPauseMs());
        print("longest gap of a partition that stayed", rebalance.othersGapMs());
    }

    @Test
    void idleGroups() throws Exception {
        IdleGroupsBench.Result result = new IdleGroupsBench(client, topic)
                .run(IDLE_GROUPS, SAMPLE_DURATION, made -> {})
                .orElseThrow();

        System.out.printf(
                "all nodes, of one core: %.1f %% without groups, %.1f %% with %,d%n",
                100 * result.without(), 100 * result.with(), result.groups());
    }

    private static void print(String what, Spread ms) {
        System.out.printf(
                "%s: median %,.0f, p90 %,.0f, worst %,.0f ms of %d%n",
                what, ms.median(), ms.p90(), ms.worst(), ms.count());
    }
}
