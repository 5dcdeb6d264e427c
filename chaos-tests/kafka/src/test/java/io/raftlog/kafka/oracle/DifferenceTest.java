package io.raftlog.kafka.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

/** Tests that the comparison ignores broker-generated values and the order of elements, but no other differences. */
class DifferenceTest {
    private final Aliases kafka = new Aliases("run1-", "host:1", 1_000, 2_000);
    private final Aliases raftlog = new Aliases("run1-", "host:2", 1_000, 2_000);
    private int exchange;

    @Test
    void idsMayDifferBetweenBrokersButMustBeConsistent() {
        assertThat(compare(producer(1), producer(50))).isEmpty();
        assertThat(compare(producer(2), producer(60))).isEmpty();
        assertThat(compare(producer(1), producer(50))).isEmpty();

        assertThat(compare(producer(1), producer(60))).hasSize(1);
        assertThat(compare(producer(1), producer(70))).hasSize(1);
    }

    @Test
    void aMissingIdDiffersFromARealId() {
        assertThat(compare(producer(0), producer(-1))).containsExactly("producerId: Kafka producer@1, raftlog -1");
    }

    @Test
    void onlyTimestampsWithinTheRunAreAliased() {
        assertThat(compare(offsets(partition(0, 1_001)), offsets(partition(0, 1_900))))
                .isEmpty();
        assertThat(compare(offsets(partition(0, 998)), offsets(partition(0, 999))))
                .containsExactly("topics[run1-a].partitions[0].timestamp: Kafka 998, raftlog 999");
    }

    @Test
    void elementsMayHaveAnyOrderButNoneMayBeMissingOrRepeated() {
        var first = partition(0, 5);
        var second = partition(1, 6);

        assertThat(compare(offsets(first, second), offsets(second, first))).isEmpty();
        assertThat(compare(offsets(first, second), offsets(first))).hasSize(1);
        assertThat(compare(offsets(first), offsets(first, first))).hasSize(1);
    }

    private List<String> compare(ApiMessage expected, ApiMessage actual) {
        short version = expected.highestSupportedVersion();
        exchange++;
        Object left = kafka.apply(Messages.tree(expected, version), exchange);
        Object right = raftlog.apply(Messages.tree(actual, version), exchange);
        return Difference.between(left, right).stream()
                .map(Difference::toString)
                .toList();
    }

    private static ApiMessage producer(long id) {
        return new InitProducerIdResponseData().setProducerId(id);
    }

    private static ListOffsetsPartitionResponse partition(int index, long timestamp) {
        return new ListOffsetsPartitionResponse().setPartitionIndex(index).setTimestamp(timestamp);
    }

    private static ApiMessage offsets(ListOffsetsPartitionResponse... partitions) {
        var topic = new ListOffsetsTopicResponse().setName("run1-a").setPartitions(List.of(partitions));
        return new ListOffsetsResponseData().setTopics(List.of(topic));
    }
}
