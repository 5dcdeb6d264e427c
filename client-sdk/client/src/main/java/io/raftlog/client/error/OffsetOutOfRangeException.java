package io.raftlog.client.error;

import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;

/**
 * Thrown when a consumer's position is below the partition's log start offset, or beyond its end offset. Also thrown if
 * a recovery from a lost majority has truncated the log below the position, even if new records have reused the
 * offsets.
 */
public final class OffsetOutOfRangeException extends RefusedException {
    private static final long serialVersionUID = 1L;

    private final transient TopicPartition topicPartition;
    private final long position;
    private final long firstOffset;
    private final long endOffset;

    public OffsetOutOfRangeException(TopicPartition topicPartition, long position, long firstOffset, long endOffset) {
        super(new Refusal(
                ErrorCode.OFFSET_OUT_OF_RANGE,
                "offset " + position + " of " + topicPartition + " is not in " + firstOffset + ".." + endOffset
                        + (position < firstOffset
                                ? ": " + (firstOffset - position) + " records were removed before they were read"
                                : ": the partition ends before it, or a recovery has truncated it"),
                "seek to a valid offset, or choose OnTruncated.EARLIEST or LATEST"));
        this.topicPartition = topicPartition;
        this.position = position;
        this.firstOffset = firstOffset;
        this.endOffset = endOffset;
    }

    public TopicPartition topicPartition() {
        return topicPartition;
    }

    /** The consumer's position. */
    public long position() {
        return position;
    }

    /** The partition's log start offset. */
    public long firstOffset() {
        return firstOffset;
    }

    /**
     * The offset after the last readable record. If the log was truncated, this is instead the offset of the first
     * record written after the truncation.
     */
    public long endOffset() {
        return endOffset;
    }
}
