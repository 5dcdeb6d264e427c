package io.raftlog.kafka.oracle;

import static io.raftlog.kafka.oracle.ValidRequests.createTopics;
import static io.raftlog.kafka.oracle.ValidRequests.record;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.kafka.oracle.AclCase.Need;
import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts producers that write one record to each partition, as serverless functions do. */
@LongRunning("fills a node's heap for producers")
class ShortLivedProducersTest {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 64;

    @TempDir
    private Path directory;

    private long nextProducerId = 1L << 40;

    @Test
    void kafkaAcceptsAThousand() throws Exception {
        try (var broker = SecuredBroker.kafka(directory)) {
            assertAcceptsAThousand(broker);
        }
    }

    @Test
    void raftlogAcceptsAThousandAndSlowsOnlyTheUserWhoFloodsIt() throws Exception {
        try (var broker = SecuredBroker.raftlog(directory)) {
            assertAcceptsAThousand(broker);

            Set<Errors> errors = Set.of();
            for (int round = 0; round < 200 && errors.isEmpty(); round++) {
                errors = start(100, broker.user);
            }

            assertThat(errors).containsExactly(Errors.NOT_ENOUGH_REPLICAS);
            assertThat(start(20, broker.admin.control)).isEmpty();
            Broker.await(
                    "a notice", () -> isLogged(".*budget producers.*User:.*" + SecuredBroker.USER + " holds most.*"));
            broker.admin.restartProcess();
            Broker.await("the throttle", () -> start(100, broker.user).contains(Errors.NOT_ENOUGH_REPLICAS));
            assertThrottledClientWritesInOrder(broker);
        }
    }

    private void assertAcceptsAThousand(SecuredBroker broker) {
        var create = createTopics(TOPIC);
        create.topics().forEach(topic -> topic.setNumPartitions(PARTITIONS));
        broker.require(create, 7);
        broker.admin.awaitReady();
        broker.grant(new Need(AclOperation.WRITE, ResourceType.TOPIC, TOPIC));
        for (int round = 0; round < 10; round++) {
            assertThat(start(100, broker.user)).isEmpty();
        }
    }

    private static void assertThrottledClientWritesInOrder(SecuredBroker broker) throws Exception {
        var settings = new HashMap<>(broker.clientSettings);
        settings.put("batch.size", 1);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            var sent = IntStream.range(0, 5 * PARTITIONS)
                    .mapToObj(i -> producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, "key", "value")))
                    .toList();
            for (int i = PARTITIONS; i < sent.size(); i++) {
                assertThat(sent.get(i).get().offset())
                        .isEqualTo(sent.get(i - PARTITIONS).get().offset() + 1);
            }
        }
    }

    /** Returns the errors that the producers get. */
    private Set<Errors> start(int producers, Connection connection) {
        var calls = Stream.generate(() -> connection.<ProduceResponseData>queue(firstBatches(nextProducerId++), 9))
                .limit(producers)
                .toList();
        return calls.stream()
                .flatMap(call -> call.failure() != null
                        ? Stream.of(Errors.NETWORK_EXCEPTION)
                        : call.get().responses().iterator().next().partitionResponses().stream()
                                .map(partition -> Errors.forCode(partition.errorCode())))
                .filter(error -> error != Errors.NONE)
                .collect(Collectors.toSet());
    }

    private static ProduceRequestData firstBatches(long producerId) {
        MemoryRecords batch = MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, (short) 0, 0, record());
        List<PartitionProduceData> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(index -> new PartitionProduceData().setIndex(index).setRecords(batch))
                .toList();
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
        request.topicData().add(new TopicProduceData().setName(TOPIC).setPartitionData(partitions));
        return request;
    }

    private boolean isLogged(String pattern) throws IOException {
        return Files.readAllLines(directory.resolve("node-1/logs/node.log")).stream()
                .anyMatch(line -> line.matches(pattern));
    }
}
