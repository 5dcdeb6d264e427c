package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.raftlog.client.Consumer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.BeginTransactionRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.TransactionsGrpc;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Listing, describing and aborting hanging transactions. */
@Slow("starts a node process")
class TransactionCommandsTest {
    private static final int FIRST_PORT = TestPorts.nextCluster();
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    @TempDir
    private static Path folder;

    private static LocalCluster cluster;
    private static RaftlogClient client;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(FIRST_PORT));
        cluster.start();
        client = RaftlogClient.connect(cluster.bootstrapServers());
    }

    @AfterAll
    static void destroy() {
        client.close();
        cluster.destroy();
    }

    @Test
    void aTransactionThatReadersWaitForIsFoundAndAborted() throws Exception {
        create("orders");
        try (KafkaProducer<String, String> till = till()) {
            till.initTransactions();
            till.beginTransaction();
            till.send(new ProducerRecord<>("orders", "", "an order that is never paid"))
                    .get();
            assertThat(TestStdio.create(folder, Map.of(), "the next order\n").run(onCluster("produce", "orders")))
                    .isZero();

            assertThat(print("consume", "orders", "-e")).isEmpty();
            assertThat(print("transaction", "list")).containsPattern("till-1 +open +\\d.* orders/0");
            assertThat(print("transaction", "describe", "till-1"))
                    .containsPattern("^till-1   open for \\d.*, aborted in ")
                    .contains("partitions  orders/0", "raftlog transaction abort till-1")
                    .doesNotContain("member");

            assertThat(print("transaction", "abort", "till-1", "--dry-run")).startsWith("would abort till-1\n");
            assertThat(print("consume", "orders", "-e")).isEmpty();
            assertThat(print("transaction", "abort", "till-1", "--yes")).startsWith("aborted till-1\n");

            await().atMost(DEADLINE)
                    .untilAsserted(
                            () -> assertThat(print("consume", "orders", "-e")).isEqualTo("the next order\n"));
            await().atMost(DEADLINE)
                    .untilAsserted(() -> assertThat(print("transaction", "list", "-o", "json"))
                            .doesNotContain("till-1"));
            assertThat(TestStdio.create().run(onCluster("transaction", "abort", "till-1", "--yes")))
                    .isEqualTo(3);
            assertThatThrownBy(till::commitTransaction).isInstanceOf(ProducerFencedException.class);
        }
    }

    @Test
    void aMembersTransactionShowsItsClient() {
        Topic topic = create("meals");
        ManagedChannel node = Grpc.newChannelBuilder(cluster.bootstrapServers(), InsecureChannelCredentials.create())
                .build();
        try (Consumer<String, String> cook = client.consumer(Serdes.string(), Serdes.string())
                .group("kitchen")
                .topics("meals")
                .build()) {
            await().atMost(DEADLINE).until(() -> {
                cook.poll(Duration.ofMillis(100));
                return !cook.assignment().isEmpty();
            });
            String member = client.admin()
                    .describeGroup("kitchen")
                    .join()
                    .members()
                    .get(0)
                    .memberId();
            assertThat(TransactionsGrpc.newBlockingStub(node)
                            .beginTransaction(BeginTransactionRequest.newBuilder()
                                    .setGroupId("kitchen")
                                    .setMemberId(ByteStrings.of(UUID.fromString(member)))
                                    .addPartitions(PartitionId.newBuilder().setTopicId(ByteStrings.of(topic.id())))
                                    .setTimeoutMs((int) DEADLINE.toMillis())
                                    .build())
                            .hasError())
                    .isFalse();

            assertThat(print("transaction", "describe", "kitchen/" + member))
                    .contains("group       kitchen\n")
                    .containsPattern("member      " + member + ", .* at .*127\\.0\\.0\\.1")
                    .contains("partitions  meals/0");
            assertThat(print("transaction", "abort", "kitchen/" + member, "--yes"))
                    .startsWith("aborted ");
        } finally {
            node.shutdownNow();
        }
    }

    private static KafkaProducer<String, String> till() {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.kafkaServers(), "transactional.id", "till-1"),
                new StringSerializer(),
                new StringSerializer());
    }

    private static Topic create(String topic) {
        return client.admin().createTopic(NewTopic.of(topic).withPartitions(1)).join();
    }

    private static String print(String... arguments) {
        TestStdio run = TestStdio.create(folder, Map.of(), "");
        assertThat(run.run(onCluster(arguments))).as(run.stderr()).isZero();
        return run.stdout();
    }

    private static String[] onCluster(String... arguments) {
        return Stream.concat(Stream.of("-b", cluster.bootstrapServers()), Stream.of(arguments))
                .toArray(String[]::new);
    }
}
