package io.raftlog.tools.bench.kafka;

import io.raftlog.tools.bench.Latency;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Measures transactions of Kafka's Java client: their latency from begin to the commit response, and their effect on
 * the offset commit latency of an unrelated consumer group. Each producer has one transaction in flight. Works with any
 * cluster that speaks Kafka's protocol.
 *
 * <p>Confined to one thread; each producer uses two additional threads.
 */
public final class TransactionBench {
    /**
     * The parameters of the benchmark.
     *
     * @param partitions the number of partitions of the topic
     * @param transactions the number of measured transactions, over all producers
     * @param records the number of records per transaction; they are spread round-robin over the partitions
     * @param size the size of each value in bytes
     * @param warmUp the number of transactions before measuring
     */
    public record Parameters(
            String topic, int partitions, int producers, long transactions, int records, int size, long warmUp) {
        public Parameters {
            if (producers < 1 || transactions < 1 || records < 1 || size < 1 || warmUp < 0) {
                throw new IllegalArgumentException("producers, transactions, records and size must be at least 1");
            }
        }
    }

    /**
     * The result of the benchmark.
     *
     * @param latencyMs the time from the beginning of a transaction to its commit response
     * @param commitsAloneMs the offset commit latency of an unrelated group while no transactions run
     * @param commitsBesideMs the offset commit latency of that group while the transactions run
     */
    public record Result(
            long transactions,
            double seconds,
            double transactionsPerSecond,
            Latency latencyMs,
            Latency commitsAloneMs,
            Latency commitsBesideMs) {}

    private static final int SEED = 42;
    private static final int REQUEST_TIMEOUT_SECONDS = 60;
    private static final int MAX_REPLICAS = 3;
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration BASELINE_DURATION = Duration.ofSeconds(5);

    private final Map<String, Object> connection;
    private final Parameters parameters;
    private final byte[] value;

    /**
     * Creates the benchmark.
     *
     * @param connection the settings that all clients share: the bootstrap servers, TLS and the login
     */
    public TransactionBench(Map<String, Object> connection, Parameters parameters) {
        this.connection = Map.copyOf(connection);
        this.parameters = parameters;
        this.value = new byte[parameters.size()];
        new Random(SEED).nextBytes(value);
    }

    /**
     * Returns the partition count of a topic. A missing topic is created with up to 3 replicas.
     *
     * @param createWith the partition count for a new topic; if empty, the topic must exist
     * @throws IOException if the topic does not exist, or the cluster does not respond
     */
    public static int partitions(Map<String, Object> connection, String topic, OptionalInt createWith)
            throws IOException, InterruptedException {
        try (Admin admin = Admin.create(connection)) {
            boolean exists = admin.listTopics()
                    .names()
                    .get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .contains(topic);
            if (!exists && createWith.isPresent()) {
                int nodes = admin.describeCluster()
                        .nodes()
                        .get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .size();
                admin.createTopics(List.of(
                                new NewTopic(topic, createWith.getAsInt(), (short) Math.min(MAX_REPLICAS, nodes))))
                        .all()
                        .get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS);
                return createWith.getAsInt();
            }
            return Objects.requireNonNull(admin.describeTopics(List.of(topic))
                            .allTopicNames()
                            .get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                            .get(topic))
                    .partitions()
                    .size();
        } catch (ExecutionException | TimeoutException | KafkaException e) {
            Object servers = connection.get(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG);
            throw new IOException("topic " + topic + " at " + servers + ": " + e.getMessage(), e);
        }
    }

    /**
     * Warms up, then measures. Stops at the first failed transaction.
     *
     * @param progress called from time to time with the number of committed transactions
     * @throws ExecutionException if a transaction failed
     */
    public Result run(LongConsumer progress) throws InterruptedException, ExecutionException {
        List<Producer<byte[], byte[]>> producers = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(parameters.producers() + 1);
        CommitProbe commits = new CommitProbe(connection, parameters.topic());
        AtomicBoolean stopped = new AtomicBoolean();
        try {
            for (int i = 0; i < parameters.producers(); i++) {
                producers.add(producer(i));
            }
            all(threads, producers, Producer::initTransactions);
            commit(threads, producers, parameters.warmUp(), synchronizedHistogram(), committed -> {});
            commits.runUntil(after(BASELINE_DURATION)); // Warm-up; the result is discarded.
            Latency baseline = commits.runUntil(after(BASELINE_DURATION));
            Future<Latency> underLoad = threads.submit(() -> commits.runUntil(stopped::get));
            Histogram latencies = synchronizedHistogram();
            long startNanos = System.nanoTime();
            commit(threads, producers, parameters.transactions(), latencies, progress);
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            stopped.set(true);
            return new Result(
                    parameters.transactions(),
                    seconds,
                    parameters.transactions() / seconds,
                    Latency.of(latencies),
                    baseline,
                    underLoad.get());
        } finally {
            stopped.set(true);
            threads.shutdownNow();
            producers.forEach(producer -> producer.close(CLOSE_TIMEOUT));
        }
    }

    private static BooleanSupplier after(Duration duration) {
        long end = System.nanoTime() + duration.toNanos();
        return () -> System.nanoTime() - end >= 0;
    }

    private static Histogram synchronizedHistogram() {
        return new SynchronizedHistogram(Latency.newHistogram());
    }

    private Producer<byte[], byte[]> producer(int number) {
        Map<String, Object> settings = new HashMap<>(connection);
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, parameters.topic() + "-" + number);
        // The commit flushes the records, so lingering gains nothing.
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 0);
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private interface Task {
        void of(Producer<byte[], byte[]> producer);
    }

    private static void all(ExecutorService threads, List<Producer<byte[], byte[]>> producers, Task task)
            throws InterruptedException, ExecutionException {
        List<Future<?>> all = new ArrayList<>();
        producers.forEach(producer -> all.add(threads.submit(() -> task.of(producer))));
        for (Future<?> one : all) {
            one.get();
        }
    }

    private void commit(
            ExecutorService threads,
            List<Producer<byte[], byte[]>> producers,
            long transactions,
            Histogram latencies,
            LongConsumer progress)
            throws InterruptedException, ExecutionException {
        AtomicLong next = new AtomicLong();
        all(threads, producers, producer -> {
            for (long number = next.getAndIncrement(); number < transactions; number = next.getAndIncrement()) {
                long transactionStart = System.nanoTime();
                try {
                    transaction(producer, number);
                } catch (KafkaException e) {
                    next.set(transactions); // Makes the other producers stop too.
                    throw e;
                }
                latencies.recordValue(System.nanoTime() - transactionStart);
                progress.accept(latencies.getTotalCount());
            }
        });
    }

    private void transaction(Producer<byte[], byte[]> producer, long number) {
        producer.beginTransaction();
        for (int i = 0; i < parameters.records(); i++) {
            int partition = (int) ((number + i) % parameters.partitions());
            producer.send(new ProducerRecord<>(parameters.topic(), partition, null, value));
        }
        producer.commitTransaction();
    }
}
