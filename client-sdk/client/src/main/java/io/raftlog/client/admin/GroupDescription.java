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
 * @param epoch the group epoch, which is incremented for each rebalance
 * @param coordinatorId the node id of the group coordinator
 * @param sessionTimeout the time without heartbeats after which a member is removed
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
     * A member of the group.
     *
     * @param instanceId the instance id of a static member; empty for a dynamic member
     * @param host the address that the member connects from
     * @param topics the topics that the member subscribes to by name
     * @param pattern the topic pattern that the member subscribes to, if any
     * @param assigned the member's current assignment
     * @param target the member's assignment after the rebalance
     * @param heartbeatAge the time since the member's last heartbeat; empty if the current coordinator has received
     *     none
     * @param idle the time since the application last polled, committed, or finished a record
     * @param progressTimeout the idle time after which the member's partitions are reassigned; empty for no limit
     * @param inFlight for each partition, the oldest record that was being processed at the last heartbeat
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
            Optional<Duration> heartbeatAge,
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
