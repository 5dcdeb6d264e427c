package io.raftlog.broker;

import static io.raftlog.broker.KafkaAccess.get;
import static io.raftlog.broker.KafkaAccess.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the position of a Kafka consumer after its records were deleted and the leader has changed. */
@Slow("restarts a node")
class KafkaOffsetsTest {
    private static final TopicPartition QUIET = new TopicPartition("quiet", 0);

    @Test
    void aGroupResumesAtItsOffsetAfterItsRecordsAreDeletedAndTheLeaderChanges(@TempDir Path folder) throws Exception {
        try (TestCluster nodes = new TestCluster(folder, 1).withKafka().start()) {
            KafkaAccess kafka = new KafkaAccess(nodes);
            try (Admin admin = kafka.admin(1)) {
                get(admin.createTopics(List.of(new NewTopic(QUIET.topic(), 1, (short) 1)))
                        .all());
                write(kafka, "a", "b");
                readAndCommit(kafka, "earliest", 2);
                get(admin.deleteRecords(Map.of(QUIET, RecordsToDelete.beforeOffset(2)))
                        .all());
            }
            nodes.stop(1);
            nodes.start();
            write(kafka, "c", "d", "e");

            // Disable auto.offset.reset, so that an invalid position throws instead of silently skipping records.
            assertThat(readAndCommit(kafka, "none", 3)).containsExactly("c", "d", "e");
        }
    }

    private static void write(KafkaAccess kafka, String... values) throws Exception {
        try (KafkaProducer<String, String> producer = kafka.producer(1, Map.of())) {
            for (String value : values) {
                get(producer.send(new ProducerRecord<>(QUIET.topic(), value)));
            }
        }
    }

    private static List<String> readAndCommit(KafkaAccess kafka, String reset, int count) {
        try (KafkaConsumer<String, String> consumer =
                kafka.consumer(1, Map.of("group.id", "resting", "auto.offset.reset", reset))) {
            consumer.assign(List.of(QUIET));
            List<String> values =
                    read(consumer, count).stream().map(ConsumerRecord::value).toList();
            consumer.commitSync();
            return values;
        }
    }
}
