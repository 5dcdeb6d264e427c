package io.raftlog.verify.kafka;

import static io.raftlog.verify.kafka.KafkaFailures.translating;
import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import io.raftlog.client.Header;
import io.raftlog.client.RebalanceListener;
import io.raftlog.model.TopicPartition;
import io.raftlog.verify.ReadRecord;
import io.raftlog.verify.RecordReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/** Kafka's consumer as a {@link RecordReader}. Confined to one thread. */
record KafkaReader(Consumer<byte[], byte[]> consumer) implements RecordReader {
    void subscribe(String topic, RebalanceListener listener) {
        consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<org.apache.kafka.common.TopicPartition> partitions) {
                listener.assigned(fromKafka(partitions));
            }

            @Override
            public void onPartitionsRevoked(Collection<org.apache.kafka.common.TopicPartition> partitions) {
                listener.revoked(fromKafka(partitions));
            }

            @Override
            public void onPartitionsLost(Collection<org.apache.kafka.common.TopicPartition> partitions) {
                listener.lost(fromKafka(partitions));
            }
        });
    }

    @Override
    public void assign(Map<TopicPartition, Long> offsets) {
        consumer.assign(toKafka(offsets.keySet()));
        offsets.forEach((partition, offset) -> consumer.seek(toKafka(partition), offset));
    }

    @Override
    public long position(TopicPartition partition) {
        return translating(() -> consumer.position(toKafka(partition)));
    }

    @Override
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        return translating(() -> consumer.endOffsets(toKafka(partitions))).entrySet().stream()
                .collect(toMap(end -> fromKafka(end.getKey()), Map.Entry::getValue));
    }

    @Override
    public List<ReadRecord> poll(Duration timeout) {
        List<ReadRecord> records = new ArrayList<>();
        translating(() -> consumer.poll(timeout)).forEach(record -> records.add(read(record)));
        return records;
    }

    static ReadRecord read(ConsumerRecord<byte[], byte[]> record) {
        return read(new TopicPartition(record.topic(), record.partition()), record);
    }

    /** @param partition the record's partition, as the history names it */
    static ReadRecord read(TopicPartition partition, ConsumerRecord<byte[], byte[]> record) {
        return new ReadRecord(
                partition,
                record.offset(),
                record.key(),
                record.value(),
                Arrays.stream(record.headers().toArray())
                        .map(header -> Header.of(header.key(), header.value()))
                        .toList());
    }

    @Override
    public void commit(Map<TopicPartition, Long> next) {
        KafkaFailures.run(() -> consumer.commitSync(next.entrySet().stream()
                .collect(toMap(each -> toKafka(each.getKey()), each -> new OffsetAndMetadata(each.getValue())))));
    }

    @Override
    public Map<TopicPartition, Long> committed(Collection<TopicPartition> partitions) {
        Map<TopicPartition, Long> committed = new LinkedHashMap<>();
        translating(() -> consumer.committed(toKafka(partitions))).forEach((partition, offset) -> {
            if (offset != null) {
                committed.put(fromKafka(partition), offset.offset());
            }
        });
        return committed;
    }

    @Override
    public int epoch() {
        // Kafka reports a negative generation for a consumer that is not in a group.
        return Math.max(0, consumer.groupMetadata().generationId());
    }

    @Override
    public void close() {
        KafkaFailures.run(consumer::close);
    }

    private static TopicPartition fromKafka(org.apache.kafka.common.TopicPartition partition) {
        return new TopicPartition(partition.topic(), partition.partition());
    }

    private static Set<TopicPartition> fromKafka(Collection<org.apache.kafka.common.TopicPartition> partitions) {
        return partitions.stream().map(KafkaReader::fromKafka).collect(toSet());
    }

    private static org.apache.kafka.common.TopicPartition toKafka(TopicPartition partition) {
        return new org.apache.kafka.common.TopicPartition(partition.topic(), partition.partition());
    }

    private static Set<org.apache.kafka.common.TopicPartition> toKafka(Collection<TopicPartition> partitions) {
        return partitions.stream().map(KafkaReader::toKafka).collect(toSet());
    }
}
