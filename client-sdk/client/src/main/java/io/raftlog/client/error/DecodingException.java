package io.raftlog.client.error;

import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;

/** The serde could not decode a record. Only this record is affected; the consumer can continue with the next one. */
public final class DecodingException extends RefusedException {
    private static final long serialVersionUID = 1L;

    private final transient TopicPartition topicPartition;
    private final long offset;

    public DecodingException(
            String part, TopicPartition topicPartition, long offset, int sizeInBytes, Throwable cause) {
        super(
                new Refusal(
                        ErrorCode.DECODING_FAILED,
                        "the " + part + " (" + sizeInBytes + " bytes) of " + topicPartition + "@" + offset
                                + " cannot be deserialized: " + cause,
                        "inspect it with keyBytes() and valueBytes(), or continue with the next record"),
                cause);
        this.topicPartition = topicPartition;
        this.offset = offset;
    }

    public TopicPartition topicPartition() {
        return topicPartition;
    }

    public long offset() {
        return offset;
    }
}
