package io.raftlog.tools.backup;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.mirror.TopicSelection;
import io.raftlog.tools.mirror.Workers;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * The groups' offsets and the partitions' ends at one moment. A transaction that was committed before it is complete in them,
 * and every other one has no effect.
 *
 * <p>The metadata group decides all transactions. If it has decided none while these values were read, they belong together.
 * So they are read between two {@linkplain Copies#awaitMarkers fingerprints}. If those differ, the nodes hold their commits
 * during the next attempt. A node that misses the hold costs another attempt, and never a wrong result.
 *
 * <p>Immutable.
 *
 * @param offsets by group id
 * @param queues the groups that are queues
 */
record Moment(
        List<Topic> topics,
        Map<String, List<CommittedOffset>> offsets,
        Set<String> queues,
        Map<PartitionId, Copies.End> ends) {
    private static final int MAX_ATTEMPTS = 10;
    private static final int MAX_IN_FLIGHT = 256;
    private static final Duration HOLD_TIMEOUT = Duration.ofSeconds(5);

    /** @param names the topics; empty for all */
    static Moment take(Admin admin, Set<String> names) throws Exception {
        Copies copies = admin.copies();
        boolean ofAllTopics = names.isEmpty()
                && Workers.await(admin.security()
                        .check(AccessCheck.onAllTopics(Operation.DESCRIBE))
                        .handle((allowed, denied) -> denied == null));
        List<UUID> topicIds = ofAllTopics
                ? List.of()
                : topics(copies, names).stream().map(Topic::id).toList();
        long fingerprint = Workers.await(copies.awaitMarkers(topicIds));
        Moment moment = read(admin, names, Map.of());
        if (fingerprint == Workers.await(copies.awaitMarkers(topicIds))) {
            return moment;
        }
        // A cluster may have too many groups to read during a hold. The idle ones are read before and after it instead.
        Map<String, List<CommittedOffset>> idle = new HashMap<>(moment.offsets());
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            boolean undisturbed;
            try {
                Workers.await(copies.holdTransactions(HOLD_TIMEOUT));
                fingerprint = Workers.await(copies.awaitMarkers(topicIds));
                moment = read(admin, names, idle);
                undisturbed = fingerprint == Workers.await(copies.awaitMarkers(topicIds));
            } finally {
                Workers.await(copies.holdTransactions(Duration.ZERO).exceptionally(endsByItself -> null));
            }
            Map<String, List<CommittedOffset>> after = offsets(copies, List.copyOf(idle.keySet()));
            boolean changed =
                    idle.entrySet().removeIf(group -> !group.getValue().equals(after.get(group.getKey())));
            if (undisturbed && !changed) {
                return moment;
            }
        }
        throw CommandFailure.of(
                ErrorCode.TIMED_OUT,
                "no moment without commits was found in " + MAX_ATTEMPTS + " attempts",
                "the backup must reach every node; see them:  raftlog cluster health");
    }

    /** @param idle the offsets that need not be read; the groups that have members are removed from it */
    private static Moment read(Admin admin, Set<String> names, Map<String, List<CommittedOffset>> idle)
            throws Exception {
        Copies copies = admin.copies();
        List<GroupListing> groups = Workers.await(admin.listGroups());
        Set<String> unused = groups.stream()
                .filter(group -> group.members() == 0)
                .map(GroupListing::groupId)
                .collect(Collectors.toSet());
        if (!idle.isEmpty()) {
            idle.keySet().retainAll(unused);
        }
        Map<String, List<CommittedOffset>> offsets = offsets(
                copies,
                groups.stream()
                        .map(GroupListing::groupId)
                        .filter(id -> !idle.containsKey(id) && !id.equals(MirrorReport.GROUP))
                        .toList());
        offsets.putAll(idle);
        // Topics and ends come after the offsets, so that no group is ahead of its input or its output.
        List<Topic> topics = topics(copies, names);
        List<PartitionId> partitions = topics.stream()
                .flatMap(topic -> topic.partitions().stream()
                        .map(partition -> new PartitionId(topic.id(), partition.partition())))
                .toList();
        Map<PartitionId, Copies.End> ends = new ConcurrentHashMap<>();
        Workers.await(Futures.inBatches(
                partitions,
                MAX_IN_FLIGHT,
                id -> copies.end(id)
                        .thenAccept(end -> ends.put(id, end))
                        .exceptionallyCompose(thrown -> Futures.cause(thrown) instanceof RaftlogException refused
                                        && refused.code() == ErrorCode.UNKNOWN_TOPIC
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.failedFuture(thrown))));
        return new Moment(
                topics,
                offsets,
                groups.stream()
                        .filter(GroupListing::queue)
                        .map(GroupListing::groupId)
                        .collect(Collectors.toSet()),
                ends);
    }

    static List<Topic> topics(Copies copies, Set<String> names) throws Exception {
        return Workers.await(copies.topics()).stream()
                .filter(topic -> TopicSelection.of(names).includes(topic.name()))
                .toList();
    }

    private static Map<String, List<CommittedOffset>> offsets(Copies copies, List<String> groups) throws Exception {
        Map<String, List<CommittedOffset>> offsets = new ConcurrentHashMap<>();
        Workers.await(Futures.inBatches(
                groups, MAX_IN_FLIGHT, group -> copies.offsets(group).thenAccept(found -> offsets.put(group, found))));
        return offsets;
    }
}
