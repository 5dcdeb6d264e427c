package io.raftlog.tools.cli.topic;

import io.raftlog.tools.Units;
import io.raftlog.tools.cli.output.Table;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of {@code topic trim}, or of a dry run.
 *
 * @param applied whether records were deleted
 */
record TrimView(String topic, boolean applied, List<Partition> partitions) {
    /**
     * The effect of the trim on one partition.
     *
     * @param now the log start offset before the trim
     * @param then the log start offset after the trim
     * @param end the offset after the last record
     */
    record Partition(int partition, long now, long then, long end) {
        Partition startingAt(long start) {
            return new Partition(partition, now, start, end);
        }
    }

    /**
     * The number of offsets that the trim deletes. The true number of records may be lower, because compaction may have
     * removed some already.
     */
    long records() {
        return partitions.stream().mapToLong(each -> each.then() - each.now()).sum();
    }

    /** Returns the lines of the text output. {@code next} is the command that applies the change, or empty. */
    List<String> lines(String heading, String next) {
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
