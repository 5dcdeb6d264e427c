package io.raftlog.client.internal.routing;

import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.PartitionInfo;
import io.raftlog.protocol.v1.TopicInfo;
import java.util.List;
import java.util.UUID;

/**
 * A topic in the client's copy of the metadata.
 *
 * <p>Immutable.
 *
 * @param info the topic as a node described it
 */
public record CachedTopic(UUID id, TopicInfo info) {
    private static final String MAX_MESSAGE_BYTES = "max.message.bytes";
    private static final String CLEANUP_POLICY = "cleanup.policy";
    private static final String COMPRESSION_TYPE = "compression.type";
    private static final String UNLIMITED = Integer.toString(Integer.MAX_VALUE);

    public static CachedTopic of(TopicInfo info) {
        return new CachedTopic(ByteStrings.uuid(info.getTopicId()), info);
    }

    public String name() {
        return info.getName();
    }

    /** The partitions, ordered by number and without gaps. */
    public List<PartitionInfo> partitions() {
        return info.getPartitionsList();
    }

    public int partitionCount() {
        return info.getPartitionsCount();
    }

    /** Returns the topic's {@code max.message.bytes}, or {@link Integer#MAX_VALUE} if the setting is missing. */
    public int maxMessageBytes() {
        try {
            return Integer.parseInt(info.getEffectiveConfigsOrDefault(MAX_MESSAGE_BYTES, UNLIMITED));
        } catch (NumberFormatException e) {
            // A newer node may write the value in another format. Assuming no limit is safe, because the node checks
            // the batch size itself.
            return Integer.MAX_VALUE;
        }
    }

    /** Returns whether the topic's {@code compression.type} names a codec, so that the leader compresses batches. */
    public boolean isCompressedByLeader() {
        String type =
                info.getEffectiveConfigsOrDefault(COMPRESSION_TYPE, "producer").strip();
        return !type.equals("producer") && !type.equals("uncompressed");
    }

    /** Whether compaction may have left gaps in the offsets. */
    public boolean isCompacted() {
        return info.getEffectiveConfigsOrDefault(CLEANUP_POLICY, "").contains("compact");
    }

    public PartitionId partitionId(int partition) {
        return new PartitionId(id, partition);
    }
}
