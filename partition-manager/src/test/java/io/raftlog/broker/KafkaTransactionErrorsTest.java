package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.EndTxnResponse;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests misbehaving producers in both versions of the transaction protocol. Each must get the same error code as from
 * Kafka, and must not block read_committed consumers.
 */
@Slow("transactions wait for their timeouts")
class KafkaTransactionErrorsTest {
    /** The default transaction timeout of Flink's sink, which is also a node's default maximum. */
    private static final int MAX_TIMEOUT_MS = 3_600_000;

    private static TestCluster nodes;

    @TempDir
    private static Path folder;

    /** The request versions of a transaction protocol. */
    enum Protocol {
        /** The original transaction protocol (KIP-98). */
        V1(11, 4),
        /** The protocol with an epoch bump after each transaction (KIP-890). */
        V2(12, 5);

        final short produce;
        final short end;

        Protocol(int produce, int end) {
            this.produce = (short) produce;
            this.end = (short) end;
        }
    }

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestCluster(folder, 1)
                .withKafka()
                .with(TestCluster.STEADY_LEADERS)
                .start();
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @ParameterizedTest
    @EnumSource
    void aFencedProducerCanNeitherWriteNorEndItsTransaction(Protocol protocol) throws Exception {
        String topic = create("replaced-" + protocol);
        try (Producer old = new Producer(protocol, topic, MAX_TIMEOUT_MS)) {
            old.add();
            assertThat(old.write()).isEqualTo(Errors.NONE);
            try (Producer successor = new Producer(protocol, topic, MAX_TIMEOUT_MS)) {
                successor.add();
                assertThat(successor.write()).isEqualTo(Errors.NONE);

                assertThat(old.write()).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
                assertThat(old.end(true)).isEqualTo(Errors.PRODUCER_FENCED);
                assertThat(old.end(false)).isEqualTo(Errors.PRODUCER_FENCED);
                assertThat(successor.end(true)).isEqualTo(Errors.NONE);
            }
        }
        awaitNoOpenTransaction(topic);
    }

    @ParameterizedTest
    @EnumSource
    void aTransactionThatTimedOutCannotBeCommitted(Protocol protocol) throws Exception {
        String topic = create("slow-" + protocol);
        try (Producer slow = new Producer(protocol, topic, 1)) {
            slow.add();
            slow.write();
            awaitNoOpenTransaction(topic);

            assertThat(slow.write()).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
            assertThat(slow.end(true)).isEqualTo(Errors.PRODUCER_FENCED);
            if (protocol == Protocol.V2) {
                assertThat(slow.end(false)).isEqualTo(Errors.NONE);
                assertThat(slow.write()).isEqualTo(Errors.NONE);
            }
        }
        awaitNoOpenTransaction(topic);
    }

    @ParameterizedTest
    @EnumSource
    void aBatchThatArrivesAfterTheCommitOpensNoTransaction(Protocol protocol) throws Exception {
        String topic = create("late-" + protocol);
        try (Producer producer = new Producer(protocol, topic, MAX_TIMEOUT_MS)) {
            producer.add();
            assertThat(producer.write()).isEqualTo(Errors.NONE);
            ProduceRequestData late = producer.batch();
            assertThat(producer.end(true)).isEqualTo(Errors.NONE);

            assertThat(producer.call(ApiKeys.PRODUCE, protocol.produce, late))
                    .isEqualTo(protocol == Protocol.V1 ? Errors.TRANSACTION_ABORTABLE : Errors.INVALID_PRODUCER_EPOCH);
        }
        awaitNoOpenTransaction(topic);
    }

    /**
     * Tests only protocol V2, because in V1 a duplicate commit is indistinguishable from the commit of the next
     * transaction.
     */
    @Test
    void aCommitThatArrivesTwiceDoesNotEndTheNextTransaction() throws Exception {
        String topic = create("twice");
        try (Producer producer = new Producer(Protocol.V2, topic, MAX_TIMEOUT_MS)) {
            producer.write();
            EndTxnRequestData commit = producer.endRequest(true);
            assertThat(producer.end(true)).isEqualTo(Errors.NONE);
            assertThat(producer.write()).isEqualTo(Errors.NONE);

            assertThat(producer.call(ApiKeys.END_TXN, Protocol.V2.end, commit)).isEqualTo(Errors.PRODUCER_FENCED);

            assertThat(producer.write()).isEqualTo(Errors.NONE);
            assertThat(producer.end(false)).isEqualTo(Errors.NONE);
        }
        awaitNoOpenTransaction(topic);
    }

