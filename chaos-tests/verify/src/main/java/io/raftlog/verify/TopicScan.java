package io.raftlog.verify;

import io.raftlog.history.Read;
import io.raftlog.history.Value;
import io.raftlog.model.TopicPartition;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Reads a whole topic, for the {@code final} operation of a history. */
public final class TopicScan {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);

    private TopicScan() {}

    /**
     * Reads all partitions from offset 0 to their current end offsets.
     *
     * @param value maps a record to its value in the history
     * @return the records of each partition, keyed by {@link #key}. An empty partition has an empty list
     */
    public static Map<String, List<Read>> read(
            ClientLibrary clients, String topic, int partitionCount, Function<ReadRecord, Value> value)
            throws IOException {
        List<TopicPartition> partitions = IntStream.range(0, partitionCount)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
        Map<String, List<Read>> all = new LinkedHashMap<>();
        partitions.forEach(partition -> all.put(key(partition), new ArrayList<>()));
        try (RecordReader reader = clients.reader()) {
            Map<TopicPartition, Long> ends = reader.endOffsets(partitions);
            reader.assign(partitions.stream().collect(Collectors.toMap(partition -> partition, partition -> 0L)));
            long progress = System.nanoTime();
            while (!ends.entrySet().stream().allMatch(end -> reader.position(end.getKey()) >= end.getValue())) {
                for (ReadRecord record : reader.poll(POLL_TIMEOUT)) {
                    all.computeIfAbsent(key(record.topicPartition()), partition -> new ArrayList<>())
                            .add(new Read(record.offset(), value.apply(record)));
                    progress = System.nanoTime();
                }
                if (System.nanoTime() - progress > STALL_TIMEOUT.toNanos()) {
                    throw new IOException("the scan made no progress for " + STALL_TIMEOUT.toSeconds() + " s");
                }
            }
        }
        return all;
    }

    /** The name of a partition in a history. */
    public static String key(TopicPartition partition) {
        return partition.topic() + "/" + partition.partition();
    }
}
