package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.broker.cluster.placement.ReplicaBacklog.Open;
import io.raftlog.broker.cluster.placement.ReplicaBacklog.Step;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class ReplicaBacklogProperties {
    private static final int OPENINGS_PER_ROUND = 2;

    /**
     * A simulated node that rebuilds its {@code ReplicaBacklog} after every round, as a real node does while the
     * metadata keeps changing.
     */
    private static final class Node {
        final MemoryMetadata metadata = new MemoryMetadata(1);
        final List<PartitionId> missing = new ArrayList<>();
        final Random random;
        long nowMs;

        Node(long seed) {
            random = new Random(seed);
        }

        List<PartitionId> create(int partitions) {
            UUID id = PartitionId.toTopicId(new UUID(random.nextLong(), 0));
            metadata.apply(Commands.createTopic(id, id.toString(), partitions, 1, Map.of(), ++nowMs, List.of()));
            RegisteredTopic topic = metadata.image().topic(id).orElseThrow();
            List<PartitionId> ids =
                    IntStream.range(0, partitions).mapToObj(topic::partitionId).toList();
            missing.addAll(ids);
            return ids;
        }

        /** Creates a hundred partitions, as one topic or as many. */
        void flood() {
            int partitions = List.of(1, 4, 100).get(random.nextInt(3));
            for (int i = 0; i < 100 / partitions; i++) {
                create(partitions);
            }
        }

        ReplicaBacklog backlog(List<PartitionId> obsolete, int free) {
            return ReplicaBacklog.of(metadata.image(), missing, obsolete, free);
        }

        void round() {
            ReplicaBacklog backlog = backlog(List.of(), Integer.MAX_VALUE);
            while (!backlog.hasCompletedRound() && backlog.next().isPresent()) {
                Step step = backlog.next().orElseThrow();
                missing.remove(step.partition());
                backlog = backlog.after(step, true);
            }
        }
    }

    @Property(tries = 50)
    void aTopicDoesNotWaitForEarlierOnes(@ForAll long seed, @ForAll @IntRange(min = 1, max = 6) int partitions) {
        Node node = new Node(seed);
        node.flood();
        List<PartitionId> own = node.create(partitions);

        own.forEach(partition -> node.round());

        assertThat(node.missing).doesNotContainAnyElementsOf(own);
    }

    @Property(tries = 20)
    void aLargeTopicIsOpenedAlthoughSmallOnesKeepArriving(
            @ForAll long seed, @ForAll @IntRange(min = 2, max = 20) int partitions) {
        Node node = new Node(seed);
        List<PartitionId> large = node.create(partitions);

        for (int round = 0; round < partitions; round++) {
            for (int i = 0; i < OPENINGS_PER_ROUND; i++) {
                node.create(1);
            }
            node.round();
        }

        assertThat(node.missing).doesNotContainAnyElementsOf(large);
    }

    @Property(tries = 50)
    void allNodesOpenPartitionsInTheSameOrderWhateverTheyHaveToDelete(@ForAll long seed) {
        Node node = randomNode(seed);
        List<Step> one = steps(node.backlog(List.of(), node.missing.size()), Set.of());

        Collections.shuffle(node.missing, node.random);
        List<Step> other = steps(node.backlog(obsolete(node.random), node.missing.size()), Set.of());

        assertThat(other).filteredOn(Open.class::isInstance).isEqualTo(one).hasSameSizeAs(node.missing);
    }

    @Property(tries = 200)
    void replicasDoNotPileUpAndOnlyFailedDeletionsLeaveOneUnopened(@ForAll long seed) {
        Node node = randomNode(seed);
        List<PartitionId> obsolete = obsolete(node.random);
        Set<PartitionId> failing = new HashSet<>(obsolete);
        failing.removeIf(id -> node.random.nextInt(4) > 0);
        int free = node.missing.size() - obsolete.size() + node.random.nextInt(3);

        int opened = 0;
        int deleted = 0;
        int tried = 0;
        for (Step step : steps(node.backlog(obsolete, free), failing)) {
            if (step instanceof Open) {
                opened++;
                assertThat(opened - deleted).isLessThanOrEqualTo(tried < obsolete.size() ? Math.min(0, free) : free);
            } else {
                assertThat(step.partition()).isEqualTo(obsolete.get(tried++));
                deleted += failing.contains(step.partition()) ? 0 : 1;
            }
        }

        assertThat(tried).isEqualTo(obsolete.size());
        assertThat(opened).isEqualTo(Math.max(0, Math.min(node.missing.size(), free + deleted)));
    }

    private static Node randomNode(long seed) {
        Node node = new Node(seed);
        for (int topics = node.random.nextInt(8); topics > 0; topics--) {
            node.nowMs = node.random.nextInt(3);
            node.create(1 + node.random.nextInt(4));
        }
        return node;
    }

    private static List<PartitionId> obsolete(Random random) {
        return IntStream.range(0, random.nextInt(20))
                .mapToObj(partition -> new PartitionId(new UUID(0, 0), partition))
                .toList();
    }

    private static List<Step> steps(ReplicaBacklog all, Set<PartitionId> failing) {
        List<Step> steps = new ArrayList<>();
        for (ReplicaBacklog backlog = all; backlog.next().isPresent(); ) {
            Step step = backlog.next().orElseThrow();
            steps.add(step);
            backlog = backlog.after(step, !failing.contains(step.partition()));
        }
        return steps;
    }
}
