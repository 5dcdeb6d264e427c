package io.raftlog.verify;

import io.raftlog.client.Header;
import io.raftlog.model.TopicPartition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A record that a consumer has read. Its arrays must not be changed. */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
public record ReadRecord(
        TopicPartition topicPartition,
        long offset,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<Header> headers) {}
