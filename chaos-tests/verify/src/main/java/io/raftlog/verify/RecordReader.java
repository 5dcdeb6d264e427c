package io.raftlog.verify;

import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** The consumer operations that the workloads use. Confined to one thread. */
public interface RecordReader extends AutoCloseable {
    /** Assigns these partitions, and seeks to the given offsets. */
    void assign(Map<TopicPartition, Long> offsets);

    /** The offset of the next record to read. */
    long position(TopicPartition partition);

    /** The offset after the last visible record of each partition. */
    Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions);

    List<ReadRecord> poll(Duration timeout);

    /** @param next for each partition, the offset after the last processed record */
    void commit(Map<TopicPartition, Long> next);

    /** The committed offsets; omits partitions that have no committed offset. */
    Map<TopicPartition, Long> committed(Collection<TopicPartition> partitions);

    /** The consumer's generation or member epoch; 0 while it is not a member of a group. */
    int epoch();

    @Override
    void close();
}