    @ParameterizedTest
    @EnumSource
    void aDeletedTopicIsRemovedFromTheTransaction(Protocol protocol) throws Exception {
        String kept = create("kept-" + protocol);
        String deleted = create("deleted-" + protocol);
        try (Producer producer = new Producer(protocol, kept, MAX_TIMEOUT_MS)) {
            producer.add();
            assertThat(producer.write()).isEqualTo(Errors.NONE);
            producer.topic = deleted;
            producer.add();
            producer.sequence = 0;
            assertThat(producer.write()).isEqualTo(Errors.NONE);

            producer.call(
                    ApiKeys.DELETE_TOPICS,
                    (short) 5,
                    new DeleteTopicsRequestData()
                            .setTopicNames(List.of(deleted))
                            .setTimeoutMs(MAX_TIMEOUT_MS));

            assertThat(producer.write()).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
            assertThat(producer.end(true)).isEqualTo(Errors.NONE);
        }
        awaitNoOpenTransaction(kept);
        awaitNoOpenTransaction(create(deleted));
    }

    @Test
    void aPartitionMayBeAddedTwice() throws Exception {
        String topic = create("added-twice");
        try (Producer producer = new Producer(Protocol.V1, topic, MAX_TIMEOUT_MS)) {
            producer.add();
            producer.add();
            assertThat(producer.write()).isEqualTo(Errors.NONE);
            assertThat(producer.end(true)).isEqualTo(Errors.NONE);
        }
        awaitNoOpenTransaction(topic);
    }

