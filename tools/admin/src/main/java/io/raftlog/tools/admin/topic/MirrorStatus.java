package io.raftlog.tools.admin.topic;

import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.Topic;
import io.raftlog.metadata.InternalState;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.MirrorLag;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.PartitionId;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reads the lag of mirrored topics from the target alone, so that it is known when the source or the mirror is gone. */
public final class MirrorStatus {
    private MirrorStatus() {}

    /** The topic's {@code mirror.source}; empty if it is no mirror. */
    public static String sourceOf(Topic topic) {
        return (topic.hidesConfigs() ? topic.effectiveConfigs() : topic.configs())
                .getOrDefault(TopicConfigs.MIRROR_SOURCE, "")
                .trim();
    }

    /** Whether a restore is filling the topic, or was interrupted. No mirror reports on such a topic. */
    public static boolean isBeingRestored(Topic topic) {
        return InternalState.isRestoreMark(sourceOf(topic));
    }

    /**
     * Returns the lag of the mirrors among these topics, in their order. It sends no request if there are none. It fails with
     * {@code NOT_AUTHORIZED} if the user may not see the mirror's reports.
     */
    public static CompletableFuture<List<MirrorLag>> of(Admin admin, List<Topic> topics, InstantSource clock) {
        List<Topic> mirrored =
                topics.stream().filter(topic -> !sourceOf(topic).isEmpty()).toList();
        if (mirrored.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        return reports(admin)
                .thenApply(reports -> mirrored.stream()
                        .map(topic -> MirrorLag.of(
                                topic.name(),
                                sourceOf(topic),
                                topic.partitions().stream()
                                        .map(partition -> Optional.ofNullable(
                                                reports.get(new PartitionId(topic.id(), partition.partition()))))
                                        .toList(),
                                topic.createdAt().orElse(Instant.EPOCH).toEpochMilli(),
                                clock.millis()))
                        .toList());
    }

    /** The last report on each partition that is or was mirrored. */
    public static CompletableFuture<Map<PartitionId, MirrorReport>> reports(Admin admin) {
        return admin.copies().offsets(MirrorReport.GROUP).thenApply(offsets -> {
            Map<PartitionId, MirrorReport> reports = new HashMap<>();
            for (CommittedOffset each : offsets) {
                MirrorReport.parse(each.offset(), each.metadata())
                        .ifPresent(report -> reports.put(each.partition(), report));
            }
            return reports;
        });
    }
}
