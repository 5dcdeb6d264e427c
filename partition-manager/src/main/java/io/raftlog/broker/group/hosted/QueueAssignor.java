package io.raftlog.broker.group.hosted;

import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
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
 * Assigns the partitions of a queue. An SDK worker gets all of them, because it acquires only what it can begin at once.
 *
 * <p>Kafka's consumer fetches from all its leaders at the same time, and the locks of what it cannot begin expire in its buffer. So
 * it gets the partitions of as few leaders as possible: one partition if there are enough consumers, and else those of one
 * preferred leader. The consumers of a subscription cover all its partitions among themselves.
 *
 * <p>Thread-safe.
 */
final class QueueAssignor implements ShareGroupPartitionAssignor {
    /** The coordinator formats the id of an SDK member like this. Kafka's clients send theirs in Base64 (KIP-1082). */
    private static final Pattern SDK_MEMBER_ID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private final ToIntFunction<PartitionId> preferredLeader;

    QueueAssignor(ToIntFunction<PartitionId> preferredLeader) {
        this.preferredLeader = preferredLeader;
    }

    @Override
    public String name() {
        return "by-leader";
    }

    @Override
    public GroupAssignment assign(GroupSpec group, SubscribedTopicDescriber topics) {
        Map<Set<Uuid>, List<String>> bySubscription = group.memberIds().stream()
                .sorted()
                .collect(
                        Collectors.groupingBy(id -> group.memberSubscription(id).subscribedTopicIds()));
        Map<String, MemberAssignment> assigned = new HashMap<>();
        bySubscription.forEach((subscribed, members) -> {
            List<PartitionId> partitions = subscribed.stream()
                    .sorted()
                    .flatMap(topic -> IntStream.range(0, topics.numPartitions(topic))
                            .filter(partition -> group.isPartitionAssignable(topic, partition))
                            .mapToObj(partition -> new PartitionId(TopicsImage.uuid(topic), partition)))
                    .toList();
            MemberAssignment all = assignment(partitions);
            Map<String, Set<PartitionId>> consumers = new LinkedHashMap<>();
            for (String member : members) {
                if (SDK_MEMBER_ID.matcher(member).matches()) {
                    assigned.put(member, all);
                } else {
                    Set<PartitionId> current = new HashSet<>();
                    group.memberAssignment(member)
                            .partitions()
                            .forEach((topic, numbers) -> GroupIndex.add(topic, numbers, current));
                    consumers.put(member, current);
                }
            }
            assign(partitions, consumers).forEach((member, share) -> assigned.put(member, assignment(share)));
        });
        return new GroupAssignment(assigned);
    }

    private static MemberAssignment assignment(List<PartitionId> partitions) {
        return new MemberAssignmentImpl(partitions.stream()
                .collect(Collectors.groupingBy(
                        partition -> TopicsImage.uuid(partition.topicId()),
                        Collectors.mapping(PartitionId::partition, Collectors.toSet()))));
    }

    /**
     * Gives each of Kafka's consumers a share. A consumer keeps one of its partitions if it can, because it drops its pending
     * acknowledgements in those that it loses.
     *
     * @param consumers with their current partitions
     */
    Map<String, List<PartitionId>> assign(List<PartitionId> partitions, Map<String, Set<PartitionId>> consumers) {
        List<List<PartitionId>> shares = shares(partitions, consumers.size());
        Map<PartitionId, List<Integer>> sharesOf = new HashMap<>();
        for (int i = 0; i < shares.size(); i++) {
            for (PartitionId partition : shares.get(i)) {
                sharesOf.computeIfAbsent(partition, first -> new ArrayList<>()).add(i);
            }
        }
        var taken = new BitSet();
        Map<String, List<PartitionId>> assigned = new HashMap<>();
        ObjIntConsumer<String> give = (consumer, share) -> {
            taken.set(share);
            assigned.put(consumer, shares.get(share));
        };
        consumers.forEach((consumer, current) -> current.stream()
                .flatMap(partition -> sharesOf.getOrDefault(partition, List.of()).stream())
                .filter(share -> !taken.get(share))
                .findFirst()
                .ifPresent(share -> give.accept(consumer, share)));
        for (String consumer : consumers.keySet()) {
            if (!assigned.containsKey(consumer)) {
                give.accept(consumer, taken.nextClearBit(0));
            }
        }
        return assigned;
    }

    /** The partitions of one preferred leader, and the number of consumers among which they are divided. */
    private record Leader(List<PartitionId> partitions, int consumers) {
        double load() {
            return (double) partitions.size() / consumers;
        }
    }

    private List<List<PartitionId>> shares(List<PartitionId> partitions, int consumers) {
        List<List<PartitionId>> byLeader = List.copyOf(partitions.stream()
                .collect(Collectors.groupingBy(preferredLeader::applyAsInt, TreeMap::new, Collectors.toList()))
                .values());
        if (byLeader.isEmpty() || consumers <= byLeader.size()) {
            return deal(byLeader, consumers).stream()
                    .map(leaders -> leaders.stream().flatMap(List::stream).toList())
                    .toList();
        }
        var busiest = new PriorityQueue<Leader>(
                Comparator.comparingDouble(Leader::load).reversed());
        byLeader.forEach(led -> busiest.add(new Leader(led, 1)));
        for (int left = consumers - byLeader.size(); left > 0; left--) {
            Leader leader = busiest.remove();
            busiest.add(new Leader(leader.partitions(), leader.consumers() + 1));
        }
        return busiest.stream()
                .flatMap(leader -> deal(leader.partitions(), leader.consumers()).stream())
                .toList();
    }

    /** Deals the items round-robin into this many lists. If there are more lists than items, the items repeat. */
    private static <T> List<List<T>> deal(List<T> items, int lists) {
        return IntStream.range(0, lists)
                .mapToObj(list -> IntStream.iterate(
                                list % Math.max(1, items.size()), i -> i < items.size(), i -> i + lists)
                        .mapToObj(items::get)
                        .toList())
                .toList();
    }
}
