package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.ConsumerRecords;
import io.raftlog.client.internal.routing.ClientClock;
import io.raftlog.model.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks progress for an application that polls: each poll marks the records of the previous poll as processed.
 *
 * <p>Confined to the consumer's thread, except for {@link #inFlight}.
 */
final class PollProcessing<K, V> implements RecordProcessing<K, V> {
    private final Map<TopicPartition, Long> delivered = new HashMap<>();
    private final Map<TopicPartition, Long> processed = new HashMap<>();
    private final Map<TopicPartition, InFlight> inFlight = new ConcurrentHashMap<>();
    private final ClientClock clock;

    PollProcessing(ClientClock clock) {
        this.clock = clock;
    }

    @Override
    public void onPollStart() {
        processed.putAll(delivered);
        inFlight.clear();
    }

    @Override
    public void delivered(ConsumerRecords<K, V> records) {
        long now = clock.nanoTime();
        for (TopicPartition partition : records.partitions()) {
            List<ConsumerRecord<K, V>> each = records.records(partition);
            delivered.put(partition, each.getLast().offset() + 1);
            inFlight.put(partition, new InFlight(each.get(0).offset(), now));
        }
    }

    @Override
    public OptionalLong processed(TopicPartition partition) {
        return optional(processed.get(partition));
    }

    @Override
    public OptionalLong delivered(TopicPartition partition) {
        return optional(delivered.get(partition));
    }

    private static OptionalLong optional(@Nullable Long offset) {
        return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
    }

    @Override
    public boolean drain(TopicPartition partition) {
        return true;
    }

    @Override
    public void ended(TopicPartition partition) {
        delivered.remove(partition);
        processed.remove(partition);
        inFlight.remove(partition);
    }

    @Override
    public long idleNanos(long nowNanos) {
        return 0;
    }

    @Override
    public Map<TopicPartition, InFlight> inFlight() {
        return Map.copyOf(inFlight);
    }
}
