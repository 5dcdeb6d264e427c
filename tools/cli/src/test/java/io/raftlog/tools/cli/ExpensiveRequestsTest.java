package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.NodeAddress;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node process with 384 MiB of heap serves another client while it gets small but expensive requests. */
@Slow("a node process under attack")
@Timeout(value = 3, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ExpensiveRequestsTest {
    private static final int FIRST_PORT = 22_181;
    private static final int CONNECTIONS = 6;
    private static final String BOMBS = "bombs";
    private static final String ORDERS = "orders";

    @TempDir
    private static Path folder;

    private static LocalCluster cluster;
    private static KafkaProducer<String, String> producer;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(FIRST_PORT));
        cluster.start();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.kafkaServers()))) {
            admin.createTopics(List.of(new NewTopic(BOMBS, 1, (short) 1), new NewTopic(ORDERS, 1, (short) 1)))
                    .all()
                    .get();
        }
        producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.kafkaServers(), "compression.type", "gzip"),
                new StringSerializer(),
                new StringSerializer());
    }

    @AfterAll
    static void destroy() {
        producer.close(Duration.ZERO);
        cluster.destroy();
    }

    @Test
    void aPatternOfABillionInstructions() {
        var request = new ListTransactionsRequestData().setTransactionalIdPattern("((a{1000}){1000}){1000}");

        assertThat(attack(request, 2))
                .allSatisfy(
                        response -> assertThat(response.errorCounts()).containsKey(Errors.INVALID_REGULAR_EXPRESSION))
                .hasSize(CONNECTIONS);
    }

    @Test
    void millionsOfEntriesCloseTheConnection() {
        var group =
                new OffsetFetchRequestGroup().setTopics(Collections.nCopies(30_000, new OffsetFetchRequestTopics()));

        assertThat(attack(new OffsetFetchRequestData().setGroups(Collections.nCopies(100, group)), 8))
                .isEmpty();
    }

    @Test
    void repetitionsAreAnsweredOnlyAFewTimes() {
        var topic = new DescribeConfigsResource()
                .setResourceType(ConfigResource.Type.TOPIC.id())
                .setResourceName(ORDERS);
        var request = new DescribeConfigsRequestData()
                .setIncludeDocumentation(true)
                .setResources(Collections.nCopies(30_000, topic));

        assertThat(attack(request, 4))
                .allSatisfy(response -> assertThat(((DescribeConfigsResponseData) response.data()).results())
                        .hasSize(4))
                .hasSize(CONNECTIONS);
    }

    @Test
    void searchesInABatchThatExpandsAThousandfold() {
        var builder = new RecordBatchBuilder(CompressionCodec.ZSTD, RecordBatch.MAX_UNCOMPRESSED_BYTES);
        builder.tryAppend(System.currentTimeMillis(), null, ByteBuffer.allocate(63 << 20), List.of());
        var search = new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setTopics(List.of(new ListOffsetsTopic()
                        .setName(BOMBS)
                        .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(0)))));

        assertAllSucceed(attack(produce(builder.build(-1, (short) -1, -1)), 9));
        assertAllSucceed(attack(search, 1));
    }

    @Test
    @LongRunning("fills a node with members and producers")
    void stateThatPilesUpIsRefusedBeforeTheHeapIsFull() {
        assertRefusedWithin(400, 3, i -> {
            var join = new JoinGroupRequestData()
                    .setGroupId("members" + i)
                    .setProtocolType("other")
                    .setSessionTimeoutMs(600_000)
                    .setRebalanceTimeoutMs(600_000);
            join.protocols().add(new JoinGroupRequestProtocol().setName("any").setMetadata(new byte[1_000_000]));
            return join;
        });
        assertRefusedWithin(100, 9, i -> {
            var request = produce(ByteBuffer.allocate(0));
            var batches = IntStream.range(0, 10_000)
                    .mapToObj(id -> new PartitionProduceData()
                            .setRecords(MemoryRecords.withIdempotentRecords(
                                    Compression.NONE,
                                    1_000_000L * (i + 1) + id,
                                    (short) 0,
                                    0,
                                    new SimpleRecord(new byte[0]))));
            request.topicData().iterator().next().setPartitionData(batches.toList());
            return request;
        });
    }

    /** Sends requests on several connections until one is refused for a limit. */
    private static void assertRefusedWithin(int maxRequests, int version, IntFunction<ApiMessage> request) {
        assertThat(IntStream.range(0, maxRequests / CONNECTIONS)
                        .anyMatch(round -> attack(i -> request.apply(round * CONNECTIONS + i), version).stream()
                                .anyMatch(response -> response.errorCounts().containsKey(Errors.POLICY_VIOLATION))))
                .isTrue();
    }

    private static void assertAllSucceed(List<AbstractResponse> responses) {
        assertThat(responses)
                .allSatisfy(response -> assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE))
                .hasSize(CONNECTIONS);
    }

    private static ProduceRequestData produce(ByteBuffer batch) {
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(BOMBS)
                        .setPartitionData(
                                List.of(new PartitionProduceData().setRecords(MemoryRecords.readableRecords(batch)))));
        return request;
    }

    /**
     * Sends the request on several connections at once, and writes a record meanwhile. Returns the responses of the
     * connections that were not closed.
     */
    private static List<AbstractResponse> attack(ApiMessage request, int version) {
        return attack(connection -> request, version);
    }

    private static List<AbstractResponse> attack(IntFunction<ApiMessage> requests, int version) {
        List<CompletableFuture<Optional<AbstractResponse>>> responses = IntStream.range(0, CONNECTIONS)
                .mapToObj(requests)
                .map(request -> CompletableFuture.supplyAsync(
                        () -> send(request, (short) version), task -> new Thread(task).start()))
                .toList();

        assertThat(producer.send(new ProducerRecord<>(ORDERS, "during"))).succeedsWithin(Duration.ofMinutes(1));
        List<AbstractResponse> answered =
                responses.stream().flatMap(response -> response.join().stream()).toList();
        assertThat(producer.send(new ProducerRecord<>(ORDERS, "after"))).succeedsWithin(Duration.ofMinutes(1));
        return answered;
    }

    private static Optional<AbstractResponse> send(ApiMessage message, short version) {
        var header = new RequestHeader(ApiKeys.forId(message.apiKey()), version, "attacker", 1);
        ByteBuffer request = RequestUtils.serialize(header.data(), header.headerVersion(), message, version);
        NodeAddress node = NodeAddress.parse(cluster.kafkaServers());
        try (var socket = new Socket(node.host(), node.port())) {
            var out = new DataOutputStream(socket.getOutputStream());
            out.writeInt(request.remaining());
            out.write(request.array(), request.arrayOffset(), request.remaining());
            var in = new DataInputStream(socket.getInputStream());
            return Optional.of(AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header));
        } catch (IOException closed) {
            return Optional.empty();
        }
    }
}
