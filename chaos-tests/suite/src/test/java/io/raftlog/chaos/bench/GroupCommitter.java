package io.raftlog.chaos.bench;

import io.raftlog.client.Consumer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * A group with one member, which commits offsets without reading.
 *
 * <p>Confined to one thread at a time.
 */
final class GroupCommitter {
    private static final Duration POLL = Duration.ofMillis(100);

    private final RaftlogClient client;
    private final String group = "bench-commit-" + UUID.randomUUID();
    private final Consumer<byte[], byte[]> consumer;
    private final Map<TopicPartition, Long> offsets = new HashMap<>();
    private final Map<TopicPartition, Long> ends;

    /**
     * Joins a new group, and blocks until the member is assigned all partitions.
     *
     * @param partitions the number of partitions in each commit
     */
    GroupCommitter(RaftlogClient client, Topic topic, int partitions) {
        this.client = client;
        consumer = client.consumer(Serdes.bytes(), Serdes.bytes())
                .group(group)
                .topics(topic.name())
                .commitManually()
                .maxPollRecords(1)
                .build();
        while (consumer.assignment().size() < topic.partitions().size()) {
            consumer.poll(POLL);
        }
        consumer.pause(consumer.assignment());
        consumer.beginningOffsets(consumer.assignment()).entrySet().stream()
                .limit(partitions)
                .forEach(first -> offsets.put(first.getKey(), first.getValue()));
        ends = consumer.endOffsets(offsets.keySet());
    }

    /** Commits synchronously. Each commit advances the offsets by one, up to the end offsets. */
    void commit() {
        offsets.replaceAll((partition, offset) -> Math.min(offset + 1, ends.getOrDefault(partition, offset)));
        consumer.commitSync(offsets);
    }

    /** Closes the member; the group and its offsets remain. */
    void leave() {
        consumer.close();
    }

    /** Deletes the group. Call {@link #leave} first. */
    void delete() {
        client.admin().deleteGroup(group).join();
    }
}
