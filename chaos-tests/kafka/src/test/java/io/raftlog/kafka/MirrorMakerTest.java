package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.connect.mirror.MirrorMaker;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs MirrorMaker 2 between two raftlog clusters. */
@LongRunning("a second cluster, and MirrorMaker with its three connectors")
@RaftlogCluster(nodes = 4)
class MirrorMakerTest {
    private static final TopicPartition VISITS = new TopicPartition("visits", 0);

    @Test
    void recordsSettingsAndTheOffsetsOfGroupsArriveInTheOtherCluster(ClusterControl cluster, @TempDir Path folder)
            throws Exception {
        LocalCluster other = LocalCluster.create(
                folder.resolve("new"), LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster()));
        KafkaClients from = new KafkaClients(cluster.kafkaServers());
        List<String> visits = IntStream.range(0, 300).mapToObj(i -> "/" + i).toList();
        try (Admin admin = from.admin();
                KafkaProducer<String, String> producer = from.producer()) {
            other.start();
            KafkaClients to = new KafkaClients(other.kafkaServers());
            admin.createTopics(List.of(new NewTopic("visits", Optional.of(1), Optional.empty())
                            .configs(Map.of("retention.ms", "-1"))))
                    .all()
                    .get();
            for (String visit : visits) {
                producer.send(new ProducerRecord<>("visits", "ann", visit));
            }
            producer.flush();
            admin.alterConsumerGroupOffsets("audit", Map.of(VISITS, new OffsetAndMetadata(200)))
                    .all()
                    .get();

            MirrorMaker mirror =
                    new MirrorMaker(settings(cluster.kafkaServers(), other.kafkaServers()), List.of(), Time.SYSTEM);
            try (Admin target = to.admin()) {
                mirror.start();

                await().atMost(KafkaClients.DEADLINE)
                        .untilAsserted(() ->
                                assertThat(target.listTopics().names().get()).contains("visits"));
                assertThat(to.read("visits", read -> read.size() >= visits.size()))
                        .extracting(ConsumerRecord::value)
                        .containsExactlyElementsOf(visits);
                await().atMost(KafkaClients.DEADLINE)
                        .untilAsserted(() -> assertThat(target.listConsumerGroupOffsets("audit")
                                        .partitionsToOffsetAndMetadata()
                                        .get())
                                .containsKey(VISITS));
            } finally {
                mirror.stop();
                mirror.awaitStop();
            }
        } finally {
            other.destroy();
        }
    }

    static Map<String, String> settings(String from, String to) throws Exception {
        Map<String, String> settings = Page.settings("clusters");
        settings.put("old.bootstrap.servers", from);
        settings.put("new.bootstrap.servers", to);
        settings.put("plugin.discovery", "service_load");
        // The target cluster has only one node, so all topics need a replication factor of 1.
        for (String topic : List.of(
                "",
                "config.storage.",
                "offset.storage.",
                "status.storage.",
                "checkpoints.topic.",
                "heartbeats.topic.")) {
            settings.put(topic + "replication.factor", "1");
        }
        // Both intervals default to one minute, which is too long for a test.
        settings.put("emit.checkpoints.interval.seconds", "1");
        settings.put("sync.group.offsets.interval.seconds", "1");
        settings.put("offset.lag.max", "0");
        return settings;
    }
}
