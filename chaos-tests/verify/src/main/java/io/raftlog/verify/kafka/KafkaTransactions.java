package io.raftlog.verify.kafka;

import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RebalanceListener;
import io.raftlog.verify.ReadRecord;
import io.raftlog.verify.TransactionalSender;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.errors.InvalidProducerEpochException;

/**
 * Creates transactional producers that use one version of Kafka's transaction protocol.
 *
 * <p>Thread-safe.
 *
 * @param committed called after each commit
 */
record KafkaTransactions(KafkaLibrary library, Protocol protocol, Runnable committed) {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    /**
     * The request timeout is shorter than most faults, so that requests are retried while the first attempt is still in
     * flight.
     */
    private static final int REQUEST_TIMEOUT_MS = 2_000;

    /**
     * The value of {@code max.block.ms} for {@link Protocol#FIRST}. It is shorter than the default request timeout,
     * which these producers use. An unanswered commit therefore fails before the client can retry it.
     */
    private static final int FIRST_PROTOCOL_MAX_BLOCK_MS = 10_000;

    enum Protocol {
        /** The newest protocol that the cluster offers. With KIP-890, each transaction has its own producer epoch. */
        NEWEST,
        /**
         * The protocol of clients before Kafka 4.0. With it, a duplicate commit request can end the producer's next
         * transaction, even on a Kafka broker. So if a commit gets no response, the workload replaces the producer
         * before the producer can retry.
         */
        FIRST
    }

    /**
     * Creates and initializes a transactional producer. This fences earlier producers with the same id, and aborts
     * their open transactions.
     */
    KafkaSender sender(String id) {
        Map<String, Object> config = new HashMap<>();
        config.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, id);
        config.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, (int) TransactionalSender.TIMEOUT.toMillis());
        if (protocol == Protocol.FIRST) {
            config.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, FIRST_PROTOCOL_MAX_BLOCK_MS);
        } else {
            config.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, REQUEST_TIMEOUT_MS);
        }
        KafkaProducer<byte[], byte[]> producer = library.producer(config);
        try {
            if (protocol == Protocol.FIRST) {
                ignoreFeatures(producer);
            }
            KafkaFailures.run(producer::initTransactions);
            return KafkaSender.transactional(producer, committed);
        } catch (RuntimeException e) {
            producer.close(Duration.ZERO);
            throw e;
        }
    }

    /**
     * Keeps the producer on the protocol before KIP-890. Kafka's client has no setting for this. The client switches
     * protocols when it sees {@code transaction.version} in a newer features epoch. This method sets the client's last
     * seen epoch to the maximum, so that no epoch is ever newer.
     */
    private static void ignoreFeatures(KafkaProducer<byte[], byte[]> producer) {
        try {
            Field manager = KafkaProducer.class.getDeclaredField("transactionManager");
            manager.setAccessible(true);
            Field lastSeen = manager.getType().getDeclaredField("latestFinalizedFeaturesEpoch");
            lastSeen.setAccessible(true);
            lastSeen.setLong(manager.get(producer), Long.MAX_VALUE);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "this version of Kafka's client cannot be forced to the protocol before KIP-890", e);
        }
    }

    /** See {@link io.raftlog.verify.Processor#process}. */
    void process(
            String group,
            String member,
            String topic,
            Duration pause,
            Function<ReadRecord, List<ProducerRecord<byte[], byte[]>>> function,
            BooleanSupplier running)
            throws InterruptedException {
        try (KafkaReader reader = library.joined(group, topic, RebalanceListener.NONE);
                KafkaSender sender = sender(group + "/" + member)) {
            while (running.getAsBoolean()) {
                KafkaFailures.run(() -> copyPolled(reader.consumer(), sender, function));
                Thread.sleep(pause.toMillis());
            }
        }
    }

    private static void copyPolled(
            Consumer<byte[], byte[]> consumer,
            KafkaSender sender,
            Function<ReadRecord, List<ProducerRecord<byte[], byte[]>>> function) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
        if (records.isEmpty()) {
            return;
        }
        sender.begin();
        try {
            for (ConsumerRecord<byte[], byte[]> record : records) {
                for (ProducerRecord<byte[], byte[]> copy : function.apply(KafkaReader.read(record))) {
                    // The result is ignored: if a send fails, the commit fails too.
                    sender.producer()
                            .send(new org.apache.kafka.clients.producer.ProducerRecord<>(
                                    copy.topic(), copy.partition(), copy.key(), copy.value()));
                }
            }
            sender.producer().sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            sender.commit();
        } catch (InvalidProducerEpochException e) {
            throw KafkaFailures.transactionTimeout(e);
        }
    }
}
