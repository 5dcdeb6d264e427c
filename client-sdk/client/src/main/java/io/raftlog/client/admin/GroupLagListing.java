package io.raftlog.client.admin;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The lag of a consumer group by topic, as returned by {@link Admin#listGroupLags}. It is counted as in {@link GroupLag},
 * and a value that cannot be determined is empty.
 *
 * <p>Immutable.
 *
 * @param records the total lag in records
 * @param behind the largest time lag of any partition
 * @param caughtUpIn the estimated time to catch up at the current rate; empty if the group has no members, is not
 *     catching up, or the rate is unknown
 * @param topics the topics that the group reads and the caller may describe, ordered by name
 * @param problem the error that left the whole group out, in which case only the id is known; otherwise empty
 * @param queue present if the group is a queue
 */
public record GroupLagListing(
        String groupId,
        GroupState state,
        int members,
        OptionalLong records,
        Optional<Duration> behind,
        Optional<Duration> caughtUpIn,
        List<TopicLag> topics,
        String problem,
        Optional<QueueCounts> queue) {
    public GroupLagListing {
        topics = List.copyOf(topics);
    }

    /**
     * The lag in one topic.
     *
     * @param records the sum over the topic's partitions
     * @param behind the largest time lag of the topic's partitions
     */
    public record TopicLag(String topic, OptionalLong records, Optional<Duration> behind) {}
}
