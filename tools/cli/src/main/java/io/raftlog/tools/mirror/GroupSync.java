package io.raftlog.tools.mirror;

import com.google.common.collect.Sets;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import java.nio.ByteBuffer;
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
public final class GroupSync {
    /** The group coordinator writes each commit as a single batch. */
    private static final int MAX_COMMIT_BYTES = 256 << 10;

    /** An upper estimate of the bytes that one offset takes in a commit, with a topic's name but without its other strings. */
    private static final int OFFSET_BYTES = 100 + Names.MAX_LENGTH;

    private static final int MAX_IN_FLIGHT = 64;
    private static final int MAX_IMPORTS_IN_FLIGHT = 4;

    private final RaftlogClient client;
    private final Copies copies;
    private final boolean isLive;

    /** The source's offsets when each group was last compared with the target. */
    private final Map<String, Map<PartitionId, CommittedOffset>> synced = new HashMap<>();

    /** The states of the queues that were last imported, by queue. */
    private final Map<String, Map<PartitionId, ByteBuffer>> imported = new HashMap<>();

    /** The source's settings of each group when they were last compared with the target's. */
    private final Map<String, Map<String, String>> configured = new HashMap<>();

    /** @param isLive whether consumers can come from the source; if not, a group with members is refused */
    GroupSync(RaftlogClient client, boolean isLive) {
        this.isLive = isLive;
        this.client = client;
        this.copies = client.admin().copies();
    }

