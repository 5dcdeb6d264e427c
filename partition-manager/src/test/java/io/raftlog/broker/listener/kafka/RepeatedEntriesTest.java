package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.config.NodeStartException;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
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
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that equal or colliding entries do not multiply the work of a request. */
class RepeatedEntriesTest {
    private static final int ENTRIES = 100;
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
                    KafkaConnection.contextOf(header, "", InetAddress.getLoopbackAddress()), body, new AppendOrder());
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
