package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A consumer group and its members.
 *
 * <p>Immutable.
 *
 * @param epoch the group generation; it grows when the assignment has to change
 * @param coordinatorId the node that responded
 * @param sessionTimeout a member without heartbeats for this long is removed
 */
public record GroupDescription(
        String groupId,
        GroupState state,
        int epoch,
        String assignor,
        int coordinatorId,
        Duration heartbeatInterval,
        Duration sessionTimeout,
        List<Member> members) {
    public GroupDescription {
        members = List.copyOf(members);
    }

    /**
     * A member.
     *
     * @param instanceId the name of a static member; empty for others
     * @param host the address that it connects from
     * @param topics the topics that it subscribes to by name
     * @param pattern the topic pattern that it subscribes to, if any
     * @param assigned the partitions that it may read now
     * @param target the partitions that it will have after the rebalance
     * @param quiet the time since its last heartbeat; empty if there was none since the coordinator moved
     * @param idle the time since its application last polled, committed, or finished a record
     * @param progressTimeout how long it may be idle before it loses its partitions to other members; empty for no
     *     limit
     * @param inFlight for each partition, the oldest record that it was processing at its last heartbeat
     */
    public record Member(
            String memberId,
            Optional<String> instanceId,
            String clientId,
            String host,
            int epoch,
            Set<String> topics,
            Optional<String> pattern,
            List<TopicPartition> assigned,
            List<TopicPartition> target,
            Optional<Duration> quiet,
            Duration idle,
            Optional<Duration> progressTimeout,
            List<InFlightRecord> inFlight) {
        public Member {
            topics = Collections.unmodifiableSet(new TreeSet<>(topics));
            assigned = List.copyOf(assigned);
            target = List.copyOf(target);
            inFlight = List.copyOf(inFlight);
        }
    }
}
