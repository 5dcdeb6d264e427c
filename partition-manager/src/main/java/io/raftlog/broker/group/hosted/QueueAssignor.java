package io.raftlog.broker.group.hosted;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.group.api.assignor.GroupAssignment;
import org.apache.kafka.coordinator.group.api.assignor.GroupSpec;
import org.apache.kafka.coordinator.group.api.assignor.MemberAssignment;
import org.apache.kafka.coordinator.group.api.assignor.ShareGroupPartitionAssignor;
import org.apache.kafka.coordinator.group.api.assignor.SubscribedTopicDescriber;
import org.apache.kafka.coordinator.group.modern.MemberAssignmentImpl;

/**
 * Assigns every partition of its topics to every member of a queue. Kafka's assignor leaves a partition with a single member
 * while there are more partitions than members, and one slow record then holds up that partition.
 *
 * <p>Immutable.
 */
final class QueueAssignor implements ShareGroupPartitionAssignor {
    @Override
    public String name() {
        return "all";
    }

    @Override
    public GroupAssignment assign(GroupSpec group, SubscribedTopicDescriber topics) {
        Map<Uuid, Set<Integer>> assignable = new HashMap<>();
        Map<String, MemberAssignment> members = new HashMap<>();
        for (String memberId : group.memberIds()) {
            Map<Uuid, Set<Integer>> assigned = new HashMap<>();
            for (Uuid topic : group.memberSubscription(memberId).subscribedTopicIds()) {
                assigned.put(
                        topic,
                        assignable.computeIfAbsent(
                                topic,
                                first -> IntStream.range(0, topics.numPartitions(topic))
                                        .filter(partition -> group.isPartitionAssignable(topic, partition))
                                        .boxed()
                                        .collect(Collectors.toSet())));
            }
            assigned.values().removeIf(Set::isEmpty);
            members.put(memberId, new MemberAssignmentImpl(assigned));
        }
        return new GroupAssignment(members);
    }
}
