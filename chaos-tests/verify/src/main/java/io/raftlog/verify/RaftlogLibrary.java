package io.raftlog.verify;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerBuilder;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.GroupMembership;
import io.raftlog.client.ProcessOptions;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RebalanceListener;
import io.raftlog.client.RecordMetadata;
import io.raftlog.client.Serdes;
import io.raftlog.client.Subscription;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.TopicPartition;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The {@link ClientLibrary} for raftlog's own client.
 *
 * @param transactionalSenders a factory for transactional producers from another library, if any. It is needed because
 *     raftlog's client supports transactions only for group members
 */
public record RaftlogLibrary(
        ClientConfig config, Optional<Function<String, TransactionalSender>> transactionalSenders, ConsumerRacks racks)
        implements ClientLibrary {
    private static final int REQUEST_TIMEOUT_SECONDS = 60;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** Creates the library without transactional producers and racks. */
    public RaftlogLibrary(ClientConfig config) {
        this(config, Optional.empty(), ConsumerRacks.NONE);
    }

    @Override
    public RecordSender sender(Duration deliveryTimeout, Duration maxBlock) {
        RaftlogClient client = RaftlogClient.connect(config);
        return new Sender(
                client,
                client.producer(Serdes.bytes(), Serdes.bytes())
                        .linger(LINGER)
                        .deliveryTimeout(deliveryTimeout)
                        .maxBlock(maxBlock)
                        .build());
    }

    @Override
    public RecordReader reader() {
        return reader(builder -> builder);
    }

    @Override
    public RecordReader member(String group, String topic, RebalanceListener listener) {
        return reader(
                builder -> builder.group(group).topics(topic).commitManually().onRebalance(listener));
    }

    private RecordReader reader(UnaryOperator<ConsumerBuilder<byte[], byte[]>> settings) {
        RaftlogClient client = RaftlogClient.connect(config);
        return new Reader(client, settings.apply(consumer(client)).build());
    }

    private ConsumerBuilder<byte[], byte[]> consumer(RaftlogClient client) {
        ConsumerBuilder<byte[], byte[]> builder = client.consumer(Serdes.bytes(), Serdes.bytes());
        return racks.next().map(builder::rack).orElse(builder);
    }

    @Override
    public void process(
            String group,
            String member,
            String topic,
            Duration pause,
            Function<ReadRecord, List<ProducerRecord<byte[], byte[]>>> function,
            BooleanSupplier running)
            throws InterruptedException {
        ProcessOptions options = ProcessOptions.defaults();
        try (RaftlogClient client = RaftlogClient.connect(config);
                Subscription subscription = consumer(client)
                        .group(group)
                        .topics(topic)
                        .process(
                                (record, out) -> function.apply(read(record)).forEach(out::send),
                                options.withCommitInterval(
                                        options.commitInterval().plus(pause)))) {
            CompletableFuture<Void> stopped = subscription.whenStopped();
            while (running.getAsBoolean() && !stopped.isDone()) {
                Thread.sleep(POLL_INTERVAL.toMillis());
            }
            if (stopped.isDone()) {
                stopped.join();
            }
        }
    }

    @Override
    public ClusterHealth health(WorkloadPlan workload) {
        return new ClusterObserver(config, workload);
    }

    @Override
    public int nodes() throws IOException {
        return callAdmin("the nodes", Admin::describeCluster).nodes().size();
    }

    @Override
    public void createTopic(WorkloadPlan workload) throws IOException {
        callAdmin(
                "topic " + workload.topic(),
                admin -> admin.createTopic(NewTopic.of(workload.topic())
                        .withPartitions(workload.partitions())
                        .withReplicationFactor(workload.replicationFactor())
                        .withConfig("retention.ms", "-1")));
    }

    @Override
    public void delete(WorkloadPlan workload) throws IOException {
        try {
            callAdmin("group " + workload.group(), admin -> admin.deleteGroup(workload.group()));
        } finally {
            callAdmin("topic " + workload.topic(), admin -> admin.deleteTopic(workload.topic()));
        }
    }

    @Override
    public Map<TopicPartition, Long> committed(WorkloadPlan workload) throws IOException {
        Map<TopicPartition, Long> committed = new LinkedHashMap<>();
        for (GroupLag.Partition each : callAdmin("group " + workload.group(), admin -> admin.groupLag(workload.group()))
                .partitions()) {
            each.committed().ifPresent(offset -> committed.put(each.partition(), offset));
        }
        return committed;
    }

    static ReadRecord read(ConsumerRecord<?, ?> record) {
        return new ReadRecord(
                record.topicPartition(), record.offset(), record.keyBytes(), record.valueBytes(), record.headers());
    }

    private <T> T callAdmin(String subject, Function<Admin, CompletableFuture<T>> request) throws IOException {
        try (RaftlogClient client = RaftlogClient.connect(config)) {
            return request.apply(client.admin())
                    .orTimeout(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RaftlogException refused) {
                throw refused;
            }
            throw new IOException(subject + ": " + e.getCause(), e);
        }
    }

    private record Sender(RaftlogClient client, Producer<byte[], byte[]> producer) implements RecordSender {
        @Override
        public CompletableFuture<RecordMetadata> send(TopicPartition partition, byte[] key, byte[] value) {
            return producer.send(
                    ProducerRecord.of(partition.topic(), key, value).withPartition(partition.partition()));
        }

        @Override
        public void close() {
            try (client) {
                producer.close();
            }
        }
    }

    private record Reader(RaftlogClient client, Consumer<byte[], byte[]> consumer) implements RecordReader {
        @Override
        public void assign(Map<TopicPartition, Long> offsets) {
            consumer.assign(offsets.keySet());
            offsets.forEach(consumer::seek);
        }

        @Override
        public long position(TopicPartition partition) {
            return consumer.position(partition);
        }

        @Override
        public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
            return consumer.endOffsets(partitions);
        }

        @Override
        public List<ReadRecord> poll(Duration timeout) {
            return consumer.poll(timeout).stream().map(RaftlogLibrary::read).toList();
        }

        @Override
        public void commit(Map<TopicPartition, Long> next) {
            consumer.commitSync(next);
        }

        @Override
        public Map<TopicPartition, Long> committed(Collection<TopicPartition> partitions) {
            return consumer.committed(partitions);
        }

        @Override
        public int epoch() {
            return consumer.membership().map(GroupMembership::epoch).orElse(0);
        }

        @Override
        public void close() {
            try (client) {
                consumer.close();
            }
        }
    }
}
