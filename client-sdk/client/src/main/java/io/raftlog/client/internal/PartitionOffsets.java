package io.raftlog.client.internal;

import io.raftlog.client.OffsetAndTimestamp;
import io.raftlog.client.StartFrom;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.client.internal.routing.OffsetQuery;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.v1.ListedOffset;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Looks up offsets at the partition leaders, in parallel, and blocks for the results. */
final class PartitionOffsets {
    private final ClusterRouter router;

    PartitionOffsets(ClusterRouter router) {
        this.router = router;
    }

    /** Returns the metadata of the partition's topic. Throws if the partition does not exist. */
    CachedTopic topicOf(TopicPartition partition) {
        return Failures.await(router.metadata().topicOf(partition));
    }

    Map<TopicPartition, Long> startOf(StartFrom start, Collection<TopicPartition> partitions) {
        return switch (start) {
            case StartFrom.Beginning _ -> lookUp(new OffsetQuery.Earliest(), partitions);
            case StartFrom.End _ -> lookUp(new OffsetQuery.Latest(), partitions);
            case StartFrom.At at -> {
                Map<TopicPartition, Long> found =
                        lookUp(new OffsetQuery.AtTime(at.time().toEpochMilli()), partitions);
                Collection<TopicPartition> tooEarly = found.entrySet().stream()
                        .filter(each -> each.getValue() < 0)
                        .map(Map.Entry::getKey)
                        .toList();
                found.putAll(lookUp(new OffsetQuery.Latest(), tooEarly));
                yield found;
            }
        };
    }

    Map<TopicPartition, Long> lookUp(OffsetQuery query, Collection<TopicPartition> partitions) {
        Map<TopicPartition, OffsetQuery> queries = new LinkedHashMap<>();
        partitions.forEach(each -> queries.put(each, query));
        return collect(queries, ListedOffset::getOffset);
    }

    Map<TopicPartition, Optional<OffsetAndTimestamp>> atTimes(Map<TopicPartition, Instant> times) {
        Map<TopicPartition, OffsetQuery> queries = new LinkedHashMap<>();
        times.forEach((each, time) -> queries.put(each, new OffsetQuery.AtTime(time.toEpochMilli())));
        return collect(
                queries,
                response -> response.getOffset() < 0
                        ? Optional.empty()
                        : Optional.of(new OffsetAndTimestamp(response.getOffset(), response.getTimestamp())));
    }

    private <T> Map<TopicPartition, T> collect(
            Map<TopicPartition, OffsetQuery> queries, Function<ListedOffset, T> result) {
        Map<TopicPartition, CompletableFuture<ListedOffset>> futures = new LinkedHashMap<>();
        queries.forEach((each, query) -> futures.put(
                each,
                router.metadata()
                        .topicOf(each)
                        .thenCompose(topic -> router.offset(topic.partitionId(each.partition()), query))));
        Map<TopicPartition, T> results = new LinkedHashMap<>();
        futures.forEach((each, response) -> results.put(each, result.apply(Failures.await(response))));
        return results;
    }
}
