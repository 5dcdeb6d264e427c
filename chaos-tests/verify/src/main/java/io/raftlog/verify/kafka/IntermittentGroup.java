package io.raftlog.verify.kafka;

import io.raftlog.history.Details;
import io.raftlog.verify.ReadRecord;
import io.raftlog.verify.WorkloadJournal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;

/**
 * A consumer group that is empty most of the time. Each new member resumes from the committed offsets, after Kafka's
 * client has validated their leader epochs. Like an application, the member then commits its positions, even after an
 * offset reset.
 *
 * <p>Confined to one thread.
 */
final class IntermittentGroup {
    static final String READ = "read";

    /**
     * The name of an activity counter. It counts how often the leader epoch changes from one record that the group
     * reads to the next.
     */
    static final String NEW_LEADER = "resumed under a new leader";

    /** @param committed the offsets that the member committed before it left the group, by partition */
    record Resumed(Map<TopicPartition, Long> committed, Map<TopicPartition, Long> logStarts) {}

    private final TopicWorkload workload;
    private final RecordedTopic topic;
    private final String reset;
    private final String group;
    private final Map<io.raftlog.model.TopicPartition, Integer> leaderEpochs = new HashMap<>();

    /** @param reset the group's {@code auto.offset.reset} */
    IntermittentGroup(TopicWorkload workload, RecordedTopic topic, String reset) {
        this.workload = workload;
        this.topic = topic;
        this.reset = reset;
        this.group = topic.name() + "-" + reset;
        workload.activity.require(READ);
    }

    /** Starts a new member, which reads to the end, commits and leaves. */
    Resumed resume() {
        return KafkaFailures.translating(() -> {
            try (Consumer<byte[], byte[]> member = workload.library.member(group, reset)) {
                member.subscribe(List.of(topic.name()));
                topic.readToEnd(member, this::poll);
                return new Resumed(commit(member), topic.logStarts(member));
            }
        });
    }

    private void poll(Supplier<ConsumerRecords<byte[], byte[]>> poll) {
        topic.record("poll", WorkloadJournal.polling(), Details.of("g", group), poll, records -> {
            List<ReadRecord> reads = new ArrayList<>();
            for (ConsumerRecord<byte[], byte[]> record : records) {
                ReadRecord read = topic.read(record);
                reads.add(read);
                int epoch = record.leaderEpoch().orElse(-1);
                Integer before = leaderEpochs.put(read.topicPartition(), epoch);
                if (before != null && before != epoch) {
                    workload.activity.add(NEW_LEADER, 1);
                }
            }
            workload.activity.add(READ, reads.size());
            return WorkloadJournal.polled(reads);
        });
    }

    private Map<TopicPartition, Long> commit(Consumer<byte[], byte[]> member) {
        Map<TopicPartition, Long> positions = new HashMap<>();
        topic.partitions().forEach(partition -> positions.put(partition, member.position(partition)));
        return topic.record(
                "commit",
                topic.offsets(positions),
                Details.of("g", group).with("reset", reset),
                () -> {
                    member.commitSync();
                    return positions;
                },
                topic::offsets);
    }
}
