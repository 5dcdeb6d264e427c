package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The lag of a consumer group. It covers all partitions of the group's topics, including those without a committed
 * offset. A value that cannot be determined is left empty, so that the lag is never underestimated.
 *
 * <p>Immutable.
 *
 * @param records the total lag in records; empty if the lag of any partition is unknown, or if the group reads a topic that
 *     the caller may not describe
 * @param behind the largest time lag of any partition; empty if the time lag of a partition is unknown
 * @param caughtUpIn the estimated time to catch up at the current rate; empty if the group is not catching up or the
 *     rate is unknown
 * @param queue present if the group is a queue. Its lag is the records that are neither finished nor dead, and its time lag is
 *     the age of the oldest
 */
public record GroupLag(
        String groupId,
        GroupState state,
        OptionalLong records,
        Optional<Duration> behind,
        Optional<Duration> caughtUpIn,
        List<Partition> partitions,
        Optional<QueueCounts> queue) {
    public GroupLag {
        partitions = List.copyOf(partitions);
    }

    /**
     * The lag of one partition.
     *
     * @param committed the offset of the next record to process; empty if the group has committed none
     * @param firstOffset the log start offset. Like {@code endOffset}, {@code records} and {@code behind}, it is empty
     *     if its value is unknown
     * @param records the number of records from the committed offset to the end, or from the log start offset if none
     *     is committed
     * @param behind the time from the timestamp of the first unprocessed record to the timestamp of the last record
     * @param member the id of the member that owns the partition
     * @param inFlight the oldest record that the member was processing at its last heartbeat
     * @param problem the error that left a value unknown; empty if there was no error
     * @param queue present if the group is a queue; {@code committed} is then its oldest unfinished record
     */
    public record Partition(
            TopicPartition partition,
            OptionalLong committed,
            OptionalLong firstOffset,
            OptionalLong endOffset,
            OptionalLong records,
            Optional<Duration> behind,
            Optional<String> member,
            Optional<InFlightRecord> inFlight,
            String problem,
            Optional<QueueCounts> queue) {}
}
