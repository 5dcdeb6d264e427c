package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.model.NodeAddress;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests Kafka's wire protocol with a raw client: every request in every version, and malformed input. */
@Slow("a node, and every version of its requests")
class KafkaProtocolTest {
    private static TestCluster nodes;

    @TempDir
    private static Path folder;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestCluster(folder, 1)
                .withKafka()
                .with(TestCluster.STEADY_LEADERS)
                .with(Map.of("auto.create.topics.enable", "true", "default.replication.factor", "1"))
                .start();
        eventually().until(() -> {
            try (RawKafkaClient client = connect()) {
                var metadata =
                        client.call(ApiKeys.METADATA, ApiKeys.METADATA.latestVersion(), RawKafkaClient.metadata());
                return metadata.errorCounts().keySet().equals(Set.of(Errors.NONE));
            }
        });
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    private static RawKafkaClient connect() throws IOException {
        return new RawKafkaClient(nodes.node(1).kafkaAddress().orElseThrow());
    }

    @Test
    void everyAdvertisedRequestVersionIsServed() throws Exception {
        ApiVersionsResponseData offered;
        try (RawKafkaClient client = connect()) {
            offered = ((ApiVersionsResponse) client.call(
                            ApiKeys.API_VERSIONS,
                            (short) 4,
                            new ApiVersionsRequestData()
                                    .setClientSoftwareName("test")
                                    .setClientSoftwareVersion("1")))
                    .data();
        }

        assertThat(offered.apiKeys()).hasSizeGreaterThan(20);
        for (ApiVersion api : offered.apiKeys()) {
            ApiKeys key = ApiKeys.forId(api.apiKey());
            for (short version = key.oldestVersion(); version <= api.maxVersion(); version++) {
                try (RawKafkaClient client = connect()) {
                    AbstractResponse response;
                    try {
                        response = client.call(key, version, RawKafkaClient.request(key));
                    } catch (UnsupportedVersionException lacksAField) {
                        response = client.call(key, version, key.messageType.newRequest());
                    }
                    assertThat(response.errorCounts())
                            .as("%s version %d", key, version)
                            .doesNotContainKey(Errors.UNKNOWN_SERVER_ERROR);
                }
            }
        }
    }

    @Test
    void aClientThatExpectsAnotherNodeOrClusterMustBootstrapAgain() throws Exception {
        String cluster;
        try (RawKafkaClient client = connect()) {
            cluster = ((MetadataResponse) client.call(ApiKeys.METADATA, (short) 12, new MetadataRequestData()))
                    .clusterId();
        }

        assertThat(errorOfExpecting(cluster, 1)).isEqualTo(Errors.NONE);
        assertThat(errorOfExpecting(cluster, 2)).isEqualTo(Errors.REBOOTSTRAP_REQUIRED);
        assertThat(errorOfExpecting("another", 1)).isEqualTo(Errors.REBOOTSTRAP_REQUIRED);
        assertThat(errorOfExpecting(cluster, -1)).isEqualTo(Errors.INVALID_REQUEST);
    }

    private static Errors errorOfExpecting(String clusterId, int nodeId) throws Exception {
        var request = new ApiVersionsRequestData()
                .setClientSoftwareName("test")
                .setClientSoftwareVersion("1")
                .setClusterId(clusterId)
                .setNodeId(nodeId);
        try (RawKafkaClient client = connect()) {
            var response = (ApiVersionsResponse) client.call(ApiKeys.API_VERSIONS, (short) 5, request);
            return Errors.forCode(response.data().errorCode());
        }
    }

