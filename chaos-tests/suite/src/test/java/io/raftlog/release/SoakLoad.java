package io.raftlog.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.common.DaemonThreads;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The applications of an ordinary company, on both protocols. Any failure of a client counts, and so does a record that is lost,
 * repeated or out of order.
 *
 * <p>Confined to the test's thread. Each activity has a thread of its own.
 */
final class SoakLoad implements AutoCloseable {
    static final String MIRRORED_TOPICS = "events,prices,payments";

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);
    private static final int PARTITIONS = 6;
    private static final String PADDING = "x".repeat(1_000);

    /** Retention and compaction reach their steady state within minutes. */
    private static final Map<String, String> DELETED = Map.of("retention.ms", "300000", "segment.ms", "60000");

    private static final Map<String, String> COMPACTED =
            Map.of("cleanup.policy", "compact", "segment.ms", "60000", "delete.retention.ms", "300000");

    private static final Map<String, String> TIERED = Map.of(
            "remote.storage.enable",
            "true",
            "retention.ms",
            "300000",
            "local.retention.ms",
            "0",
            "segment.ms",
            "20000");

    private interface Step {
        void run(int number) throws Exception;
    }

    private final Map<String, Object> kafka;
    private final ClientConfig config;
    private final Admin admin;
    private final RaftlogClient sdk;
    private final Deque<AutoCloseable> clients = new ArrayDeque<>();
    private final List<ScheduledExecutorService> writers = new ArrayList<>();
    private final List<ScheduledExecutorService> readers = new ArrayList<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final Map<String, AtomicInteger> counts = new ConcurrentSkipListMap<>();
    private final Set<String> unfinishedJobs = ConcurrentHashMap.newKeySet();

    SoakLoad(Map<String, Object> kafka, ClientConfig config) throws Exception {
        this.kafka = kafka;
        this.config = config;
        this.admin = opened(Admin.create(kafka));
        this.sdk = opened(RaftlogClient.connect(config));
        for (String topic : List.of("events", "payments", "visits", "jobs", "prices")) {
            createTopic(topic, topic.equals("events") ? PARTITIONS : 2, topic.equals("prices") ? COMPACTED : DELETED);
        }
        createTopic("archive", 2, TIERED);
    }

    /** Each element starts a workload and returns. A workload may need the records of an earlier one. */
    List<Runnable> workloads() {
        return List.of(
                this::startEvents,
                this::startPrices,
                this::startPayments,
                this::startJobs,
                this::startArchive,
                () -> every(4_000, "short-lived producers", writers, this::visit),
                () -> every(8_000, "short-lived groups", writers, this::report),
                () -> every(40_000, "short-lived topics", writers, this::experiment));
    }

    /** 200 records of 1 KB a second, numbered in each partition. */
    private void startEvents() {
        var producer = opened(producer(Map.of()));
        every(500, "event bursts", writers, burst -> {
            for (int i = 0; i < 100; i++) {
                producer.send(
                        new ProducerRecord<>(
                                "events", burst % PARTITIONS, "" + (burst / PARTITIONS * 100 + i), PADDING),
                        (done, failure) -> {
                            if (failure != null) {
                                failures.add(failure);
                            }
                        });
                count("events written").incrementAndGet();
            }
        });
        var consumer = opened(consumer(Map.of("group.id", "events", "group.protocol", "consumer")));
        consumer.subscribe(List.of("events"));
        int[] next = new int[PARTITIONS];
        every(
                1,
                "event polls",
                readers,
                poll -> consumer.poll(POLL_TIMEOUT).forEach(event -> {
                    assertThat(event.key()).isEqualTo("" + event.offset());
                    // A group delivers at least once.
                    assertThat(event.offset()).isLessThanOrEqualTo(next[event.partition()]);
                    if (event.offset() == next[event.partition()]) {
                        next[event.partition()]++;
                        count("events read").incrementAndGet();
                    }
                }));
    }

    /** A moving window of keys, whose oldest is deleted. */
    private void startPrices() {
        var producer = opened(sdk.producer(Serdes.string(), Serdes.string()).build());
        every(2_000, "price updates", writers, number -> {
            for (int key = number; key < number + 20; key++) {
                producer.send("prices", "item-" + key, PADDING).exceptionally(failure -> {
                    failures.add(failure);
                    return null;
                });
            }
            producer.send("prices", "item-" + number, null).get();
        });
        opened(sdk.consumer(Serdes.string(), Serdes.string())
                        .group("prices")
                        .topics("prices")
                        .handle(price -> count("prices read").incrementAndGet(), HandlerOptions.defaults()))
                .whenStopped()
                .exceptionally(failure -> {
                    failures.add(failure);
                    return null;
                });
    }

    /** Every tenth transaction is aborted, and every twentieth has a new transactional id. */
    private void startPayments() {
        var payer = new AtomicReference<KafkaProducer<String, String>>();
        clients.push(() -> Objects.requireNonNull(payer.get()).close());
        every(1_000, "transactions", writers, number -> {
            if (number % 20 == 0) {
                var next = producer(Map.of("transactional.id", "payer-" + number));
                Optional.ofNullable(payer.getAndSet(next)).ifPresent(KafkaProducer::close);
                next.initTransactions();
            }
            KafkaProducer<String, String> producer = Objects.requireNonNull(payer.get());
            boolean commits = number % 10 != 9;
            producer.beginTransaction();
            for (int partition = 0; partition < 2; partition++) {
                producer.send(
                        new ProducerRecord<>("payments", partition, "" + number, commits ? "committed" : "aborted"));
            }
            if (commits) {
                producer.commitTransaction();
                count("payments written").addAndGet(2);
            } else {
                producer.flush();
                producer.abortTransaction();
            }
        });
        var consumer = opened(consumer(Map.of("group.id", "payments", "isolation.level", "read_committed")));
        consumer.subscribe(List.of("payments"));
        long[] last = {-1, -1};
        every(
                1,
                "payment polls",
                readers,
                poll -> consumer.poll(POLL_TIMEOUT).forEach(payment -> {
                    assertThat(payment.value()).isEqualTo("committed");
                    if (payment.offset() > last[payment.partition()]) {
                        last[payment.partition()] = payment.offset();
                        count("payments read").incrementAndGet();
                    }
                }));
    }

    /** Workers of both clients share a queue. With the SDK, one job of fifty fails at first. */
    private void startJobs() {
        sdk.admin()
                .copies()
                .alterGroupConfigs("workers", Map.of("share.auto.offset.reset", "earliest"), Set.of())
                .join();
        var producer = opened(sdk.producer(Serdes.string(), Serdes.string()).build());
        every(1_000, "jobs written", writers, number -> {
            unfinishedJobs.add("" + number);
            producer.send("jobs", "" + number, "job").get();
        });
        var attempts = new AtomicInteger();
        opened(sdk.consumer(Serdes.string(), Serdes.string())
                .queue("workers")
                .topics("jobs")
                .handle(
                        job -> {
                            if (attempts.incrementAndGet() % 50 == 0) {
                                throw new IllegalStateException("a failure that a retry mends");
                            }
                            unfinishedJobs.remove(job.key());
                        },
                        HandlerOptions.defaults().withConcurrency(4)));
        var worker = opened(new KafkaShareConsumer<>(
                with(Map.of("group.id", "workers")), new StringDeserializer(), new StringDeserializer()));
        worker.subscribe(List.of("jobs"));
        every(
                1,
                "job polls",
                readers,
                poll -> worker.poll(POLL_TIMEOUT).forEach(job -> unfinishedJobs.remove(job.key())));
    }

    /** 20 records of 1 KB a second, most of which are only in the bucket. A report reads the last three minutes again and again. */
    private void startArchive() {
        var producer = opened(sdk.producer(Serdes.string(), Serdes.string()).build());
        every(1_000, "archive bursts", writers, burst -> {
            for (int i = 0; i < 20; i++) {
                producer.send(io.raftlog.client.ProducerRecord.of("archive", "" + (burst / 2 * 20 + i), PADDING)
                                .withPartition(burst % 2))
                        .exceptionally(failure -> {
                            failures.add(failure);
                            return null;
                        });
            }
        });
        every(20_000, "archive replays", writers, number -> replay(new TopicPartition("archive", number % 2)));
    }

    private void replay(TopicPartition partition) throws Exception {
        long firstLocal = admin.listOffsets(Map.of(partition, OffsetSpec.earliestLocal()))
                .partitionResult(partition)
                .get()
                .offset();
        try (var consumer = consumer(Map.of())) {
            consumer.assign(List.of(partition));
            long end = Objects.requireNonNull(
                    consumer.endOffsets(List.of(partition)).get(partition));
            var next = new AtomicLong(Math.max(0, end - 1_800));
            consumer.seek(partition, next.get());
            await().pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .atMost(TIMEOUT)
                    .until(() -> {
                        for (var record : consumer.poll(POLL_TIMEOUT)) {
                            assertThat(record.key()).isEqualTo("" + next.getAndIncrement());
                            count("records from the bucket").addAndGet(record.offset() < firstLocal ? 1 : 0);
                        }
                        return next.get() >= end;
                    });
        }
    }

    /** A script that logs in, writes one record, and ends. */
    private void visit(int number) throws Exception {
        if (number % 2 == 0) {
            try (var producer = producer(Map.of())) {
                producer.send(new ProducerRecord<>("visits", "page")).get();
            }
        } else {
            try (var client = RaftlogClient.connect(config);
                    var producer =
                            client.producer(Serdes.string(), Serdes.string()).build()) {
                producer.send("visits", null, "page").get();
            }
        }
    }

    /** A job that reads with a new group, commits, and never returns. */
    private void report(int number) {
        readSome(
                "visits",
                Map.of("group.id", "report-" + number, "group.protocol", number % 2 == 0 ? "classic" : "consumer"));
    }

    private void experiment(int number) throws Exception {
        String topic = "experiment-" + number;
        createTopic(topic, 3, number % 2 == 0 ? Map.of() : TIERED);
        try (var producer = producer(Map.of())) {
            producer.send(new ProducerRecord<>(topic, PADDING)).get();
        }
        readSome(topic, Map.of("group.id", topic));
        if (number >= 3) {
            admin.deleteTopics(List.of("experiment-" + (number - 3))).all().get();
        }
    }

    private void readSome(String topic, Map<String, Object> settings) {
        try (var consumer = consumer(settings)) {
            consumer.subscribe(List.of(topic));
            await().pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .atMost(TIMEOUT)
                    .until(() -> !consumer.poll(POLL_TIMEOUT).isEmpty());
            consumer.commitSync();
        }
    }

    /** Stops the writers, and waits until everything has been read. */
    void finish() throws InterruptedException {
        stop(writers);
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(count("events read")).hasValue(count("events written").get());
            assertThat(count("payments read"))
                    .hasValue(count("payments written").get());
            assertThat(unfinishedJobs).isEmpty();
        });
        assertThat(count("records from the bucket")).hasPositiveValue();
    }

    List<Throwable> failures() {
        return List.copyOf(failures);
    }

    /** How often each activity has run. */
    @Override
    public String toString() {
        return counts.toString();
    }

    private void every(long intervalMs, String name, List<ScheduledExecutorService> kind, Step step) {
        ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(name));
        kind.add(thread);
        thread.scheduleWithFixedDelay(
                () -> {
                    try {
                        step.run(count(name).getAndIncrement());
                    } catch (Exception | AssertionError e) {
                        failures.add(new AssertionError(name + " at " + Instant.now() + ": " + e, e));
                    }
                },
                0,
                intervalMs,
                TimeUnit.MILLISECONDS);
    }

    private static void stop(List<ScheduledExecutorService> threads) throws InterruptedException {
        threads.forEach(ScheduledExecutorService::shutdown);
        for (ScheduledExecutorService thread : threads) {
            assertThat(thread.awaitTermination(2 * TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
        }
    }

    private AtomicInteger count(String name) {
        return counts.computeIfAbsent(name, key -> new AtomicInteger());
    }

    private void createTopic(String name, int partitions, Map<String, String> configs) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, partitions, (short) 3).configs(configs)))
                .all()
                .get();
    }

    private KafkaProducer<String, String> producer(Map<String, Object> settings) {
        return new KafkaProducer<>(with(settings), new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> consumer(Map<String, Object> settings) {
        Map<String, Object> all = with(settings);
        all.put("auto.offset.reset", "earliest");
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    private Map<String, Object> with(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(kafka);
        all.putAll(settings);
        return all;
    }

    private <T extends AutoCloseable> T opened(T client) {
        clients.push(client);
        return client;
    }

    @Override
    public void close() throws Exception {
        stop(writers);
        stop(readers);
        for (AutoCloseable client : clients) {
            client.close();
        }
    }
}