    @ParameterizedTest
    @EnumSource
    void anUnknownProducerIsRefused(Protocol protocol) throws Exception {
        String topic = create("unknown-" + protocol);
        try (Producer producer = new Producer(protocol, topic, MAX_TIMEOUT_MS)) {
            producer.id = 1L << 40;
            assertThat(producer.write()).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
            assertThat(producer.end(true)).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
        }
        awaitNoOpenTransaction(topic);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3_600_001})
    void aTimeoutOutOfRangeIsRefused(int timeoutMs) throws Exception {
        try (RawKafkaClient client = connect()) {
            assertThat(client.call(
                                    ApiKeys.INIT_PRODUCER_ID,
                                    (short) 5,
                                    new InitProducerIdRequestData()
                                            .setTransactionalId("eternal")
                                            .setTransactionTimeoutMs(timeoutMs))
                            .errorCounts())
                    .containsOnlyKeys(Errors.INVALID_TRANSACTION_TIMEOUT);
        }
    }

    /**
     * When a topic is recreated, kafkajs continues with its old sequence number. A non-retriable error would stop that
     * producer for good.
     */
    @Test
    void aProducerContinuesInARecreatedTopic() throws Exception {
        String topic = create("again");
        try (Producer producer = new Producer(Protocol.V1, topic, MAX_TIMEOUT_MS)) {
            producer.add();
            assertThat(producer.write()).isEqualTo(Errors.NONE);
            producer.call(
                    ApiKeys.DELETE_TOPICS,
                    (short) 5,
                    new DeleteTopicsRequestData().setTopicNames(List.of(topic)).setTimeoutMs(MAX_TIMEOUT_MS));
            create(topic);
            producer.add();

            assertThat(producer.write().exception()).isInstanceOf(RetriableException.class);
            assertThat(List.of(producer.write(), producer.write(), producer.end(true)))
                    .containsOnly(Errors.NONE);
        }
        awaitNoOpenTransaction(topic);
    }

    private static String create(String topic) throws IOException {
        var request = new CreateTopicsRequestData().setTimeoutMs(MAX_TIMEOUT_MS);
        request.topics()
                .add(new CreatableTopic().setName(topic).setNumPartitions(1).setReplicationFactor((short) 1));
        try (RawKafkaClient client = connect()) {
            assertThat(client.call(ApiKeys.CREATE_TOPICS, (short) 6, request).errorCounts())
                    .containsOnlyKeys(Errors.NONE);
        }
        nodes.awaitStable();
        return topic;
    }

    private static RawKafkaClient connect() throws IOException {
        return new RawKafkaClient(nodes.node(1).kafkaAddress().orElseThrow());
    }

    /** Waits until the last stable offset equals the high watermark. */
    private static void awaitNoOpenTransaction(String topic) throws IOException {
        try (RawKafkaClient client = connect()) {
            eventually().untilAsserted(() -> assertThat(end(client, topic, 1)).isEqualTo(end(client, topic, 0)));
        }
    }

    private static long end(RawKafkaClient client, String topic, int isolation) throws IOException {
        var request = new ListOffsetsRequestData()
                .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
                .setIsolationLevel((byte) isolation)
                .setTopics(List.of(new ListOffsetsRequestData.ListOffsetsTopic()
                        .setName(topic)
                        .setPartitions(List.of(new ListOffsetsRequestData.ListOffsetsPartition()
                                .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP)))));
        var partition = ((ListOffsetsResponse) client.call(ApiKeys.LIST_OFFSETS, (short) 6, request))
                .topics()
                .get(0)
                .partitions()
                .get(0);
        assertThat(Errors.forCode(partition.errorCode())).isEqualTo(Errors.NONE);
        return partition.offset();
    }

    /** A producer whose transactional id is the name of its first topic. */
    private static final class Producer implements AutoCloseable {
        private final RawKafkaClient client = connect();
        private final Protocol protocol;
        private final String transactionalId;
        private String topic;
        private long id;
        private short epoch;
        private int sequence;

        Producer(Protocol protocol, String topic, int timeoutMs) throws IOException {
            this.protocol = protocol;
            this.topic = topic;
            transactionalId = topic;
            init(timeoutMs);
        }

        void init(int timeoutMs) {
            eventually().until(() -> {
                InitProducerIdResponseData given = ((InitProducerIdResponse) client.call(
                                ApiKeys.INIT_PRODUCER_ID,
                                (short) 5,
                                new InitProducerIdRequestData()
                                        .setTransactionalId(transactionalId)
                                        .setTransactionTimeoutMs(timeoutMs)))
                        .data();
                id = given.producerId();
                epoch = given.producerEpoch();
                return given.errorCode() == Errors.NONE.code();
            });
            sequence = 0;
        }

        /** Adds the partition to the transaction. Does nothing in protocol V2, where the partition leader adds it. */
        void add() throws IOException {
            if (protocol == Protocol.V1) {
                var topics = new AddPartitionsToTxnTopicCollection();
                topics.add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
                assertThat(call(
                                ApiKeys.ADD_PARTITIONS_TO_TXN,
                                (short) 3,
                                new AddPartitionsToTxnRequestData()
                                        .setV3AndBelowTransactionalId(transactionalId)
                                        .setV3AndBelowProducerId(id)
                                        .setV3AndBelowProducerEpoch(epoch)
                                        .setV3AndBelowTopics(topics)))
                        .isEqualTo(Errors.NONE);
            }
        }

        Errors write() throws IOException {
            Errors error = call(ApiKeys.PRODUCE, protocol.produce, batch());
            sequence += error == Errors.NONE ? 1 : 0;
            return error;
        }

        ProduceRequestData batch() {
            var request = new ProduceRequestData().setAcks((short) -1).setTransactionalId(transactionalId);
            request.topicData()
                    .add(new ProduceRequestData.TopicProduceData()
                            .setName(topic)
                            .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                    .setRecords(MemoryRecords.withTransactionalRecords(
                                            Compression.NONE, id, epoch, sequence, new SimpleRecord(new byte[10]))))));
            return request;
        }

        /** Ends the transaction, and adopts the new producer epoch if the response contains one. */
        Errors end(boolean commit) throws IOException {
            EndTxnResponseData ended =
                    ((EndTxnResponse) client.call(ApiKeys.END_TXN, protocol.end, endRequest(commit))).data();
            if (ended.producerId() >= 0) {
                id = ended.producerId();
                epoch = ended.producerEpoch();
                sequence = 0;
            }
            return Errors.forCode(ended.errorCode());
        }

        EndTxnRequestData endRequest(boolean commit) {
            return new EndTxnRequestData()
                    .setTransactionalId(transactionalId)
                    .setProducerId(id)
                    .setProducerEpoch(epoch)
                    .setCommitted(commit);
        }

        /** Returns the only error code in the response. */
        Errors call(ApiKeys api, short version, ApiMessage request) throws IOException {
            AbstractResponse response = client.call(api, version, request);
            assertThat(response.errorCounts()).hasSize(1);
            return response.errorCounts().keySet().iterator().next();
        }

        @Override
        public void close() throws IOException {
            client.close();
        }
    }
}
