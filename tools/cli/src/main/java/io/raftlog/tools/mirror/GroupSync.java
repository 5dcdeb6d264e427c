package io.raftlog.tools.mirror;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Commits the offsets of the source's groups on the target. Consumers may move first, so it leaves a group with members alone,
 * and lowers only an offset that a mirror has committed.
 *
 * <p>Confined to one thread.
 */
final class GroupSync {
    /** The group coordinator writes each commit as a single batch. */
    private static final int MAX_COMMIT_BYTES = 256 << 10;

    /** An upper estimate of the bytes that one offset takes in a commit, with a topic's name but without its other strings. */
    private static final int OFFSET_BYTES = 100 + Names.MAX_LENGTH;

    private static final int MAX_IN_FLIGHT = 64;

    private final RaftlogClient client;
    private final Copies copies;
    private final boolean isLive;

    /** The source's offsets when each group was last compared with the target. */
    private final Map<String, Map<PartitionId, CommittedOffset>> synced = new HashMap<>();

    /** @param isLive whether consumers can come from the source; if not, a group with members is refused */
    GroupSync(RaftlogClient client, boolean isLive) {
        this.isLive = isLive;
        this.client = client;
        this.copies = client.admin().copies();
    }

    /**
     * @param offsets by group; the target must have all records that the groups have read and written
     * @param queues the groups that are queues
     */
    void commit(Map<String, Map<PartitionId, CommittedOffset>> offsets, Set<String> queues, Refusals refusals)
            throws Exception {
        synced.keySet().retainAll(offsets.keySet());
        Set<String> changed = new TreeSet<>(offsets.keySet());
        changed.removeIf(group -> offsets.getOrDefault(group, Map.of()).equals(synced.getOrDefault(group, Map.of())));
        if (changed.isEmpty()) {
            return;
        }
        for (GroupListing group : Workers.await(client.admin().listGroups())) {
            if (group.members() > 0 && changed.remove(group.groupId()) && !isLive) {
                refusals.add(label(group.groupId()) + " has running members", "stop them until the restore is done");
            }
        }
        refusals.attemptAll(List.copyOf(changed), GroupSync::label, group -> {
                    Map<PartitionId, CommittedOffset> now = offsets.getOrDefault(group, Map.of());

                    return committed(copies, group)
                            .thenCompose(onTarget -> commit(copies, group, queues.contains(group), due(now, onTarget)))
                            .thenApply(done -> now);
                })
                .forEach(synced::put);
    }

    /** Returns a line for each group that is elsewhere on the target, although it was just committed. */
    List<String> differences(
            Map<String, Map<PartitionId, CommittedOffset>> offsets, Map<PartitionId, TopicPartition> names)
            throws Exception {
        List<String> groups = offsets.keySet().stream().sorted().toList();
        var onTarget = Workers.await(Futures.inBatches(
                groups,
                MAX_IN_FLIGHT,
                group -> committed(copies, group).exceptionally(refusedBefore -> offsets.get(group))));
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < groups.size(); i++) {
            String group = groups.get(i);
            Map<PartitionId, CommittedOffset> found = onTarget.get(i);
            List<CommittedOffset> different = offsets.getOrDefault(group, Map.of()).values().stream()
                    .filter(wanted -> offsetOf(found.get(wanted.partition())) != wanted.offset())
                    .toList();
            if (!different.isEmpty()) {
                CommittedOffset first = different.get(0);
                TopicPartition name = Objects.requireNonNull(names.get(first.partition()));
                long kept = offsetOf(found.get(first.partition()));
                lines.add(label(group) + " keeps " + (kept < 0 ? "no offset" : "offset " + kept) + " of " + name
                        + " on the target, where the source has " + first.offset()
                        + (different.size() == 1
                                ? ""
                                : "; mirror compare lists all " + different.size() + " partitions that differ")
                        + ". Unless its consumers have moved, correct that:  "
                        + ShellCommand.of("group reset-offsets", group)
                                .with("--topic", name.topic() + ":" + name.partition())
                                .with("--to", first.offset())
                                .with("--apply"));
            }
        }
        return lines;
    }

    private static long offsetOf(@Nullable CommittedOffset committed) {
        return committed == null ? -1 : committed.offset();
    }

    private static String label(String group) {
        return "group \"" + Names.printable(group) + "\"";
    }

    private static List<CommittedOffset> due(
            Map<PartitionId, CommittedOffset> source, Map<PartitionId, CommittedOffset> target) {

        return source.values().stream()
                .filter(offset -> {
                    CommittedOffset current = target.get(offset.partition());
                    return current == null
                            || offset.offset() > current.offset()
                            || (current.copied() && !offset.equals(current));
                })
                .toList();
    }

    /** The offsets of a group; empty if it does not exist. */
    static CompletableFuture<Map<PartitionId, CommittedOffset>> committed(Copies copies, String group) {
        return copies.offsets(group)
                .thenApply(all -> all.stream().collect(Collectors.toMap(CommittedOffset::partition, offset -> offset)));
    }

    /** Commits any number of offsets, in as many requests as they need. */
    static CompletableFuture<Void> commit(Copies copies, String group, boolean queue, List<CommittedOffset> offsets) {
        int count = 0;
        for (long bytes = 0; count < offsets.size() && bytes < MAX_COMMIT_BYTES; count++) {
            bytes += OFFSET_BYTES + (group + offsets.get(count).metadata()).getBytes(StandardCharsets.UTF_8).length;
        }
        List<CommittedOffset> first = offsets.subList(0, count);
        List<CommittedOffset> rest = offsets.subList(count, offsets.size());
        return count == 0
                ? CompletableFuture.completedFuture(null)
                : (queue ? copies.commitQueue(group, first) : copies.commit(group, first))
                        .thenCompose(done -> commit(copies, group, queue, rest));
    }

    /** Copies the settings of groups. A group that has some on the target keeps them, because an operator may have set them. */
    void configure(List<Source.Group> groups, Refusals refusals) throws Exception {
        List<Source.Group> configured =
                groups.stream().filter(group -> !group.configs().isEmpty()).toList();
        if (!configured.isEmpty()) {
            Set<String> existing = Workers.await(copies.groupConfigs()).keySet();
            refusals.attemptAll(
                    configured.stream()
                            .filter(group -> !existing.contains(group.id()))
                            .toList(),
                    group -> "settings of " + label(group.id()),
                    group -> copies.alterGroupConfigs(group.id(), group.configs(), Set.of())
                            .thenApply(done -> true));
        }
    }
}
