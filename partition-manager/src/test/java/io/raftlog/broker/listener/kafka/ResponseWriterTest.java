package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.Status;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class ResponseWriterTest {
    @Test
    void messagesThatExceedAProtocolStringAreAbbreviatedAtAnyDepth() {
        String tooLong = "x".repeat(Short.MAX_VALUE + 1);
        var response = new StreamsGroupHeartbeatResponseData()
                .setErrorMessage(tooLong)
                .setStatus(List.of(new Status().setStatusDetail(tooLong)));

        ResponseWriter.write(ByteBufAllocator.DEFAULT, ApiKeys.STREAMS_GROUP_HEARTBEAT, (short) 0, 1, response)
                .forEach(part -> ((ByteBuf) part).release());

        assertThat(List.of(response.errorMessage(), response.status().get(0).statusDetail()))
                .containsOnly(KafkaErrors.abbreviate(tooLong));
    }
}
