package io.raftlog.broker.listener.kafka;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/** Deduplicates the partitions of a request as Kafka does: if a partition is listed twice, the last entry wins. */
final class RequestedPartitions {
    private RequestedPartitions() {}

    /**
     * Returns the entries by topic name and partition index, in the order of the request. Topics without partitions are
     * left out.
     */
    static <T, P> Map<String, Map<Integer, P>> byTopic(
            Collection<T> topics,
            Function<T, String> name,
            Function<T, Collection<P>> partitions,
            Function<P, Integer> index) {
        Map<String, Map<Integer, P>> byTopic = new LinkedHashMap<>();
        for (T topic : topics) {
            for (P partition : partitions.apply(topic)) {
                byTopic.computeIfAbsent(name.apply(topic), none -> new LinkedHashMap<>())
                        .put(index.apply(partition), partition);
            }
        }
        return byTopic;
    }
}
