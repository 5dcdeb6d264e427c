package io.raftlog.tools.cli.records;

import io.raftlog.client.RecordMetadata;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.admin.output.Output;
import io.raftlog.tools.admin.output.OutputFormat;
import io.raftlog.tools.admin.output.Stdout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts and prints the outcomes of the records of one {@code produce}.
 *
 * <p>Confined to the main thread.
 */
final class ProduceReport {
    /** The command's output with {@code -o json}. */
    private record Summary(
            String topic, long records, long bytes, long acknowledged, double seconds, List<Partition> partitions) {}

    private record Partition(int partition, long records, long firstOffset, long lastOffset) {
        Partition and(long offset) {
            return new Partition(partition, records + 1, Math.min(firstOffset, offset), Math.max(lastOffset, offset));
        }
    }

    /** The JSON line that {@code -o jsonl} prints for each acknowledged record. */
    private record Acknowledged(String topic, int partition, long offset, long timestamp, boolean duplicate) {}

    private static final int MAX_REPORTED_LINES = 20;

    private final String topic;
    private final Stdout stdout;
    private final boolean printEach;
    private final Map<Integer, Partition> partitions = new TreeMap<>();
    private final List<Long> failedLines = new ArrayList<>();
    private long read;
    private long lastLine;
    private long bytes;
    private long acknowledged;
    private long failed;
    private @Nullable Throwable failure;

    ProduceReport(String topic, Stdout stdout, OutputFormat format) {
        this.topic = topic;
        this.stdout = stdout;
        this.printEach = format == OutputFormat.JSONL;
    }

    void sent(InputRecords.Input record) {
        read++;
        lastLine = record.line();
        bytes += length(record.parts().key()) + length(record.parts().value());
    }

    /**
     * Records the outcome of one record.
     *
     * @param metadata the acknowledgement; null if the record failed, or in a dry run
     */
    void completed(long line, @Nullable RecordMetadata metadata, @Nullable Throwable problem) {
        if (metadata == null) {
            failed++;
            if (failedLines.size() < MAX_REPORTED_LINES) {
                failedLines.add(line);
            }
            failure = failure == null ? problem : failure;
            return;
        }
        acknowledged++;
        long offset = metadata.offset();
        partitions.merge(
                metadata.partition(),
                new Partition(metadata.partition(), 1, offset, offset),
                (known, one) -> known.and(offset));
        if (printEach) {
            print(new Acknowledged(topic, metadata.partition(), offset, metadata.timestamp(), metadata.duplicate()));
        }
    }

    private void print(Acknowledged record) {
        try {
            stdout.line(Json.line(record));
        } catch (CommandFailure unwritable) {
            throw unwritable(unwritable);
        }
    }

    /** Flushes the acknowledgements that {@code -o jsonl} has printed so far. */
    void flush() {
        try {
            stdout.flush();
        } catch (CommandFailure unwritable) {
            throw unwritable(unwritable);
        }
    }

    private CommandFailure unwritable(CommandFailure unwritable) {
        return CommandFailure.failed(
                String.valueOf(unwritable.getMessage()),
                Units.count(read) + " records were read and sent before the error");
    }

    boolean hasFailed() {
        return failure != null;
    }

    long acknowledged() {
        return acknowledged;
    }

    /** The number of records that are neither acknowledged nor failed. */
    long inFlight() {
        return read - acknowledged - failed;
    }

    /** Prints the result. Throws the failure of the first record that failed. */
    void finish(Output output, Duration took, boolean dryRun) {
        flush();
        if (failure instanceof RaftlogException refused) {
            List<String> advice = new ArrayList<>(refused.hint().lines().toList());
            advice.add(refused.definite() ? "not written: " + failedLines() : "possibly not written: " + failedLines());
            advice.add(
                    acknowledged == 0
                            ? "no other line was sent"
                            : "the other lines up to " + lastLine + " are written (" + Units.count(acknowledged)
                                    + " of " + Units.count(read)
                                    + " records were acknowledged), later lines were not sent");
            throw CommandFailure.of(
                    refused.code(),
                    "line " + failedLines.get(0) + ": " + refused.reason(),
                    advice.toArray(String[]::new));
        }
        if (failure != null) {
            throw new IllegalStateException(failure);
        }
        if (!printEach) {
            Summary summary = new Summary(
                    topic, read, bytes, acknowledged, took.toMillis() / 1e3, List.copyOf(partitions.values()));
            output.print(summary, it -> List.of(line(it, took, dryRun)));
        }
    }

    private String failedLines() {
        String named = (failed == 1 ? "line " : "lines ")
                + failedLines.stream().sorted().map(String::valueOf).collect(Collectors.joining(", "));
        return failed > failedLines.size()
                ? named + " and " + Units.count(failed - failedLines.size()) + " more"
                : named;
    }

    private static String line(Summary summary, Duration took, boolean dryRun) {
        if (dryRun) {
            return "would produce " + Units.count(summary.records()) + " records to " + summary.topic();
        }
        if (summary.acknowledged() == 1) {
            Partition only = summary.partitions().get(0);
            return summary.topic() + "/" + only.partition() + "@" + only.firstOffset();
        }
        return "produced " + Units.count(summary.acknowledged()) + " records to " + summary.topic() + " · "
                + Units.plural(summary.partitions().size(), "partition") + " · " + Units.bytes(summary.bytes())
                + " · " + Units.duration(took);
    }

    private static int length(byte @Nullable [] part) {
        return part == null ? 0 : part.length;
    }
}
