package io.raftlog.kafka;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs transactions that write one record to each partition of a topic, and tracks their outcomes.
 *
 * <p>Thread-safe.
 */
final class Ledger {
    enum Outcome {
        COMMITTED,
        ABORTED,
        /** The commit got no response, or the producer was fenced. */
        UNKNOWN
    }

    /** The transaction timeout, which ends the transactions that are left open. */
    private static final int TIMEOUT_MS = 15_000;

    private static final int TRANSACTIONS_PER_PRODUCER = 30;

    private final KafkaClients clients;
    private final String topic;
    private final int partitions;
    private final Map<String, Outcome> outcomes = new ConcurrentHashMap<>();

    Ledger(KafkaClients clients, String topic, int partitions) {
        this.clients = clients;
        this.topic = topic;
        this.partitions = partitions;
    }

    long count(Outcome outcome) {
        return outcomes.values().stream().filter(outcome::equals).count();
    }

    /**
     * Runs transactions with a series of producers that share one transactional id. Each producer is closed in the
     * middle of a transaction, to simulate a crash.
     */
    void write(int writer, BooleanSupplier running) {
        for (int number = 0; running.getAsBoolean(); number += TRANSACTIONS_PER_PRODUCER) {
            Map<String, Object> settings =
                    clients.with(Map.of("transactional.id", "writer-" + writer, "transaction.timeout.ms", TIMEOUT_MS));
            KafkaProducer<String, String> producer =
                    new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
            try {
                producer.initTransactions();
                for (int i = 0; i < TRANSACTIONS_PER_PRODUCER - 1; i++) {
                    write(producer, writer + "/" + (number + i), i % 5 != 4);
                }
                begin(producer, writer + "/" + (number + TRANSACTIONS_PER_PRODUCER - 1), Outcome.ABORTED);
            } catch (KafkaException replaced) {
                // Continue with a new producer.
            } finally {
                producer.close(Duration.ZERO);
            }
        }
    }

    private void write(KafkaProducer<String, String> producer, String transaction, boolean commits) {
        begin(producer, transaction, commits ? Outcome.UNKNOWN : Outcome.ABORTED);
        if (commits) {
            producer.commitTransaction();
            outcomes.put(transaction, Outcome.COMMITTED);
        } else {
            producer.abortTransaction();
        }
    }

    private void begin(KafkaProducer<String, String> producer, String transaction, Outcome provisional) {
        outcomes.put(transaction, provisional);
        producer.beginTransaction();
        for (int partition = 0; partition < partitions; partition++) {
            producer.send(new ProducerRecord<>(topic, partition, null, transaction));
        }
        if (provisional == Outcome.ABORTED) {
            // Flush first, because an abort would drop the records that were not sent yet.
            producer.flush();
        }
    }

    /** Checks the committed records of the topic against the tracked outcomes, and returns the violations. */
    List<String> check(List<ConsumerRecord<String, String>> committed) {
        List<String> violations = new ArrayList<>();
        Map<Integer, List<String>> byPartition = committed.stream()
                .collect(Collectors.groupingBy(
                        ConsumerRecord::partition, Collectors.mapping(ConsumerRecord::value, Collectors.toList())));
        Set<String> everywhere = new HashSet<>(byPartition.getOrDefault(0, List.of()));
        for (int partition = 0; partition < partitions; partition++) {
            List<String> here = byPartition.getOrDefault(partition, List.of());
            Set<String> once = new HashSet<>(here);
            if (once.size() < here.size()) {
                violations.add("partition " + partition + " has duplicate records");
            }
            if (!once.equals(everywhere)) {
                Set<String> one = new HashSet<>(once);
                one.removeAll(everywhere);
                Set<String> other = new HashSet<>(everywhere);
                other.removeAll(once);
                violations.add("only partition " + partition + " has " + one + ", and only partition 0 has " + other);
            }
        }
        outcomes.forEach((transaction, outcome) -> {
            if (outcome == Outcome.COMMITTED && !everywhere.contains(transaction)) {
                violations.add("committed transaction " + transaction + " is missing");
            } else if (outcome == Outcome.ABORTED && everywhere.contains(transaction)) {
                violations.add("aborted transaction " + transaction + " can be read");
            }
        });
        return violations;
    }
}
