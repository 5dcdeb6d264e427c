package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A serialized record with its target partition.
 *
 * <p>Immutable as long as the buffers are not modified.
 */
public record EncodedRecord(
        CachedTopic topic,
        int partition,
        long timestampMs,
        @Nullable ByteBuffer key,
        @Nullable ByteBuffer value,
        List<RecordHeader> headers) {
    public PartitionId partitionId() {
        return topic.partitionId(partition);
    }
}
