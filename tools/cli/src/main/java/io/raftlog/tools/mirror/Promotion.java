package io.raftlog.tools.mirror;

import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.TopicChange;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Ends the mirroring of topics, so that they take the records of producers. */
public final class Promotion {
    /** The source's end offsets must not move for this long. */
    public static final Duration QUIET_PERIOD = Duration.ofSeconds(10);

    /** After a fence, writes in flight and the markers of open transactions still arrive. */
    private static final int FENCED_ATTEMPTS = 3;

    private Promotion() {}

    /**
     * Copies the rest of the mirror's topics and the offsets of their groups, and promotes the topics. Throws, and promotes
     * nothing, unless the source is quiet and the copy is complete.
     *
     * @param topics the mirror's topics
     * @param fenced whether the source refuses producers
     * @return the end offset of each partition
     */
    public static Map<TopicPartition, Long> promote(Mirror mirror, Admin target, Set<String> topics, boolean fenced)
            throws Exception {
        Mirror.Checkpoint first = mirror.observe(new Refusals());
        for (int attempt = 1; ; attempt++) {
            mirror.clock().sleep(QUIET_PERIOD);
            var refusals = new Refusals();
            Mirror.Checkpoint last = mirror.observe(new Refusals());
            Set<String> missing = new TreeSet<>(topics);
            last.topics().forEach(plan -> missing.remove(plan.name()));
            missing.forEach(topic -> refusals.add("topic " + topic + ": the source no longer gives it", ""));
            Optional<CommandFailure> busy = whyBusy(first, last);
            if (busy.isEmpty()) {
                List<TopicPlan> complete = mirror.catchUp(last, refusals);
                refusals.throwIfAny(
                        "nothing is promoted, because these parts are not copied",
                        "promote the other topics with --topic, or these as they are with --force");
                // The copy may have taken long, and a write in that time would be lost.
                busy = whyBusy(last, mirror.observe(new Refusals()));
                if (busy.isEmpty()) {
                    // The last report lets a running mirror tell later writes to the source.
                    mirror.report("");
                    Map<TopicPartition, Long> ends = ends(last);
                    Map<String, Optional<Promoted>> promoted = new LinkedHashMap<>();
                    complete.forEach(plan -> promoted.put(
                            plan.name(),
                            Optional.of(new Promoted(
                                    plan.mark(),
                                    last.timeMs(),
                                    plan.source()
                                            .topicPartitions()
                                            .map(name -> ends.getOrDefault(name, 0L))
                                            .toList()))));
                    unmark(target, promoted, mirror.clock(), mirror.listener());
                    return ends;
                }
            }
            if (!fenced || attempt == FENCED_ATTEMPTS) {
                throw busy.get();
            }
            first = last;
        }
    }

    private static Map<TopicPartition, Long> ends(Mirror.Checkpoint checkpoint) {
        Map<TopicPartition, Long> ends = new LinkedHashMap<>();
        checkpoint.topics().stream()
                .flatMap(plan -> plan.source().topicPartitions())
                .forEach(name -> Optional.ofNullable(checkpoint.ranges().get(name))
                        .ifPresent(range -> ends.put(name, range.end())));
        return ends;
    }

    private static Optional<CommandFailure> whyBusy(Mirror.Checkpoint first, Mirror.Checkpoint last) {
        Map<TopicPartition, Long> before = ends(first);
        Map<TopicPartition, Long> after = ends(last);
        List<TopicPartition> moved = Stream.concat(before.keySet().stream(), after.keySet().stream())
                .distinct()
                .filter(name -> !Objects.equals(before.get(name), after.get(name)))
                .toList();
        List<TopicPartition> open = last.ranges().entrySet().stream()
                .filter(range -> after.containsKey(range.getKey())
                        && range.getValue().stable() < range.getValue().end())
                .map(Map.Entry::getKey)
                .toList();
        if (!moved.isEmpty()) {
            return Optional.of(CommandFailure.of(
                    ErrorCode.CHECK_FAILED,
                    "nothing is promoted, because the source's end offsets still move: " + Mirror.names(moved),
                    "stop the producers, and run this again"));
        }
        return open.isEmpty()
                ? Optional.empty()
                : Optional.of(CommandFailure.of(
                        ErrorCode.CHECK_FAILED,
                        "nothing is promoted, because a transaction is open on the source: " + Mirror.names(open),
                        "wait until it has timed out, or abort it there, and run this again"));
    }

    /** Promotes topics as they are. Returns when every node that responds takes their producers, or after a timeout with a warning. */
    public static void unmark(Admin target, List<String> topics, MirrorClock clock, Mirror.Listener listener)
            throws Exception {
        Map<String, Optional<Promoted>> unrelated = new LinkedHashMap<>();
        topics.forEach(topic -> unrelated.put(topic, Optional.empty()));
        unmark(target, unrelated, clock, listener);
    }

    /** @param topics by name, with what the way back should know */
    static void unmark(
            Admin target, Map<String, Optional<Promoted>> topics, MirrorClock clock, Mirror.Listener listener)
            throws Exception {
        if (topics.isEmpty()) {
            return;
        }
        var refusals = new Refusals();
        refusals.attemptAll(List.copyOf(topics.keySet()), topic -> "topic " + topic, topic -> {
            TopicChange change = TopicChange.of(topic).withoutConfig(TopicConfigs.MIRROR_SOURCE);
            return topics.getOrDefault(topic, Optional.empty())
                    .map(promoted -> target.alterTopic(
                                    change.withConfig(TopicConfigs.MIRROR_PROMOTED, promoted.value()))
                            // Cluster level 1 lacks that setting, and must be promoted too.
                            .exceptionallyCompose(failure -> GroupSync.isLevelTooLow(failure)
                                    ? target.alterTopic(change)
                                    : CompletableFuture.failedFuture(failure)))
                    .orElseGet(() -> target.alterTopic(change));
        });
        refusals.throwIfAny("these topics are not promoted, but the others are");
        // A producer does not retry after a node with older metadata has refused it.
        List<Integer> behind = MirrorMarks.awaitMetadata(target, clock);
        if (!behind.isEmpty()) {
            listener.warn("these nodes have older metadata, and may still refuse producers: " + Mirror.names(behind)
                    + "; see:  raftlog cluster health");
        }
    }
}
