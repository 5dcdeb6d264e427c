import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.raftlog.client.Profile;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The client process of the {@code run} script. It lives as long as its cluster, so that its code stays compiled. It
 * reads one command from each line of its input, and replies with one line of JSON.
 *
 * <pre>
 * topic PARTITIONS                             replaces the topic with an empty one
 * settle                                       waits until the preferred replicas lead, and all are in sync
 * served                                       waits until every partition has a leader that responds
 * produce CLIENT MILLIS SIZE BATCH KEYS RATE   a rate of 0 writes as fast as possible
 * consume CLIENT MILLIS ..                     reads the topic again and again
 * </pre>
 *
 * The argument is a directory with the clients' settings, {@code kafka.properties} and {@code sdk.properties}.
 */
public final class Load {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);
    private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(10);
    private static final short NODES = 3;

    private final Path settings;
    private final Admin admin;
    private int topics;
    private int partitions;

    private Load(Path settings) throws Exception {
        this.settings = settings;
        Properties config = kafkaSettings();
        // The default backoff of up to a second would be part of each outage.
        config.put("retry.backoff.max.ms", 100);
        config.put("reconnect.backoff.max.ms", 100);
        this.admin = Admin.create(config);
        await("the start", () -> admin.describeCluster().nodes().get().size() == NODES);
    }

    public static void main(String[] arguments) throws Exception {
        // The script waits for a reply or the end of this process, which the clients' threads must not delay.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        var load = new Load(Path.of(arguments[0]));
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            System.out.println(load.run(line.split(" ")));
        }
    }

    private String run(String[] words) throws Exception {
        switch (words[0]) {
            case "topic" -> replaceTopic(Integer.parseInt(words[1]));
            case "settle" -> await("the balancing of " + topic(), this::isSettled);
            case "served" -> awaitServed();
            default -> {
                return runStep(words);
            }
        }
        return "{}";
    }

    private String runStep(String[] words) throws Exception {
        boolean sdk = words[1].equals("sdk");
        int[] numbers = List.of(words).stream().skip(2).mapToInt(Integer::parseInt).toArray();
        int millis = numbers[0];
        if (words[0].equals("consume")) {
            return (sdk ? consumeWithSdk(millis) : consumeWithKafka(millis)).result();
        }
        var workload = new Workload(numbers[1], numbers[2], numbers[3], numbers[4]);
        return (sdk ? produceWithSdk(workload, millis) : produceWithKafka(workload, millis)).result();
    }

    private String topic() {
        return "load-" + topics;
    }

    private List<TopicPartition> kafkaPartitions() {
        return IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(topic(), partition))
                .toList();
    }

    private void replaceTopic(int count) throws Exception {
        if (topics > 0) {
            awaitChange(admin.deleteTopics(List.of(topic())).all(), UnknownTopicOrPartitionException.class);
        }
        topics++;
        partitions = count;
        try {
            var newTopic = new NewTopic(topic(), count, NODES);
            awaitChange(admin.createTopics(List.of(newTopic)).all(), TopicExistsException.class);
        } catch (ExecutionException e) {
            // The creation of many partitions continues after the request has timed out.
            requireRetriable(e);
        }
        await("the creation of " + topic(), this::isSettled);
        // Kafka names leaders before they serve. One that refuses a producer's first batch and accepts the second
        // refuses the first for ever.
        awaitServed();
    }

    /** The admin client retries when the controller changes, and gets an error if its first attempt had succeeded. */
    private static void awaitChange(Future<Void> change, Class<? extends Exception> alreadyDone) throws Exception {
        try {
            change.get();
        } catch (ExecutionException e) {
            if (!alreadyDone.isInstance(e.getCause())) {
                throw e;
            }
        }
    }

    private void awaitServed() throws Exception {
        var ends = kafkaPartitions().stream().collect(Collectors.toMap(each -> each, each -> OffsetSpec.latest()));
        await("the opening of " + topic(), () -> admin.listOffsets(ends).all().get().size() == partitions);
    }

    /** Whether all replicas are in sync and the preferred ones lead, so that no leader moves during a step. */
    private boolean isSettled() throws Exception {
        var topic = admin.describeTopics(List.of(topic())).allTopicNames().get().get(topic());
        return topic.partitions().stream()
                .allMatch(each -> each.isr().size() == NODES && each.replicas().get(0).equals(each.leader()));
    }

    private static void await(String what, Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + AWAIT_TIMEOUT.toNanos();
        while (System.nanoTime() - deadline < 0) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (ExecutionException e) {
                requireRetriable(e);
            }
            Thread.sleep(500);
        }
        throw new IllegalStateException(what + " has taken more than " + AWAIT_TIMEOUT);
    }

    private static void requireRetriable(ExecutionException failure) throws ExecutionException {
        if (!(failure.getCause() instanceof RetriableException)) {
            throw failure;
        }
    }

    private Step produceWithKafka(Workload workload, int millis) throws Exception {
        Properties config = kafkaSettings();
        config.put("batch.size", workload.batch());
        config.put("max.request.size", 2 * Math.max(workload.batch(), 1 << 20));
        if (workload.rate() > 0) {
            config.put("linger.ms", 0);
        }
        String topic = topic();
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            return workload.send(millis, (key, value, done) -> producer.send(
                    new ProducerRecord<>(topic, key, value), (metadata, failure) -> done.accept(failure)));
        }
    }

    private Step produceWithSdk(Workload workload, int millis) throws Exception {
        String topic = topic();
        try (var client = connect();
                var producer = client.producer(Serdes.bytes(), Serdes.bytes())
                        .batchBytes(workload.batch())
                        .build()) {
            Step step = workload.send(millis, (key, value, done) -> producer
                    .send(io.raftlog.client.ProducerRecord.of(topic, key, value))
                    .whenComplete((metadata, failure) -> done.accept(failure)));
            producer.flush();
            return step;
        }
    }

    private Step consumeWithKafka(int millis) throws Exception {
        var all = kafkaPartitions();
        Properties config = kafkaSettings();
        // The defaults would hold Kafka's consumer back, and flatter the SDK.
        config.put("max.poll.records", 5_000);
        config.put("receive.buffer.bytes", -1);
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(all);
            return read(
                    millis,
                    consumer.endOffsets(all),
                    () -> all.forEach(each -> consumer.seek(each, 0)),
                    values -> consumer.poll(POLL_TIMEOUT).forEach(record -> values.accept(record.value())));
        }
    }

    private Step consumeWithSdk(int millis) throws Exception {
        try (var client = connect();
                var consumer = client.consumer(Serdes.bytes(), Serdes.bytes()).build()) {
            consumer.assignTopic(topic());
            var all = consumer.assignment();
            return read(
                    millis,
                    consumer.endOffsets(all),
                    () -> all.forEach(each -> consumer.seek(each, 0)),
                    values -> consumer.poll(POLL_TIMEOUT).forEach(record -> values.accept(record.value())));
        }
    }

    private static Step read(int millis, Map<?, Long> endOffsets, Runnable rewind, Consumer<Consumer<byte[]>> poll) {
        long stored = endOffsets.values().stream().mapToLong(Long::longValue).sum();
        var step = new Step(millis);
        while (!step.isOver(System.nanoTime())) {
            rewind.run();
            var values = new Values();
            while (values.count < stored && !step.isOver(System.nanoTime())) {
                long before = values.bytes;
                poll.accept(values);
                step.count(System.nanoTime(), values.bytes - before);
            }
        }
        return step;
    }

    private Properties kafkaSettings() throws Exception {
        var config = new Properties();
        try (var in = Files.newBufferedReader(settings.resolve("kafka.properties"))) {
            config.load(in);
        }
        return config;
    }

    private RaftlogClient connect() throws Exception {
        return RaftlogClient.connect(
                Profile.read(settings.resolve("sdk.properties")).clientConfig());
    }

    /** Counts the values that a consumer returns. */
    private static final class Values implements Consumer<byte[]> {
        long count;
        long bytes;

        /** Kafka's consumer copies each value. This field keeps the compiler from omitting the SDK's copy. */
        byte[] last;

        @Override
        public void accept(byte[] value) {
            count++;
            bytes += value.length;
            last = value;
        }
    }

    private interface Sender {
        /** @param done gets null when the record is acknowledged, or else the failure */
        void send(byte[] key, byte[] value, Consumer<Throwable> done);
    }

    /** @param keys the number of different keys; 0 for records without a key */
    private record Workload(int size, int batch, int keys, int rate) {
        /** At a fixed rate, latency counts from the time at which a record was due, so a stall hides nothing. */
        Step send(int millis, Sender sender) {
            var random = new Random(0);
            byte[] value = new byte[size];
            random.nextBytes(value);
            var step = new Step(millis);
            long start = System.nanoTime();
            for (long sent = 0; ; sent++) {
                long due = rate == 0 ? System.nanoTime() : start + sent * 1_000_000_000 / rate;
                if (step.isOver(due)) {
                    return step;
                }
                while (rate > 0 && due - System.nanoTime() > 0) {
                    LockSupport.parkNanos(due - System.nanoTime());
                }
                byte[] key = keys == 0
                        ? null
                        : ByteBuffer.allocate(Integer.BYTES)
                                .putInt(random.nextInt(keys))
                                .array();
                sender.send(key, value, failure -> step.completed(this, due, failure));
            }
        }
    }

    /** One measurement. It follows a lead-in of a quarter of its length, in which the client connects. Thread-safe. */
    private static final class Step {
        private final long start;
        private final long end;
        private final LongAdder allBytes = new LongAdder();
        private final LongAdder measuredBytes = new LongAdder();
        private final ConcurrentHistogram latencies = new ConcurrentHistogram(3);
        private final AtomicReference<Throwable> failure = new AtomicReference<>();

        Step(int millis) {
            start = System.nanoTime() + MILLISECONDS.toNanos(millis / 4);
            end = start + MILLISECONDS.toNanos(millis);
        }

        boolean isOver(long now) {
            return now - end >= 0;
        }

        void count(long now, long bytes) {
            allBytes.add(bytes);
            if (now - start >= 0 && !isOver(now)) {
                measuredBytes.add(bytes);
            }
        }

        void completed(Workload workload, long due, Throwable thrown) {
            if (thrown != null) {
                failure.compareAndSet(null, thrown);
                return;
            }
            long now = System.nanoTime();
            count(now, workload.size());
            if (workload.rate() > 0 && due - start >= 0) {
                latencies.recordValue(now - due);
            }
        }

        String result() {
            if (failure.get() != null) {
                throw new IllegalStateException("a record was not acknowledged", failure.get());
            }
            return "{\"bytes\": %s, \"mb_s\": %s, \"p50_ms\": %s, \"p99_ms\": %s}"
                    .formatted(
                            allBytes.sum(),
                            measuredBytes.sum() * 1e3 / (end - start),
                            latencies.getValueAtPercentile(50) / 1e6,
                            latencies.getValueAtPercentile(99) / 1e6);
        }
    }
}
