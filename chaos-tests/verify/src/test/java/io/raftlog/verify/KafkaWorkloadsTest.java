package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.raftlog.broker.TestCluster;
import io.raftlog.tier.LongRunning;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.verify.kafka.KafkaLibrary;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the workloads of Kafka's client against a node in this JVM, so that mutants can be applied to the node. */
@LongRunning("the detector of two mutants; in CI, ScenarioTest runs the same workloads on three nodes")
class KafkaWorkloadsTest {

    /** Each workload must complete a round before the restart. On a busy machine that takes more than 10 s. */
    private static final Duration WORK = Duration.ofSeconds(30);

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    private Path folder;

    @Test
    void nothingIsSkippedOrReorderedAndNoWorkloadIsIdle() throws Exception {
        var cluster = new TestCluster(folder, 1)
                .withKafka()
                .with(Map.of(
                        "default.replication.factor", "1",
                        "retention.check.interval.ms", "1000",
                        "compaction.check.interval.ms", "1000"));
        var clients = new KafkaLibrary("127.0.0.1:" + cluster.port("kafka", 1), "consumer");
        WorkloadPlan workload = WorkloadPlan.of("verify", 1).withReplicationFactor(1);
        var plan = new VerifyPlan(workload, WORK, WORK, Optional.empty(), Map.of(), folder.resolve("report"), "");
        try (cluster) {
            cluster.start();

            VerifyResult result = Verification.run(clients, TIMEOUT, plan, step -> {
                // Restart the node, as a run with a testbed does, so that the last operations see a new leader epoch.
                if (step.equals("reading all topics")) {
                    cluster.stop(1);
                    assertThatCode(() -> cluster.launch(1)).doesNotThrowAnyException();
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
        }
    }
}
