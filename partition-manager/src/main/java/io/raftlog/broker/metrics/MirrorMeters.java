package io.raftlog.broker.metrics;

import io.micrometer.core.instrument.Tags;
import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.metadata.InternalState;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.MirrorLag;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.FetchOffsetsRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The metrics of mirrored topics. Only the coordinator reports them, because it has the mirrors' reports. */
final class MirrorMeters {
    private MirrorMeters() {}

    static CompletableFuture<List<MirrorLag>> query(GroupHandler groups, MetadataImage image, long nowMs) {
        List<RegisteredTopic> mirrored = image.topics().values().stream()
                .filter(topic -> !topic.mirrorSource().isEmpty() && !InternalState.isRestoreMark(topic.mirrorSource()))
                .toList();
        if (mirrored.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        var request =
                FetchOffsetsRequest.newBuilder().setGroupId(MirrorReport.GROUP).build();
        return groups.fetchOffsets(request).thenApply(committed -> {
            Map<PartitionId, MirrorReport> reports = new HashMap<>();
            committed
                    .getPartitionsList()
                    .forEach(each -> MirrorReport.parse(each.getOffset(), each.getMetadata())
                            .ifPresent(report -> reports.put(Protos.partitionId(each.getPartition()), report)));
            return mirrored.stream()
                    .map(topic -> MirrorLag.of(
                            topic.name(),
                            topic.mirrorSource(),
                            topic.partitionIds()
                                    .map(id -> Optional.ofNullable(reports.get(id)))
                                    .toList(),
                            topic.createdAtMs(),
                            nowMs))
                    .toList();
        });
    }

    static void update(Gauges gauges, List<MirrorLag> lags) {
        gauges.set(
                "raftlog.mirror.lag.records", "Offsets that a mirrored topic lacks", byTopic(lags, MirrorLag::records));
        gauges.set(
                "raftlog.mirror.lag.seconds",
                "Time since a mirrored topic last had all records of its source",
                byTopic(lags, lag -> lag.lagMs() / 1e3));
        gauges.set(
                "raftlog.mirror.stopped.partitions",
                "Partitions of a mirrored topic that wait for an operator",
                byTopic(lags, MirrorLag::stopped));
    }

    private static Map<Tags, Number> byTopic(List<MirrorLag> lags, Function<MirrorLag, Number> value) {
        return lags.stream().collect(Collectors.toMap(lag -> Tags.of("topic", lag.topic()), value));
    }
}
