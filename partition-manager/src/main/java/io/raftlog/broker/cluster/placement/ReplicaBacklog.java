package io.raftlog.broker.cluster.placement;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Holds the replicas that a node still has to open or delete, and chooses the next step.
 *
 * <p>A deletion precedes each opening, so the number of replicas on the node does not grow while obsolete ones remain.
 * Two sort orders take turns to choose the next replica to open. A <i>round</i> is one turn of each order. The orders
 * depend only on the metadata, so all nodes open a partition at about the same time, which lets its replicas elect a
 * leader.
 *
 * <p>Immutable.
 *
 * @param free how many more replicas the node can hold now; obsolete replicas count until they are deleted
 * @param opened the number of successful openings so far
 * @param deleted the number of successful deletions so far
 */
record ReplicaBacklog(List<Open> missing, List<Delete> obsolete, int free, int opened, int deleted) {
    /** The work on one replica. */
    sealed interface Step {
        PartitionId partition();
    }

    record Open(PartitionId partition, long createdAtMs) implements Step {}

    record Delete(PartitionId partition) implements Step {}

    private static final Comparator<Open> BY_ID = Comparator.comparing(
                    (Open open) -> open.partition().topicId())
            .thenComparingInt(open -> open.partition().partition());

    /** Opens the replicas of the oldest topics first, so that no replica is starved by newer topics. */
    private static final Comparator<Open> OLDEST_FIRST =
            Comparator.comparingLong(Open::createdAtMs).thenComparing(BY_ID);

    /**
     * Opens the replicas of the newest topics first. A new topic can then overtake a backlog of older topics.
     */
    private static final Comparator<Open> NEWEST_FIRST =
            Comparator.comparingLong(Open::createdAtMs).reversed().thenComparing(BY_ID);

    private static final List<Comparator<Open>> ORDERS = List.of(NEWEST_FIRST, OLDEST_FIRST);

    /**
     * @param missing the partitions of {@code image} whose replicas must be opened
     * @param obsolete the replicas to delete, in this order
     */
    static ReplicaBacklog of(
            MetadataImage image, Collection<PartitionId> missing, Collection<PartitionId> obsolete, int free) {
        List<Open> openings = missing.stream()
                .map(id -> new Open(id, image.topic(id.topicId()).orElseThrow().createdAtMs()))
                .toList();
        return new ReplicaBacklog(openings, obsolete.stream().map(Delete::new).toList(), free, 0, 0);
    }

    /** The next step; empty if nothing is left, or if failed deletions leave no room for the missing replicas. */
    Optional<Step> next() {
        boolean canOpen = !missing.isEmpty() && free > 0;
        if (!obsolete.isEmpty() && (deleted <= opened || !canOpen)) {
            return Optional.of(obsolete.get(0));
        }
        return canOpen
                ? missing.stream().min(ORDERS.get(opened % ORDERS.size())).map(Step.class::cast)
                : Optional.empty();
    }

    /**
     * Returns the backlog without the given step. Only a successful step is counted. So after a failed opening, the
     * same sort order chooses the next replica instead of losing its turn.
     */
    ReplicaBacklog after(Step step, boolean succeeded) {
        int done = succeeded ? 1 : 0;
        return step instanceof Open
                ? new ReplicaBacklog(without(missing, step), obsolete, free - done, opened + done, deleted)
                : new ReplicaBacklog(missing, without(obsolete, step), free + done, opened, deleted + done);
    }

    /**
     * Whether each sort order has opened a replica, or more than two replicas were deleted. From then
     * on, a backlog from newer metadata may replace this one.
     */
    boolean hasCompletedRound() {
        return opened >= ORDERS.size() || deleted > ORDERS.size();
    }

    /** The partitions whose replicas still have to be opened or deleted. */
    Set<PartitionId> partitions() {
        return Stream.<Step>concat(missing.stream(), obsolete.stream())
                .map(Step::partition)
                .collect(Collectors.toUnmodifiableSet());
    }

    private static <T> List<T> without(List<T> steps, Step step) {
        return steps.stream().filter(other -> !other.equals(step)).toList();
    }
}
