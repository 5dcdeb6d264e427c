package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;

/** Tests the transactions of Kafka's Java client while nodes and clients are killed. */
@LongRunning("a soak with a kill every few seconds; ScenarioTest checks transactions in CI")
@RaftlogCluster(nodes = 3)
class KafkaExactlyOnceTest {
    private static final int PARTITIONS = 3;
    private static final int WRITERS = 3;
    private static final int INSTANCES = 2;
    private static final int ROUNDS = 2;

    private final AtomicBoolean running = new AtomicBoolean(true);
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /**
     * Runs instances of the example in docs/how-to/kafka-clients.md, and restarts each after a failure, as that page
     * advises.
     */
    static final class ReceiptWriters {
        private ReceiptWriters() {}

        /** @param args the bootstrap servers, as the only argument */
        public static void main(String[] args) {
            for (int i = 1; i <= INSTANCES; i++) {
                int instance = i;
                new Thread(() -> run(args[0], instance)).start();
            }
        }

        private static void run(String servers, int instance) {
            while (true) {
                try {
                    PageExample.writeReceipts(servers, instance, () -> true);
                } catch (KafkaException failure) {
                    // The loop restarts the example.
                }
            }
        }
    }

    @Test
    void eachTransactionIsAtomicAndAppliedAtMostOnce(ClusterControl cluster) throws Exception {
        KafkaClients clients = new KafkaClients(cluster.kafkaServers());
        Ledger ledger = new Ledger(clients, "ledger", PARTITIONS);
        try (Admin admin = clients.admin()) {
            admin.createTopics(List.of(topic("ledger"), topic("payments"), topic("receipts")))
                    .all()
                    .get();
        }
        try (Application receiptWriters = new Application(ReceiptWriters.class, cluster.kafkaServers())) {
            List<Future<?>> writers = new ArrayList<>();
            for (int i = 1; i <= WRITERS; i++) {
                int writer = i;
                writers.add(threads.submit(() -> ledger.write(writer, running::get)));
            }
            Future<Integer> paying = threads.submit(() -> pay(clients));

            for (int round = 0; round < ROUNDS; round++) {
                // The metadata leader also coordinates groups and transactions.
                int coordinator = cluster.metadataLeader();
                cluster.kill(coordinator);
                awaitMore(ledger);
                cluster.restart(coordinator);
                int leader = cluster.killLeader("ledger", round);
                awaitMore(ledger);
                cluster.restart(leader);
                clients.untilWritten("receipts", () -> {});
                receiptWriters.kill();
                clients.removeMembers("receipts");
                receiptWriters.startAgain();
            }
            cluster.heal();
            awaitMore(ledger);
            running.set(false);
            for (Future<?> writer : writers) {
                writer.get(KafkaClients.DEADLINE.toSeconds(), TimeUnit.SECONDS);
            }

            List<String> receipts = awaitReceipts(clients, paying.get());
            receiptWriters.kill();
            clients.removeMembers("receipts");
            // Each writer has left a last transaction open, which ends by its timeout.
            assertThat(ledger.check(clients.readCommitted("ledger"))).isEmpty();
            assertThat(receipts).doesNotHaveDuplicates().hasSize(paying.get());
            assertThat(clients.readCommitted("receipts")).hasSize(receipts.size());
            assertNoneOpen(clients);
        } finally {
            running.set(false);
            threads.shutdownNow();
        }
    }

    private static void assertNoneOpen(KafkaClients clients) {
        // Use a new admin client, because an existing one may fail to reconnect to a node that was killed.
        try (Admin admin = clients.admin()) {
            await().atMost(KafkaClients.DEADLINE)
                    .untilAsserted(
                            () -> assertThat(admin.listTransactions().all().get())
                                    .isNotEmpty()
                                    .extracting(TransactionListing::state)
                                    .isSubsetOf(
                                            TransactionState.EMPTY,
                                            TransactionState.COMPLETE_COMMIT,
                                            TransactionState.COMPLETE_ABORT));
        }
    }

    private static NewTopic topic(String name) {
        return new NewTopic(name, Optional.of(PARTITIONS), Optional.empty());
    }

    /** Waits until more transactions have been committed. */
    private static void awaitMore(Ledger ledger) {
        long before = ledger.count(Ledger.Outcome.COMMITTED);
        await().atMost(KafkaClients.DEADLINE).until(() -> ledger.count(Ledger.Outcome.COMMITTED) >= before + 100);
    }

    /** Produces payments until the test stops, and returns their number. */
    private int pay(KafkaClients clients) throws Exception {
        int payments = 0;
        try (KafkaProducer<String, String> producer = clients.producer()) {
            while (running.get()) {
                producer.send(new ProducerRecord<>("payments", "customer" + payments % 7, String.valueOf(payments)))
                        .get();
                payments++;
            }
        }
        return payments;
    }

    private static List<String> awaitReceipts(KafkaClients clients, int payments) {
        List<String> receipts = new ArrayList<>();
        await().atMost(KafkaClients.DEADLINE).until(() -> {
            receipts.clear();
            clients.readCommitted("receipts").stream()
                    .map(ConsumerRecord::value)
                    .forEach(receipts::add);
            return receipts.size() >= payments;
        });
        return receipts;
    }
}