    /**
     * @param offsets by group; the target must have all records that the groups have read and written
     * @param queues the groups that are queues, with their {@linkplain Source.Offset#jobs states} where the source has them
     */
    void commit(
            Map<String, Map<PartitionId, CommittedOffset>> offsets,
            Map<String, Map<PartitionId, ByteBuffer>> queues,
            Refusals refusals)
            throws Exception {
        synced.keySet().retainAll(offsets.keySet());
        imported.keySet().retainAll(offsets.keySet());
        Set<String> changed = new TreeSet<>(offsets.keySet());
        changed.removeIf(group -> offsets.getOrDefault(group, Map.of()).equals(synced.getOrDefault(group, Map.of()))
                && queues.getOrDefault(group, Map.of()).equals(imported.getOrDefault(group, Map.of())));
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

                    Map<PartitionId, ByteBuffer> states = queues.getOrDefault(group, Map.of());
                    return committed(copies, group)
                            .thenCompose(onTarget -> {
                                List<CommittedOffset> due = due(now, onTarget, states.keySet());
                                return commit(copies, group, queues.containsKey(group), due)
                                        .thenCompose(done -> importQueue(group, states, due, now));
                            })
                            .thenApply(done -> now);
                })
                .forEach((group, now) -> {
                    synced.put(group, now);
                    imported.put(group, queues.getOrDefault(group, Map.of()));
                });
    }

    /** @param reset the offsets that were just committed, which has cleared the state of their partitions */
    private CompletableFuture<?> importQueue(
            String queue,
            Map<PartitionId, ByteBuffer> states,
            List<CommittedOffset> reset,
            Map<PartitionId, CommittedOffset> offsets) {
        Set<PartitionId> cleared =
                reset.stream().map(CommittedOffset::partition).collect(Collectors.toSet());
        Map<PartitionId, ByteBuffer> before = imported.getOrDefault(queue, Map.of());
        return Futures.inBatches(
                states.entrySet().stream()
                        .filter(state -> cleared.contains(state.getKey())
                                || !state.getValue().equals(before.get(state.getKey())))
                        .toList(),
                MAX_IMPORTS_IN_FLIGHT,
                state -> copies.importQueue(queue, state.getKey(), state.getValue())
                        // A target at cluster level 1 follows the start offsets alone.
                        .exceptionallyCompose(failure -> isLevelTooLow(failure)
                                ? copies.commitQueue(
                                        queue, List.of(Objects.requireNonNull(offsets.get(state.getKey()))))
                                : CompletableFuture.failedFuture(failure))
                        .thenApply(done -> true));
    }

    static boolean isLevelTooLow(Throwable failure) {
        return Futures.cause(failure) instanceof RaftlogException refused && refused.code() == ErrorCode.LEVEL_TOO_LOW;
    }

    /** Returns a line for each queue whose finished or dead records are not copied, so that they would run again on the target. */
    public static List<String> repeatedJobs(List<Source.Group> groups, Map<TopicPartition, Source.Range> ranges) {
        List<String> lines = new ArrayList<>();
        for (Source.Group queue : groups.stream().filter(Source.Group::queue).toList()) {
            long repeated = 0;
            boolean isKnown = true;
            for (Map.Entry<TopicPartition, Source.Offset> each : queue.offsets().entrySet()) {
                Source.Range range = ranges.get(each.getKey());
                Source.Offset offset = each.getValue();
                if (range != null && offset.jobs().isEmpty()) {
                    repeated += Math.max(
                            0,
                            range.end() - Math.max(range.start(), offset.offset()) - Math.max(0, offset.unfinished()));
                    isKnown &= offset.unfinished() >= 0;
                }
            }
            if (repeated > 0) {
                lines.add("queue \"" + Names.printable(queue.id()) + "\" starts at its oldest unfinished jobs, so "
                        + (isKnown ? "" : "up to ") + Units.count(repeated) + " finished ones behind those run again");
            }
        }
        return lines;
    }

    /** Returns a line for each setting that a group has on the source, and not on the target. */
    public static List<String> differentSettings(Copies copies, List<Source.Group> groups) throws Exception {
        if (groups.stream().allMatch(group -> group.configs().isEmpty() && !group.queue())) {
            return List.of();
        }
        Map<String, Map<String, String>> onTarget = Workers.await(copies.groupConfigs());
        List<String> lines = new ArrayList<>();
        for (Source.Group group : groups) {
            Map<String, String> actual = onTarget.getOrDefault(group.id(), Map.of());
            for (String key : new TreeSet<>(Sets.union(group.configs().keySet(), actual.keySet()))) {
                String wanted = group.configs().getOrDefault(key, "the default");
                if (!wanted.equals(actual.getOrDefault(key, "the default"))) {
                    ShellCommand change = ShellCommand.of("group config", group.id());
                    lines.add(label(group.id()) + " has " + key + " " + wanted + " on the source, and "
                            + actual.getOrDefault(key, "the default") + " on the target:  "
                            + (group.configs().containsKey(key)
                                    ? change.with("--set", key, wanted)
                                    : change.with("--unset", key)));
                }
            }
        }
        return List.copyOf(lines);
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

    static String label(String group) {
        return "group \"" + Names.printable(group) + "\"";
    }

    /** @param withState the partitions of a queue whose state is imported. A commit would clear it, so they get one only to become a copy */
    private static List<CommittedOffset> due(
            Map<PartitionId, CommittedOffset> source,
            Map<PartitionId, CommittedOffset> target,
            Set<PartitionId> withState) {

        return source.values().stream()
                .filter(offset -> {
                    CommittedOffset current = target.get(offset.partition());
                    return current == null
                            || (current.copied()
                                    ? !offset.equals(current) && !withState.contains(offset.partition())
                                    : offset.offset() > current.offset());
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

    /**
     * Copies the settings of groups, and their later changes. A value that the target has, and that this mirror has not copied, stays,
     * because an operator may have set it.
     */
    void configure(List<Source.Group> groups, Refusals refusals) throws Exception {
        List<Source.Group> changed = groups.stream()
                .filter(group -> !group.configs().equals(configured.getOrDefault(group.id(), Map.of())))
                .toList();
        if (changed.isEmpty()) {
            return;
        }
        Map<String, Map<String, String>> onTarget = Workers.await(copies.groupConfigs());
        refusals.attemptAll(changed, group -> "settings of " + label(group.id()), group -> {
                    Map<String, String> before = configured.getOrDefault(group.id(), Map.of());
                    Map<String, String> actual = onTarget.getOrDefault(group.id(), Map.of());
                    Map<String, String> set = new HashMap<>(group.configs());
                    set.entrySet()
                            .removeIf(each -> actual.containsKey(each.getKey())
                                    && !Objects.equals(actual.get(each.getKey()), before.get(each.getKey())));
                    Set<String> unset = Set.copyOf(
                            Sets.difference(before.keySet(), group.configs().keySet()));
                    return set.isEmpty() && unset.isEmpty()
                            ? CompletableFuture.completedFuture(true)
                            : copies.alterGroupConfigs(group.id(), set, unset).thenApply(done -> true);
                })
                .keySet()
                .forEach(group -> configured.put(group.id(), group.configs()));
    }
}
