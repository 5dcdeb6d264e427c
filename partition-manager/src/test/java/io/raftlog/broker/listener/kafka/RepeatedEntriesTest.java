package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.config.NodeStartException;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that equal, colliding or unknown entries do not multiply the work of a request. */
class RepeatedEntriesTest {
    private static final int ENTRIES = 100;
    private static final int UNKNOWN_TOPICS = 250;
    private static final int REFUSED = ENTRIES - 1 - Duplicates.MAX_REPEATED_PARTITIONS;

    @Test
    void aProduceRequestAppendsOnlyTheFirstRepetitionsOfAPartition() throws NodeStartException {
        var batch = new PartitionProduceData().setRecords(MemoryRecords.readableRecords(MemoryNode.batch(1)));
        var request = new ProduceRequestData().setAcks((short) -1);
        request.topicData()
                .add(new TopicProduceData().setName("t").setPartitionData(Collections.nCopies(ENTRIES, batch)));

        assertThat(send(new ProduceRequest(request, (short) 9)).errorCounts())
                .containsEntry(Errors.NONE, ENTRIES - REFUSED)
                .containsEntry(Errors.INVALID_REQUEST, REFUSED);
    }

    @Test
    void aQueryOfEpochsAnswersOnlyTheFirstRepetitionsOfAPartition() throws NodeStartException {
        var request = new OffsetForLeaderEpochRequestData();
        request.topics()
                .add(new OffsetForLeaderTopic()
                        .setTopic("t")
                        .setPartitions(Collections.nCopies(ENTRIES, new OffsetForLeaderPartition())));

        assertThat(send(new OffsetsForLeaderEpochRequest(request, (short) 4)).errorCounts())
                .containsEntry(Errors.INVALID_REQUEST, REFUSED);
    }

    /**
     * The node's clock is frozen, so a request that needed a second metadata read barrier would hang and fail the test.
     */
    @ParameterizedTest
    @MethodSource("requestsForUnknownTopics")
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void theUnknownTopicsOfARequestShareOneBarrier(AbstractRequest request) throws NodeStartException {
        assertThat(send(request).errorCounts()).isEqualTo(Map.of(Errors.UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPICS));
    }

    static Stream<Named<AbstractRequest>> requestsForUnknownTopics() {
        var describe = new DescribeConfigsRequestData();
        var alter = new IncrementalAlterConfigsRequestData();
        var replace = new AlterConfigsRequestData();
        var delete = new DeleteTopicsRequestData();
        byte type = ConfigResource.Type.TOPIC.id();
        for (int i = 0; i < UNKNOWN_TOPICS; i++) {
            String name = "unknown-" + i;
            describe.resources()
                    .add(new DescribeConfigsRequestData.DescribeConfigsResource()
                            .setResourceType(type)
                            .setResourceName(name));
            alter.resources()
                    .add(new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                            .setResourceType(type)
                            .setResourceName(name));
            replace.resources()
                    .add(new AlterConfigsRequestData.AlterConfigsResource()
                            .setResourceType(type)
                            .setResourceName(name));
            delete.topicNames().add(name);
        }
        return Stream.of(
                        new DescribeConfigsRequest(describe, (short) 4),
                        new IncrementalAlterConfigsRequest.Builder(alter).build(),
                        new AlterConfigsRequest(replace, (short) 2),
                        new DeleteTopicsRequest.Builder(delete).build((short) 5))
                .map(request -> Named.of(request.apiKey().name, request));
    }

    /** With quadratic cost this takes more than a minute. */
    @Test
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aFetchSessionFindsTopicIdsWithEqualHashCodes() {
        List<FetchPartition> partition = List.of(new FetchPartition());
        List<FetchTopic> topics = LongStream.range(0, 50_000)
                .mapToObj(half ->
                        new FetchTopic().setTopicId(new Uuid(half, half)).setPartitions(partition))
                .toList();
        var session = new FetchSession(1, true);

        session.update(new FetchRequestData().setTopics(topics));

        assertThat(session.size()).isEqualTo(topics.size());
    }

    private static AbstractResponse send(AbstractRequest body) throws NodeStartException {
        var node = new MemoryNode();
        node.topic("t", 1);
        try (Liveness liveness = MemoryBackend.livenessWithoutPeers()) {
            var header = new RequestHeader(body.apiKey(), body.version(), "", 0);
            var request = new KafkaRequest(
                    KafkaConnection.contextOf(header, Caller.anonymous(InetAddress.getLoopbackAddress(), "")),
                    body,
                    new AppendOrder());
            KafkaBackend backend = MemoryBackend.of(node, liveness);
            Reply reply = KafkaListener.apis(backend, new FetchRequests(backend), () -> node.now)
                    .handle(List.of(request))
                    .get(0)
                    .join();
            return AbstractResponse.parseResponse(
                    body.apiKey(),
                    MessageUtil.toByteBufferAccessor(Objects.requireNonNull(reply.message()), body.version()),
                    body.version());
        }
    }
}
