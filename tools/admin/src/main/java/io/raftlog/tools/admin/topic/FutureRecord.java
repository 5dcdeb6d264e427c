package io.raftlog.tools.admin.topic;

import io.raftlog.client.Consumer;
import io.raftlog.client.OffsetAndTimestamp;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A record whose timestamp is further in the future than clock skew explains. Such a record keeps its whole segment
 * from being deleted after {@code retention.ms}.
 *
 * @param offset the offset of the first such record in the partition
 */
public record FutureRecord(int partition, long offset, String timestamp) {
    private static final Duration MAX_CLOCK_SKEW = Duration.ofHours(1);

    /**
     * For each partition that has a leader, finds the first record whose timestamp is more than {@link #MAX_CLOCK_SKEW}
     * in the future. Returns an empty list if any leader does not respond.
     */
    public static List<FutureRecord> of(RaftlogClient client, TopicDescription description) {
        Instant future = Instant.now().plus(MAX_CLOCK_SKEW);
        Map<TopicPartition, Instant> timestamps = description.partitions().stream()
                .filter(partition -> partition.leaderStatus().isPresent())
                .map(partition -> new TopicPartition(
                        description.topic().name(), partition.layout().partition()))
                .collect(Collectors.toMap(Function.identity(), partition -> future));
        List<FutureRecord> found = new ArrayList<>();
        try (Consumer<byte[], byte[]> consumer =
                client.consumer(Serdes.bytes(), Serdes.bytes()).build()) {
            for (Map.Entry<TopicPartition, Optional<OffsetAndTimestamp>> each :
                    consumer.offsetsForTimes(timestamps).entrySet()) {
                each.getValue()
                        .map(record -> new FutureRecord(
                                each.getKey().partition(),
                                record.offset(),
                                Instant.ofEpochMilli(record.timestamp()).toString()))
                        .ifPresent(found::add);
            }
        } catch (RaftlogException leaderUnavailable) {
            // Ignore the failure, because the topic description already reports the unavailable leader.
            return List.of();
        }
        return List.copyOf(found);
    }

    public List<String> lines(String topic) {
        return List.of(
                "future record  partition " + partition + ", offset " + offset + " is dated " + timestamp
                        + ": its segment is kept longer than retention.ms",
                "               delete all up to it: "
                        + ShellCommand.of("topic trim", topic)
                                .with("--partition", partition)
                                .with("--before", offset + 1));
    }
}
