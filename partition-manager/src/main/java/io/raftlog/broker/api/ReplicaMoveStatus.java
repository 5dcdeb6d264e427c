package io.raftlog.broker.api;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.Reassignment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A reassignment of a partition's replicas, as users see it.
 *
 * <p>Immutable.
 *
 * @param from the nodes that hold the partition now
 * @param to the nodes that will hold it in the end
 * @param step the current step; empty if only the order of the nodes changes
 */
public record ReplicaMoveStatus(
        String topic, int partition, List<Integer> from, List<Integer> to, Optional<Reassignment> step) {
    public ReplicaMoveStatus {
        from = List.copyOf(from);
        to = List.copyOf(to);
    }

    /** All reassignments in progress. */
    static List<ReplicaMoveStatus> underWay(MetadataImage image) {
        return image.membership().reassignments().values().stream()
                .flatMap(step -> image
                        .topic(step.partition().topicId())
                        .map(topic -> new ReplicaMoveStatus(
                                topic.name(),
                                step.partition().partition(),
                                topic.partitions()
                                        .get(step.partition().partition())
                                        .replicas(),
                                step.target(),
                                Optional.of(step)))
                        .stream())
                .toList();
    }

    /** The effect of a change of the metadata: moves that it started, and partitions whose nodes were reordered. */
    static List<ReplicaMoveStatus> begun(MetadataImage before, MetadataImage after) {
        List<ReplicaMoveStatus> begun = new ArrayList<>(underWay(after));
        List<ReplicaMoveStatus> earlier = underWay(before);
        begun.removeIf(move -> earlier.stream().anyMatch(move::isSameAs));
        before.topics()
                .values()
                .forEach(topic -> after.topic(topic.id()).ifPresent(now -> {
                    for (int partition = 0; partition < topic.partitions().size(); partition++) {
                        List<Integer> from = topic.partitions().get(partition).replicas();
                        List<Integer> to = now.partitions().get(partition).replicas();
                        if (!from.equals(to)) {
                            begun.add(new ReplicaMoveStatus(topic.name(), partition, from, to, Optional.empty()));
                        }
                    }
                }));
        return begun;
    }

    private boolean isSameAs(ReplicaMoveStatus other) {
        return topic.equals(other.topic) && partition == other.partition && to.equals(other.to);
    }
}
