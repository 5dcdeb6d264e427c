package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.proxy.Direction;
import io.raftlog.tools.proxy.LinkCondition;
import io.raftlog.tools.proxy.ProxiedNetwork;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Debian's kcat reads from node 2, a follower. Left alone, its librdkafka stays with a follower for five minutes. */
@LongRunning("waits for a read lease to expire; needs kcat")
class KcatOnFollowerTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Longer than a leader renews a lease that is not used. */
    private static final Duration PAUSE = Duration.ofSeconds(80);

    @TempDir
    private Path folder;

    private interface Fault {
        void inject(Process kcat) throws Exception;
    }

    @Test
    void theNextRecordArrivesWhateverHappensToTheFollower() throws Exception {
        LocalCluster cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withRacks(3).withFirstPort(TestPorts.nextCluster()));
        try (var network = ProxiedNetwork.of(cluster, LocalCluster.HOST, 1)) {
            network.route(cluster, LocalCluster.HOST);
            cluster.start();
            var clients = new KafkaClients(cluster.kafkaServers().split(",")[0]);

            assertReadsAfter(
                    "paused",
                    clients,
                    kcat -> assertThat(new ProcessBuilder(
                                            "sh",
                                            "-c",
                                            "kill -STOP $0; sleep $1; kill -CONT $0",
                                            "" + kcat.pid(),
                                            "" + PAUSE.toSeconds())
                                    .start()
                                    .waitFor())
                            .isZero());
            assertReadsAfter("dropped", clients, kcat -> {
                try (Admin admin = clients.admin()) {
                    admin.alterPartitionReassignments(Map.of(
                                    new TopicPartition("dropped", 0),
                                    Optional.of(new NewPartitionReassignment(List.of(1)))))
                            .all()
                            .get();
                    await().atMost(TIMEOUT)
                            .until(() -> admin.listPartitionReassignments()
                                    .reassignments()
                                    .get()
                                    .isEmpty());
                }
            });
            assertReadsAfter(
                    "cut",
                    clients,
                    kcat -> network.set(
                            List.of(new Direction(1, 2), new Direction(2, 1), new Direction(3, 2), new Direction(2, 3)),
                            LinkCondition.HELD));
            network.healAll();
            assertReadsAfter("silent", clients, kcat -> cluster.pause(2));
            cluster.resume(2);
            assertReadsAfter("killed", clients, kcat -> cluster.kill(2));
        } finally {
            cluster.destroy();
        }
    }

    private void assertReadsAfter(String topic, KafkaClients clients, Fault fault) throws Exception {
        try (Admin admin = clients.admin()) {
            admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1, 2, 3)))))
                    .all()
                    .get();
        }
        Path printed = folder.resolve(topic);
        Process kcat = new ProcessBuilder(("kcat -C -u -d topic -X socket.timeout.ms=20000 -X client.rack=rack-2 -t "
                                + topic + " -b " + clients.servers())
                        .split(" "))
                .redirectErrorStream(true)
                .redirectOutput(printed.toFile())
                .start();
        try (var producer = clients.producer()) {
            awaitText(printed, "to 2 (leader is 1)");
            producer.send(new ProducerRecord<>(topic, "before the fault")).get();
            awaitText(printed, "before the fault");

            fault.inject(kcat);

            producer.send(new ProducerRecord<>(topic, "after the fault")).get();
            awaitText(printed, "after the fault");
        } finally {
            kcat.destroyForcibly().waitFor();
        }
    }

    private static void awaitText(Path file, String text) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(Files.readString(file)).contains(text));
    }
}
