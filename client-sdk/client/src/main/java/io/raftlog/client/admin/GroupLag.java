package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * How far a consumer group is behind, computed by the cluster over all partitions of its topics, including those
 * without a committed offset. Unknown values are empty, so the lag is never reported too low.
 *
 * <p>Immutable.
 *
 * @param records the sum over all partitions; empty if it is unknown for one of them
 * @param behind the largest time lag of any partition; empty if the time lag of a partition is unknown
 * @param caughtUpIn the estimated time to catch up at the current pace; empty if never, or unknown
 */
public record GroupLag(
        String groupId,
        GroupState state,
        OptionalLong records,
        Optional<Duration> behind,
        Optional<Duration> caughtUpIn,
        List<Partition> partitions) {
    public GroupLag {
        partitions = List.copyOf(partitions);
    }

    /**
     * A partition.
     *
     * @param committed the offset of the next record to process; empty if the group has committed none
     * @param firstOffset the log start offset; like {@code endOffset}, {@code records} and {@code behind}, it is empty
     *     if unknown
     * @param records the number of records from the committed offset to the end, or from the log start offset if none
     *     is committed
     * @param behind the time from the timestamp of the first unprocessed record to the timestamp of the last record
     * @param member the member that reads it
     * @param inFlight the oldest record that the member was processing at its last heartbeat
     * @param problem why a value is unknown; empty if none is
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
            String problem) {}
}
