package io.raftlog.verify.kafka;

import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RebalanceListener;
import io.raftlog.model.TopicPartition;
import io.raftlog.verify.Activity;
import io.raftlog.verify.ClientLibrary;
import io.raftlog.verify.ClusterHealth;
import io.raftlog.verify.ConsumerRacks;
import io.raftlog.verify.CopyWorkload;
import io.raftlog.verify.ReadRecord;
import io.raftlog.verify.RecordReader;
import io.raftlog.verify.RecordSender;
import io.raftlog.verify.StopSignal;
import io.raftlog.verify.TransactionWorkload;
import io.raftlog.verify.TransactionalSender;
import io.raftlog.verify.WorkloadClient;
import io.raftlog.verify.WorkloadJournal;
import io.raftlog.verify.WorkloadPlan;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The {@link ClientLibrary} for Kafka's Java client. It works with any cluster that speaks Kafka's protocol.
 *
 * @param servers the bootstrap servers, as a comma-separated list of HOST:PORT
 * @param groupProtocol {@code classic}, or {@code consumer} (KIP-848)
 * @param security the settings for TLS and the login
 */
public record KafkaLibrary(String servers, String groupProtocol, Map<String, String> security, ConsumerRacks racks)
        implements ClientLibrary {
    private static final int REQUEST_TIMEOUT_SECONDS = 60;

    /** The default request timeout of Kafka's client. */
    private static final long REQUEST_TIMEOUT_MS = 30_000;

    /** The session timeout: how long a group waits for a member that has crashed. */
    private static final int SESSION_TIMEOUT_MS = 10_000;

    private static final int READER_TIMEOUT_MS = 20_000;

    /** Creates the library for a cluster without security and racks. */
    public KafkaLibrary(String servers, String groupProtocol) {
        this(servers, groupProtocol, Map.of(), ConsumerRacks.NONE);
    }

    /** Omits the security settings, which may contain a password. */
    @Override
    public String toString() {
        return "Kafka's client for " + servers;
    }

    @Override
    public RecordSender sender(Duration deliveryTimeout, Duration maxBlock) {
        // The request timeout is less than half the delivery timeout, which leaves time for a retry.
        long requestTimeout = Math.min(REQUEST_TIMEOUT_MS, deliveryTimeout.toMillis() * 2 / 5);
        Map<String, Object> config = new HashMap<>();
        config.put(ProducerConfig.LINGER_MS_CONFIG, LINGER.toMillis());
        config.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, (int) deliveryTimeout.toMillis());
        config.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) requestTimeout);
        config.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, maxBlock.toMillis());
        return KafkaSender.idempotent(producer(config));
    }

    @Override
    public Optional<Function<String, TransactionalSender>> transactionalSenders() {
        return Optional.of(transactions()::sender);
    }

    private KafkaTransactions transactions() {
        return new KafkaTransactions(this, KafkaTransactions.Protocol.NEWEST, () -> {});
    }

    KafkaProducer<byte[], byte[]> producer(Map<String, Object> settings) {
        Map<String, Object> config = baseConfig();
        config.putAll(settings);
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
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
        transactions().process(group, member, topic, pause, function, running);
    }

    @Override
    public List<WorkloadClient> ownWorkloads(WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        List<WorkloadClient> clients = new ArrayList<>(List.of(
                new DeletionWorkload(DeletionWorkload.Deletion.TRIM, this, plan, journal, stop),
                new DeletionWorkload(DeletionWorkload.Deletion.RETENTION, this, plan, journal, stop),
                new PipelineWorkload(this, plan, journal, stop),
                new CompactionWorkload(this, plan, journal, stop),
                new RecreationWorkload(this, plan, journal, stop)));
        if (plan.copiers() > 0) {
            int number = plan.copiers() + 1;
            // Require "commits with offsets" only in long runs. In a short run, the CopyWorkload's group member may
            // never be assigned a partition.
            Activity first = journal.activity("first transaction protocol")
                    .require("commits")
                    .requireEvery(Duration.ofMinutes(3), "commits with offsets");
            clients.add(new TransactionWorkload(number, firstProtocol(first, "commits")::sender, plan, journal, stop));
            clients.add(new CopyWorkload(
                    number, firstProtocol(first, "commits with offsets")::process, plan, journal, stop));
        }
        return clients;
    }

    private KafkaTransactions firstProtocol(Activity activity, String counted) {
        return new KafkaTransactions(this, KafkaTransactions.Protocol.FIRST, () -> activity.add(counted, 1));
    }

    @Override
    public RecordReader reader() {
        // Disable the offset reset, so that an out-of-range offset is reported as an error.
        return new KafkaReader(consumer(Map.of(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none")));
    }

    @Override
    public RecordReader member(String group, String topic, RebalanceListener listener) {
        return joined(group, topic, listener);
    }

    KafkaReader joined(String group, String topic, RebalanceListener listener) {
        var member = new KafkaReader(member(group, "earliest"));
        member.subscribe(topic, listener);
        return member;
    }

    /** Creates a consumer for the group, without subscribing it. */
    Consumer<byte[], byte[]> member(String group, String reset) {
        Map<String, Object> config = new HashMap<>();
        config.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        config.put(ConsumerConfig.GROUP_PROTOCOL_CONFIG, groupProtocol);
        config.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, reset);
        config.put(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG, 3 * SESSION_TIMEOUT_MS);
        if (groupProtocol.equals("classic")) {
            // Only the classic protocol sets the session timeout in the client. With KIP-848, it is a broker setting.
            config.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, SESSION_TIMEOUT_MS);
        }
        return consumer(config);
    }

    Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
        Map<String, Object> config = baseConfig();
        config.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        config.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        config.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
        config.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, READER_TIMEOUT_MS);
        config.put(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, READER_TIMEOUT_MS / 2);
        racks.next().ifPresent(rack -> config.put(ConsumerConfig.CLIENT_RACK_CONFIG, rack));
        config.putAll(settings);
        return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    @Override
    public ClusterHealth health(WorkloadPlan workload) {
        return new KafkaHealth(Admin.create(baseConfig()), workload);
    }

    @Override
    public int nodes() throws IOException {
        return callAdmin("the nodes", admin -> admin.describeCluster().nodes()).size();
    }

    @Override
    public void createTopic(WorkloadPlan workload) throws IOException {
        NewTopic topic = newTopic(workload.topic(), workload.partitions(), workload.replicationFactor(), Map.of());
        callAdmin(
                "topic " + workload.topic(),
                admin -> admin.createTopics(List.of(topic)).all());
    }

    /** A topic with unlimited retention, unless the settings specify a retention time. */
    static NewTopic newTopic(String name, int partitions, int replicas, Map<String, String> settings) {
        Map<String, String> configs = new HashMap<>(settings);
        configs.putIfAbsent(TopicConfig.RETENTION_MS_CONFIG, "-1");
        // Require a majority of in-sync replicas, because Kafka could otherwise lose acknowledged records.
        configs.put(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, String.valueOf(replicas / 2 + 1));
        return new NewTopic(name, partitions, (short) replicas).configs(configs);
    }

    @Override
    public void delete(WorkloadPlan workload) throws IOException {
        try {
            List<String> groups = callAdmin(
                            "the groups", admin -> admin.listGroups().all())
                    .stream()
                    .map(GroupListing::groupId)
                    .filter(workload::isOwnName)
                    .toList();
            callAdmin(
                    "groups " + groups,
                    admin -> admin.deleteConsumerGroups(groups).all());
        } finally {
            List<String> topics = callAdmin(
                            "the topics", admin -> admin.listTopics().names())
                    .stream()
                    .filter(workload::isOwnName)
                    .toList();
            callAdmin("topics " + topics, admin -> admin.deleteTopics(topics).all());
        }
    }

    @Override
    public Map<TopicPartition, Long> committed(WorkloadPlan workload) throws IOException {
        Map<TopicPartition, Long> committed = new LinkedHashMap<>();
        callAdmin(
                        "group " + workload.group(),
                        admin ->
                                admin.listConsumerGroupOffsets(workload.group()).partitionsToOffsetAndMetadata())
                .forEach((partition, offset) -> Optional.ofNullable(offset)
                        .ifPresent(next -> committed.put(
                                new TopicPartition(partition.topic(), partition.partition()), next.offset())));
        return committed;
    }

    private <T> T callAdmin(String subject, Function<Admin, KafkaFuture<T>> request) throws IOException {
        try (Admin admin = Admin.create(baseConfig())) {
            return request.apply(admin).get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(subject + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(subject + ": interrupted", e);
        }
    }

    /** Sends an admin request with short timeouts, for use during faults. Throws the exceptions of Kafka's client. */
    <T> T administer(Function<Admin, KafkaFuture<T>> request) {
        Map<String, Object> config = baseConfig();
        config.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, READER_TIMEOUT_MS);
        config.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, READER_TIMEOUT_MS / 2);
        try (Admin admin = Admin.create(config)) {
            return request.apply(admin).get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof KafkaException known ? known : new KafkaException(e.getCause());
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    Map<String, Object> baseConfig() {
        Map<String, Object> config = new HashMap<>(security);
        config.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, servers);
        return config;
    }
}
