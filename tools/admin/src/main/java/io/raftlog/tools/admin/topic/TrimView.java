package io.raftlog.tools.admin.topic;

import io.raftlog.client.Consumer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.records.ReadingRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The result of {@code topic trim}, or of a dry run.
 *
 * @param applied whether records were deleted
 */
public record TrimView(String topic, boolean applied, List<Partition> partitions) {
    /**
     * The effect of the trim on one partition.
     *
     * @param now the log start offset before the trim
     * @param then the log start offset after the trim
     * @param end the offset after the last record
     */
    public record Partition(int partition, long now, long then, long end) {
        public Partition startingAt(long start) {
            return new Partition(partition, now, start, end);
        }
    }

    /** Resolves the position in each partition, and changes nothing. Blocks until the leaders have responded. */
    public static TrimView plan(
            RaftlogClient client, String topic, List<TopicPartition> partitions, LogPosition position) {
        try (Consumer<byte[], byte[]> consumer =
                client.consumer(Serdes.bytes(), Serdes.bytes()).build()) {
            Map<TopicPartition, Long> first = consumer.beginningOffsets(partitions);
            Map<TopicPartition, Long> end = consumer.endOffsets(partitions);
            ReadingRange range = ReadingRange.resolve(consumer, partitions, position, null);
            List<Partition> planned = new ArrayList<>();
            for (TopicPartition each : partitions) {
                long now = first.getOrDefault(each, 0L);
                // An offset beyond the end empties the partition.
                long then = Math.max(now, Math.min(range.from(each), end.getOrDefault(each, 0L)));
                planned.add(new Partition(each.partition(), now, then, end.getOrDefault(each, 0L)));
            }
            return new TrimView(topic, false, planned);
        }
    }

    /**
     * The number of offsets that the trim deletes. The true number of records may be lower, because compaction may have
     * removed some already.
     */
    public long records() {
        return partitions.stream().mapToLong(each -> each.then() - each.now()).sum();
    }

    /** Returns the lines of the text output. {@code next} is the command that applies the change, or empty. */
    public List<String> lines(String heading, String next) {
        List<String> lines = new ArrayList<>();
        lines.add(
                heading + "   " + topic + " · " + Units.count(records()) + (applied ? " records gone" : " records go"));
        Table table = new Table("PARTITION", "FIRST NOW", "FIRST THEN", "END", "GO");
        for (Partition each : partitions) {
            table.row(each.partition(), each.now(), each.then(), each.end(), Units.count(each.then() - each.now()));
        }
        lines.addAll(table.lines());
        if (!next.isEmpty()) {
            lines.add("apply:  " + next);
        }
        return lines;
    }
}