    @Test
    void anUnknownApiVersionsVersionGetsAVersionZeroResponse() throws Exception {
        try (RawKafkaClient client = connect()) {
            client.out.writeInt(10 + 4 + 1);
            client.out.writeShort(ApiKeys.API_VERSIONS.id);
            client.out.writeShort(99);
            client.out.writeInt(7);
            client.out.writeShort(4);
            client.out.writeBytes("test");
            client.out.writeByte(0); // No tagged fields.
            var response = (ApiVersionsResponse) client.receive(ApiKeys.API_VERSIONS, (short) 0, 7);

            assertThat(response.data().errorCode()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
            assertThat(response.apiVersion(ApiKeys.API_VERSIONS.id)).isNotNull();
        }
    }

    @Test
    void aTopicThatWasCreatedHasLeaders() throws Exception {
        var created = new CreateTopicsRequestData().setTimeoutMs(30_000);
        created.topics()
                .add(new CreatableTopic().setName("led").setNumPartitions(10).setReplicationFactor((short) 1));
        try (RawKafkaClient client = connect()) {
            client.call(ApiKeys.CREATE_TOPICS, (short) 7, created);
            // Request all topics, because the node responds to such a request without waiting for leaders.
            var metadata = (MetadataResponse)
                    client.call(ApiKeys.METADATA, (short) 12, new MetadataRequestData().setTopics(null));

            assertThat(metadata.errors()).isEmpty();
            assertThat(metadata.topicMetadata())
                    .filteredOn(topic -> topic.topic().equals("led"))
                    .flatExtracting(MetadataResponse.TopicMetadata::partitionMetadata)
                    .hasSize(10)
                    .allSatisfy(partition -> assertThat(partition.leaderId).isPresent());
        }
    }

    /**
     * The fetch waits for records that are never written. The metadata request behind it could complete immediately,
     * but must be answered second.
     */
    @Test
    void responsesKeepTheOrderOfTheRequests() throws Exception {
        short fetch = 12;
        short metadata = 9;
        try (RawKafkaClient client = connect()) {
            client.send(
                    ApiKeys.FETCH,
                    fetch,
                    1,
                    ((FetchRequestData) RawKafkaClient.request(ApiKeys.FETCH))
                            .setMinBytes(1)
                            .setMaxWaitMs(300));
            client.send(ApiKeys.METADATA, metadata, 2, RawKafkaClient.metadata());

            assertThat(client.receive(ApiKeys.FETCH, fetch, 1)).isNotNull();
            assertThat(client.receive(ApiKeys.METADATA, metadata, 2)).isNotNull();
        }
    }

    /** Together the batches exceed both the partition's and the connection's limit of bytes in flight. */
    @Test
    void aFastProducerGetsBackpressureAndItsBatchesStayInOrder() throws Exception {
        short produce = 12;
        short listOffsets = 7;
        int batches = 40;
        ByteBuffer batch = MemoryNode.batch(900_000);
        try (RawKafkaClient client = connect()) {
            for (int i = 0; i < batches; i++) {
                client.send(ApiKeys.PRODUCE, produce, i, produce(batch));
            }
            client.send(ApiKeys.LIST_OFFSETS, listOffsets, batches, RawKafkaClient.request(ApiKeys.LIST_OFFSETS));

            List<Long> offsets = new ArrayList<>();
            for (int i = 0; i < batches; i++) {
                var produced = (ProduceResponse) client.receive(ApiKeys.PRODUCE, produce, i);
                assertThat(produced.errorCounts()).containsOnlyKeys(Errors.NONE);
                produced.data()
                        .responses()
                        .forEach(topic ->
                                offsets.add(topic.partitionResponses().get(0).baseOffset()));
            }
            var end = (ListOffsetsResponse) client.receive(ApiKeys.LIST_OFFSETS, listOffsets, batches);

            assertThat(offsets).isSorted();
            assertThat(end.topics().get(0).partitions().get(0).offset()).isEqualTo(offsets.get(0) + batches);
        }
    }

    @Test
    void aConnectionBeyondTheLimitReplacesAnIdleOne(@TempDir Path own) throws Exception {
        var settings = Map.of("max.connections.per.ip", "1");
        try (TestCluster limited =
                new TestCluster(own, 1).withKafka().with(settings).start()) {
            NodeAddress address = limited.node(1).kafkaAddress().orElseThrow();
            try (RawKafkaClient first = new RawKafkaClient(address);
                    RawKafkaClient second = new RawKafkaClient(address)) {
                assertThat(first.isClosed()).isTrue();
                assertThat(second.call(ApiKeys.API_VERSIONS, (short) 0, new ApiVersionsRequestData()))
                        .isNotNull();
            }
        }
    }

    @Test
    void aLogLevelIsChangedWhileTheNodeRuns() throws Exception {
        Logger logger = LoggerFactory.getLogger("changed.at.runtime");
        var resource = new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1");
        var change = new AlterConfigOp(new ConfigEntry("changed.at", "DEBUG"), AlterConfigOp.OpType.SET);
        assertThat(logger.isDebugEnabled()).isFalse();

        try (RawKafkaClient client = connect()) {
            var request = new IncrementalAlterConfigsRequest.Builder(
                    List.of(resource), Map.of(resource, List.of(change)), false);
            client.call(
                    ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                    (short) 1,
                    request.build().data());
        }

        assertThat(logger.isDebugEnabled()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"SET,INVALID_REQUEST", "SUBTRACT,INVALID_CONFIG"})
    void anImpossibleOperationIsReportedBeforeAnEmptyTopicName(AlterConfigOp.OpType type, Errors expected)
            throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, "");
        var change = new AlterConfigOp(new ConfigEntry("preallocate", "true"), type);
        var request =
                new IncrementalAlterConfigsRequest.Builder(List.of(resource), Map.of(resource, List.of(change)), false);

