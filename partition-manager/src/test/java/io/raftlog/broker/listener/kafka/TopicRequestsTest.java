package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.TopicRules;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicRequestsTest {
    @ParameterizedTest
    @CsvSource({"2,3,3", "2,5,3", "2,2,1", "2,1,1", "1,3,1", "3,1,3", "4,5,5", "4,4,4"})
    void anEvenNumberOfReplicasBecomesAnOddOne(int requested, int nodes, int expected) {
        assertThat(TopicRules.oddReplicationFactor(requested, nodes)).isEqualTo(expected);
    }
}
