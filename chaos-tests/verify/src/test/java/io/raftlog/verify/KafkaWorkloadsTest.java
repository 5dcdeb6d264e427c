package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.Node;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.verify.kafka.KafkaLibrary;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the workloads of Kafka's client against a node in this JVM, so that mutants can be applied to the node. */
@LongRunning("the detector of two mutants; in CI, ScenarioTest runs the same workloads on three nodes")
class KafkaWorkloadsTest {
    private static final String RAFT = "127.0.0.1:" + TestPorts.next();
    private static final String KAFKA = "127.0.0.1:" + TestPorts.next();

    /** Each workload must complete a round before the restart. On a busy machine that takes more than 10 s. */
    private static final Duration WORK = Duration.ofSeconds(30);

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    private Path folder;

    @Test
    void nothingIsSkippedOrReorderedAndNoWorkloadIsIdle() throws Exception {
        var clients = new KafkaLibrary(KAFKA, "consumer");
        WorkloadPlan workload = WorkloadPlan.of("verify", 1).withReplicationFactor(1);
        var plan = new VerifyPlan(workload, WORK, WORK, Optional.empty(), Map.of(), folder.resolve("report"), "");
        Node[] node = {start()};
        try {
            node[0].ready().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

            VerifyResult result = Verification.run(clients, TIMEOUT, plan, step -> {
                // Restart the node, as a run with a testbed does, so that the last operations see a new leader epoch.
                if (step.equals("reading all topics")) {
                    node[0].close();
                    node[0] = start();
                }
            });

            assertThat(result.examples()).isEmpty();
            assertThat(result.problems()).isEmpty();
            // Only the Kafka workloads must have done enough work for a meaningful check. On a slow machine, the SDK's
            // workloads may do too little.
            assertThat(result.vacuous())
                    .noneMatch(reason -> result.workloads().keySet().stream().anyMatch(reason::startsWith));
            assertThat(result.workloads())
                    .containsOnlyKeys(
                            "compacted", "expiring", "first transaction protocol", "pipelined", "recreated", "trimmed");
            assertThat(result.workloads().get("trimmed")).doesNotContainEntry("resumed under a new leader", 0L);
        } finally {
            node[0].close();
        }
    }

    private Node start() {
        try {
            return Node.start(NodeConfig.of(Map.of(
                    "cluster.id", "test",
                    "node.id", "1",
                    "data.dir", folder.resolve("node").toString(),
                    "listen", "127.0.0.1:0",
                    "kafka.listen", KAFKA,
                    "cluster.nodes", "1@" + RAFT,
                    "default.replication.factor", "1",
                    "retention.check.interval.ms", "1000",
                    "compaction.check.interval.ms", "1000")));
        } catch (NodeStartException e) {
            throw new AssertionError(e);
        }
    }
}
