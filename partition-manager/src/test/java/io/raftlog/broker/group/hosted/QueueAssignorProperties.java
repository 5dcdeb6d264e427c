package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.PartitionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** The shares of Kafka's consumers. */
class QueueAssignorProperties {
    private static final UUID TOPIC = PartitionId.toTopicId(new UUID(1, 2));

    @Property
    void consumersCoverAllPartitionsWithAsFewLeadersAsPossible(
            @ForAll @Size(max = 12) List<@IntRange(max = 3) Integer> leaders,
            @ForAll @IntRange(min = 1, max = 15) int count) {
        var assignor = new QueueAssignor(partition -> leaders.get(partition.partition()));
        List<PartitionId> partitions = IntStream.range(0, leaders.size())
                .mapToObj(i -> new PartitionId(TOPIC, i))
                .toList();
        Map<String, Set<PartitionId>> consumers = new HashMap<>();
        IntStream.range(0, count).forEach(i -> consumers.put("consumer-" + i, Set.of()));

        Map<String, List<PartitionId>> shares = assignor.assign(partitions, consumers);

        assertThat(shares).hasSize(count);
        assertThat(shares.values().stream().flatMap(List::stream).distinct())
                .containsExactlyInAnyOrderElementsOf(partitions);
        int leadersEach = (Set.copyOf(leaders).size() + count - 1) / count;
        for (List<PartitionId> share : shares.values()) {
            assertThat(share.stream()
                            .map(partition -> leaders.get(partition.partition()))
                            .distinct()
                            .count())
                    .isBetween(Math.min(1L, leadersEach), (long) leadersEach);
            assertThat(count < partitions.size() || share.size() <= 1)
                    .as("one partition each, if they suffice")
                    .isTrue();
        }
        shares.forEach((consumer, share) -> consumers.put(consumer, Set.copyOf(share)));
        assertThat(assignor.assign(partitions, consumers))
                .as("without a change")
                .isEqualTo(shares);
    }
}
