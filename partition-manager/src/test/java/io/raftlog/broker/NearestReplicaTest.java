package io.raftlog.broker;

import static io.raftlog.broker.KafkaAccess.get;
import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AlterAclsRequest;
import io.raftlog.protocol.v1.AlterQuotaRequest;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tls.CertifiedKey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consumers with a rack, on three nodes in three racks (KIP-392). */
@Slow("starts three nodes")
class NearestReplicaTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @Test
    void aConsumerReadsFromTheFollowerInItsRackWhileThatOneRuns(@TempDir Path folder) throws Exception {
        try (TestCluster nodes = new TestCluster(folder, 3).withKafka().withRacks("rack-1", "rack-2", "rack-3")) {
            nodes.with(TestCluster.STEADY_LEADERS);
            PartitionId id = nodes.start().createPartition(ORDERS.topic());
            int leader = nodes.leaderOf(id);
            int follower = leader % 3 + 1;
            assertARepeatedRefusalNamesTheLeader(nodes, follower, leader);
            var kafka = new KafkaAccess(nodes);
            try (KafkaProducer<String, String> producer = kafka.producer(leader, Map.of("transactional.id", "t"));
                    KafkaConsumer<String, String> consumer = kafka.consumer(
                            leader,
                            Map.of(
                                    "client.rack", "rack-" + follower,
                                    "isolation.level", "read_committed",
                                    "auto.offset.reset", "none"))) {
                producer.initTransactions();
                consumer.assign(List.of(ORDERS));
                consumer.seek(ORDERS, 0);
                eventually().pollInSameThread().until(() -> {
                    consumer.poll(Duration.ofMillis(50));
                    return preferredReadReplica(consumer) == follower;
                });

                producer.beginTransaction();
                get(producer.send(new ProducerRecord<>(ORDERS.topic(), "aborted")));
                producer.abortTransaction();
                producer.beginTransaction();
                get(producer.send(new ProducerRecord<>(ORDERS.topic(), "a")));
                producer.commitTransaction();

                assertThat(KafkaAccess.read(consumer, 1))
                        .extracting(ConsumerRecord::value)
                        .containsExactly("a");
                eventually().untilAsserted(() -> {
                    assertThat(fetch(nodes.client(leader), id, follower, false).getPreferredReadReplica())
                            .isEqualTo(follower);
                    assertThat(TestClient.read(fetch(nodes.client(follower), id, follower, false)
                                    .getBatches()))
                            .containsExactly("2=a");
                    assertThat(TestClient.read(fetch(nodes.client(leader), id, follower, true)
                                    .getBatches()))
                            .containsExactly("2=a");
                });

                long end = nodes.endOffset(id);
                consumer.seek(ORDERS, 1_000);
                assertThatThrownBy(() -> KafkaAccess.read(consumer, 1)).isInstanceOf(OffsetOutOfRangeException.class);
                consumer.seek(ORDERS, end);
                eventually().pollInSameThread().until(() -> {
                    consumer.poll(Duration.ofMillis(50));
                    return preferredReadReplica(consumer) == follower;
                });

                nodes.stop(follower);
                nodes.append(id, "b");

                assertThat(KafkaAccess.read(consumer, 1))
                        .extracting(ConsumerRecord::value)
                        .containsExactly("b");
            }
        }
    }

    @LongRunning("three secured nodes")
    @Test
    void aFollowerEnforcesAclsAndQuotas(@TempDir Path folder) throws Exception {
        try (TestCluster nodes = new TestCluster(folder, 3).secured().withRacks("rack-1", "rack-2", "rack-3")) {
            nodes.with(TestCluster.STEADY_LEADERS);
            PartitionId id = nodes.start().createPartition(ORDERS.topic());
            nodes.append(id, "x".repeat(100_000));
            TestClient admin = nodes.client(nodes.leaderOf(id));
            int follower = nodes.leaderOf(id) % 3 + 1;
            CertifiedKey key = nodes.authority().issueUser("shop", Duration.ofHours(1), Instant.now());
            try (var shop = TestClient.withKey(nodes.node(follower).address(), nodes.authority(), key)) {
                // The follower has a lease, because it serves another user.
                eventually().until(() -> {
                    fetch(admin, id, follower, false);
                    return !fetch(nodes.client(follower), id, follower, false)
                            .getBatches()
                            .isEmpty();
                });
                FetchedPartition refused = fetch(shop, id, follower, false);
                assertThat(refused.getError().getCode()).isEqualTo(ErrorCode.NOT_AUTHORIZED.id());
                assertThat(refused.getBatches()).isEmpty();

                admin.security().alterAcls(TextFormat.parse("""
                        add {principal: "User:shop" host: "*" operation: READ permission_type: ALLOW
                             resource_type: TOPIC resource_name: "orders" pattern_type: LITERAL}
                        """, AlterAclsRequest.class));
                eventually()
                        .until(() ->
                                !fetch(shop, id, follower, false).getBatches().isEmpty());

                admin.security()
                        .alterQuota(TextFormat.parse(
                                "entity {user: 'shop'} consumer_byte_rate: 10000", AlterQuotaRequest.class));
                // A throttled fetch gets a response without partitions.
                eventually()
                        .until(() -> shop.broker()
                                .fetch(request(id, follower, false))
                                .equals(FetchResponse.getDefaultInstance()));
            }
        }
    }

    @LongRunning("three secured nodes")
    @Test
    void aFollowerEnforcesAclsAndQuotasOnTheKafkaPort(@TempDir Path folder) throws Exception {
        try (TestCluster nodes =
                new TestCluster(folder, 3).withKafka().secured().withRacks("rack-1", "rack-2", "rack-3")) {
            nodes.with(TestCluster.STEADY_LEADERS);
            PartitionId id = nodes.start().createPartition(RawKafkaClient.TOPIC);
            nodes.append(id, "x".repeat(100_000));
            int follower = nodes.leaderOf(id) % 3 + 1;
            var port = new SecuredKafkaPort(nodes, follower);
            port.createUser("shop");
            try (RawKafkaClient shop = port.loggedIn("shop");
                    RawKafkaClient other =
                            port.connect(nodes.authority().issueUser("other", Duration.ofHours(1), Instant.now()))) {
                eventually().until(() -> {
                    fetch(nodes.client(nodes.leaderOf(id)), id, follower, false);
                    return firstPartition(kafkaFetch(shop, follower)).records().sizeInBytes() > 0;
                });
                PartitionData refused = firstPartition(kafkaFetch(other, follower));
                assertThat(refused.errorCode()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
                assertThat(refused.records().sizeInBytes()).isZero();

                nodes.client(follower)
                        .security()
                        .alterQuota(TextFormat.parse(
                                "entity {user: 'shop'} consumer_byte_rate: 100000", AlterQuotaRequest.class));
                eventually().until(() -> kafkaFetch(shop, follower).throttleTimeMs() > 0);
            }
        }
    }

    /** Fetches as librdkafka 2.0.2 does, from a follower that has no lease. */
    private static void assertARepeatedRefusalNamesTheLeader(TestCluster nodes, int follower, int leader)
            throws Exception {
        var request = ((FetchRequestData) RawKafkaClient.request(ApiKeys.FETCH)).setRackId("rack-" + follower);
        request.topics().get(0).setTopic(ORDERS.topic());
        try (var client = new RawKafkaClient(nodes.node(follower).kafkaAddress().orElseThrow())) {
            Callable<Integer> redirect = () -> firstPartition((FetchResponseData)
                            client.call(ApiKeys.FETCH, (short) 11, request).data())
                    .preferredReadReplica();
            assertThat(redirect.call()).as("the first refusal").isEqualTo(-1);
            eventually().until(redirect, node -> node == leader);
        }
    }

    private static FetchResponseData kafkaFetch(RawKafkaClient client, int rackOfNode) throws IOException {
        var request = (FetchRequestData) RawKafkaClient.request(ApiKeys.FETCH);
        return (FetchResponseData) client.call(ApiKeys.FETCH, (short) 12, request.setRackId("rack-" + rackOfNode))
                .data();
    }

    private static PartitionData firstPartition(FetchResponseData response) {
        return response.responses().get(0).partitions().get(0);
    }

    private static int preferredReadReplica(KafkaConsumer<?, ?> consumer) {
        return consumer.metrics().values().stream()
                .filter(metric -> metric.metricName().name().equals("preferred-read-replica"))
                .mapToInt(metric -> ((Number) metric.metricValue()).intValue())
                .findAny()
                .orElse(-1);
    }

    private static FetchedPartition fetch(TestClient client, PartitionId id, int rackOfNode, boolean leaderOnly) {
        return client.broker().fetch(request(id, rackOfNode, leaderOnly)).getPartitions(0);
    }

    private static FetchRequest request(PartitionId id, int rackOfNode, boolean leaderOnly) {
        return FetchRequest.newBuilder()
                .setRack("rack-" + rackOfNode)
                .setMaxBytes(1 << 20)
                .addPartitions(FetchPartition.newBuilder()
                        .setPartition(id)
                        .setMaxBytes(1 << 20)
                        .setLeaderOnly(leaderOnly))
                .build();
    }
}
