package io.raftlog.kafka.oracle;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Builds valid records, and the requests that write and read them. A scenario then changes the fields it tests. */
final class Batches {
    private Batches() {}

    /** Creates records with random keys, and timestamps up to 100 ms after {@link Session#pastMs}. */
    static SimpleRecord[] records(Session s, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new SimpleRecord(
                        s.pastMs + s.between(0, 100), bytes("k" + s.between(0, 9)), bytes("v" + s.between(0, 999))))
                .toArray(SimpleRecord[]::new);
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** A produce request with {@code acks=all} that is valid in any version. */
    static ProduceRequestData produce(Session s, String topic, int partition, MemoryRecords records) {
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setTopicId(s.topicId(topic))
                        .setPartitionData(List.of(
                                new PartitionProduceData().setIndex(partition).setRecords(records))));
        return request;
    }

    /** A fetch request that uses no session, does not wait, and is valid in any version. */
    static FetchRequestData fetch(Session s, String topic, int partition, long offset) {
        var requested = new FetchPartition()
                .setPartition(partition)
                .setFetchOffset(offset)
                .setPartitionMaxBytes(50 << 20);
        return new FetchRequestData()
                .setTopics(List.of(new FetchTopic()
                        .setTopic(topic)
                        .setTopicId(s.topicId(topic))
                        .setPartitions(List.of(requested))));
    }
}
