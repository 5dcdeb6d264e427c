package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.SkipLostRecordsRequest;
import io.raftlog.protocol.v1.SkipLostRecordsResponse;
import io.raftlog.tier.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The only copy of an abort marker is destroyed, and so are its indexes. */
@Slow("starts a node twice")
class SkippedMarkerTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @Test
    void aSkipNeedsTheOutcomeOfTheTransactionAndKeepsAnAbortAborted(@TempDir Path folder) throws Exception {
        try (var nodes = new TestCluster(folder, 1).withKafka().start()) {
            PartitionId orders = nodes.createPartition(ORDERS.topic());
            try (var producer = new KafkaProducer<>(
                    config(nodes, "transactional.id", "tx"), new StringSerializer(), new StringSerializer())) {
                producer.initTransactions();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(ORDERS.topic(), "aborted")).get();
                producer.abortTransaction();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(ORDERS.topic(), "committed"));
                producer.commitTransaction();
            }
            assertThat(readCommitted(nodes)).containsExactly("committed");
            nodes.close();
            nodes.files(1).flipBit(NodeFiles.groupOf(orders), 1);
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path index :
                        files.filter(file -> file.toString().endsWith("index")).toList()) {
                    Files.delete(index);
                }
            }
            nodes.start();
            var skip = SkipLostRecordsRequest.newBuilder().setPartition(orders).setToOffset(4);

            eventually().untilAsserted(() -> {
                var refusal = skip(nodes, skip).getError();
                assertThat(refusal.getCode()).isEqualTo(ErrorCode.OUTCOME_NEEDED.id());
                assertThat(refusal.getMessage()).contains("a transaction with records from offset 0");
            });
            var skipped = skip(nodes, skip.setTransactions(SkipLostRecordsRequest.Outcome.OUTCOME_ABORT));

            assertThat(skipped.getLostList()).as("%s", skipped).hasSize(1);
            assertThat(readCommitted(nodes)).containsExactly("committed");
        }
    }

    private static SkipLostRecordsResponse skip(TestCluster nodes, SkipLostRecordsRequest.Builder request) {
        return nodes.client(1).cluster().skipLostRecords(request.build());
    }

    private static List<String> readCommitted(TestCluster nodes) {
        try (var consumer = new KafkaConsumer<>(
                config(nodes, "isolation.level", "read_committed"),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.assign(List.of(ORDERS));
            consumer.seek(ORDERS, 0);
            List<String> values = new ArrayList<>();
            eventually().pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return consumer.position(ORDERS) == 4;
            });
            return values;
        }
    }

    private static Map<String, Object> config(TestCluster nodes, String key, String value) {
        return Map.of(
                "bootstrap.servers", nodes.node(1).kafkaAddress().orElseThrow().toString(), key, value);
    }
}
