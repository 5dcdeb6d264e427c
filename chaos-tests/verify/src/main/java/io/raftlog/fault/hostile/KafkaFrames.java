package io.raftlog.fault.hostile;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;

/** Encodes requests for the Kafka port. */
public final class KafkaFrames {
    /** A version of Produce that identifies topics by name, not by id. */
    private static final short PRODUCE_VERSION = 8;

    private static final int CORRELATION_ID = 1;

    private KafkaFrames() {}

    /** Returns a request with its length prefix. */
    public static byte[] request(ApiMessage body, int version) {
        return framed(unframed(body, version, "hostile"));
    }

    /** Serializes the header and the body of a request, without the length prefix. */
    public static byte[] unframed(ApiMessage body, int version, String clientId) {
        var header = new RequestHeader(ApiKeys.forId(body.apiKey()), (short) version, clientId, CORRELATION_ID);
        return Utils.toArray(RequestUtils.serialize(header.data(), header.headerVersion(), body, (short) version));
    }

    /** Adds the length prefix. */
    public static byte[] framed(byte[] request) {
        return Bytes.concat(Bytes.int32(request.length), request);
    }

    /**
     * Parses a response.
     *
     * @param request the request, with its length prefix
     * @param response the response, without its length prefix
     */
    static AbstractResponse response(byte[] request, ByteBuffer response) {
        ByteBuffer header = ByteBuffer.wrap(request).position(Integer.BYTES);
        return AbstractResponse.parseResponse(
                response, new RequestHeader(ApiKeys.forId(header.getShort()), header.getShort(), "", CORRELATION_ID));
    }

    /** Returns a Produce request with {@code acks=all}, including its length prefix. */
    public static byte[] produce(String topic, int partition, MemoryRecords batch) {
        return produce(topic, partition, batch, -1);
    }

    static byte[] produce(String topic, int partition, MemoryRecords batch, int acks) {
        var request = new ProduceRequestData().setAcks((short) acks).setTimeoutMs((int) Victim.TIMEOUT.toMillis());
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(List.of(
                                new PartitionProduceData().setIndex(partition).setRecords(batch))));
        return request(request, PRODUCE_VERSION);
    }
}