        try (RawKafkaClient client = connect()) {
            AbstractResponse response = client.call(
                    ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                    (short) 1,
                    request.build().data());

            assertThat(response.errorCounts()).containsOnlyKeys(expected);
        }
    }

    @Test
    void garbageClosesOnlyItsOwnConnection() throws Exception {
        Random random = new Random(42);
        for (int i = 0; i < 50; i++) {
            byte[] noise = new byte[1 + random.nextInt(200)];
            random.nextBytes(noise);
            try (RawKafkaClient client = connect()) {
                client.out.writeInt(noise.length);
                client.out.write(noise);
                assertThat(client.isClosed()).isTrue();
            }
        }
        for (int length : List.of(0, -1, Integer.MAX_VALUE, Integer.MIN_VALUE)) {
            try (RawKafkaClient client = connect()) {
                client.out.writeInt(length);
                assertThat(client.isClosed()).isTrue();
            }
        }

        try (RawKafkaClient client = connect()) {
            assertThat(client.call(ApiKeys.METADATA, (short) 9, RawKafkaClient.metadata())
                            .errorCounts())
                    .containsOnlyKeys(Errors.NONE);
        }
    }

    @Test
    void clientsThatAnnounceLargeRequestsAndStallDoNotDelayOthers() throws Exception {
        short produce = 12;
        short fetch = 12;
        ByteBuffer batch = MemoryNode.batch(900_000);
        List<RawKafkaClient> stalled = new ArrayList<>();
        try (RawKafkaClient client = connect()) {
            for (int i = 0; i < 300; i++) {
                RawKafkaClient hostile = connect();
                stalled.add(hostile);
                hostile.out.writeInt(32 << 20);
                hostile.out.write(new byte[1_000]);
            }

            for (int i = 0; i < 20; i++) {
                assertThat(client.call(ApiKeys.PRODUCE, produce, produce(batch)).errorCounts())
                        .containsOnlyKeys(Errors.NONE);
            }
            var all = (FetchRequestData) RawKafkaClient.request(ApiKeys.FETCH);
            all.setMaxBytes(8 << 20).topics().get(0).partitions().get(0).setPartitionMaxBytes(8 << 20);
            var fetched = (FetchResponse) client.call(ApiKeys.FETCH, fetch, all);

            assertThat(fetched.data()
                            .responses()
                            .get(0)
                            .partitions()
                            .get(0)
                            .records()
                            .sizeInBytes())
                    .isEqualTo(batch.remaining());
        } finally {
            for (RawKafkaClient hostile : stalled) {
                hostile.close();
            }
        }
    }

    private static ProduceRequestData produce(ByteBuffer batch) {
        var request = new ProduceRequestData().setAcks((short) -1);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName(RawKafkaClient.TOPIC)
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setRecords(MemoryRecords.readableRecords(batch)))));
        return request;
    }
}
