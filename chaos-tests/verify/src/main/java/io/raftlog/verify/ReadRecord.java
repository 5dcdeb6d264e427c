package io.raftlog.verify;

import io.raftlog.client.Header;
import io.raftlog.model.TopicPartition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A record as a reader got it. Its arrays must not be changed. */
public final class ReadRecord {
    private final TopicPartition topicPartition;
    private final long offset;
    private final byte @Nullable [] key;
    private final byte @Nullable [] value;
    private final List<Header> headers;

    public ReadRecord(
            TopicPartition topicPartition,
            long offset,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers) {
        this.topicPartition = topicPartition;
        this.offset = offset;
        this.key = key;
        this.value = value;
        this.headers = headers;
    }

    public TopicPartition topicPartition() {
        return topicPartition;
    }

    public long offset() {
        return offset;
    }

    public byte @Nullable [] key() {
        return key;
    }

    public byte @Nullable [] value() {
        return value;
    }

    public List<Header> headers() {
        return headers;
    }
}
