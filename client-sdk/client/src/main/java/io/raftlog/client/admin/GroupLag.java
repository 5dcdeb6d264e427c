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
 * @param behind the lag of the partition that is furthest behind; empty if it is unknown for one of them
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
     * @param firstOffset the first offset kept; empty if unknown, as are the next three
     * @param records from the committed offset to the end; without one, from the first record kept
     * @param behind from the timestamp of the first unprocessed record to that of the last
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
