import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.raftlog.client.Profile;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.record.CompressionCodec;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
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
 * topic PARTITIONS                             ends an everyday workload, and replaces the topic with an empty one
 * settle                                       elects the preferred replicas, and waits until all are in sync
 * served                                       waits until every partition has a leader that responds
 * degraded                                     waits until no partition has all replicas in sync
 * busy PARTITIONS                              keeps writing to the first partitions; 0 ends that
 * written                                      waits until each busy partition has taken another record
 * light kafka MILLIS MB_S                      a light writer beside a heavy one; 0 ms last until all replicas are in sync
 * everyday CLIENT MILLIS MODE PRODUCERS CODEC  starts the topic's workload unless it runs, and measures it
 * queue kafka MILLIS WORKERS                   the same, with one producer and the workers of a share group
 * produce CLIENT MILLIS RATE                   a rate of 0 writes as fast as possible
 * consume CLIENT MILLIS ..                     reads the topic again and again
 * </pre>
 *
 * The argument is a directory with the clients' settings, {@code kafka.properties} and {@code sdk.properties}.
 */
public final class Load {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);
    private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(10);
    private static final short NODES = 3;
    private static final int TUNED_VALUE_BYTES = 1024;
    private static final int TUNED_BATCH_BYTES = 64 << 10;
    private static final int HEAVY_VALUE_BYTES = 7_000;
    private static final String LIGHT_TOPIC = "light";

    private final Path settings;
    private final Admin admin;
    private int topics;
    private int partitions;
    private Everyday everyday;
    private Busy busy;

    private Load(Path settings) throws Exception {
        this.settings = settings;
        Properties config = kafkaSettings();
        this.admin = Admin.create(withShortBackoff(config));
        await("the start", () -> admin.describeCluster().nodes().get().size() == NODES);
    }

    /** The default backoff of up to a second would be part of each outage. */
    private static Properties withShortBackoff(Properties config) {
        config.put("retry.backoff.max.ms", 100);
        config.put("reconnect.backoff.max.ms", 100);
        return config;
    }

    public static void main(String[] arguments) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> exit(failure));
        var load = new Load(Path.of(arguments[0]));
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            System.out.println(load.run(line.split(" ")));
        }
    }

    /** The script waits for a reply or the end of this process, which the clients' threads must not delay. */
    private static void exit(Throwable failure) {
        failure.printStackTrace();
        System.exit(1);
    }

    private String run(String[] words) throws Exception {
        switch (words[0]) {
            case "topic" -> replaceTopic(Integer.parseInt(words[1]));
            case "settle" -> settle();
            case "served" -> awaitServed();
            case "degraded" -> await("the loss of a node", () -> inSyncReplicas().allMatch(count -> count < NODES));
            case "busy" -> setBusy(Integer.parseInt(words[1]));
            case "written" -> busy.writeToEach();
            default -> {
                return runStep(words).result();
            }
        }
        return "{}";
    }

    private Step runStep(String[] words) throws Exception {
        boolean sdk = words[1].equals("sdk");
        int millis = Integer.parseInt(words[2]);
        return switch (words[0]) {
            case "everyday" -> {
                if (everyday == null) {
                    everyday = new Everyday(sdk, Mode.valueOf(words[3]), Integer.parseInt(words[4]), words[5], 0);
                }
                yield everyday.measure(millis);
            }
            case "queue" -> {
                if (everyday == null) {
                    everyday = new Everyday(false, Mode.BACKLOG, 1, "none", Integer.parseInt(words[3]));
                }
                yield everyday.measure(millis);
            }
            case "produce" -> {
                var workload = new Workload(Integer.parseInt(words[3]), TUNED_VALUE_BYTES);
                yield sdk ? produceWithSdk(workload, millis) : produceWithKafka(topic(), workload, Step.afterLeadIn(millis));
            }
            case "light" -> writeLightly(millis, Integer.parseInt(words[3]));
            case "consume" -> sdk ? consumeWithSdk(millis) : consumeWithKafka(millis);
            default -> throw new IllegalArgumentException("unknown command " + words[0]);
        };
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
        if (everyday != null) {
            everyday.stop();
            everyday = null;
        }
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

    /** By itself, Kafka returns leadership to a restarted node only every five minutes. */
    private void settle() throws Exception {
        await("the balancing of " + topic(), () -> {
            if (isSettled()) {
                return true;
            }
            admin.electLeaders(ElectionType.PREFERRED, Set.copyOf(kafkaPartitions())).partitions().get();
            return false;
        });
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

    private IntStream inSyncReplicas() throws Exception {
        var topic = admin.describeTopics(List.of(topic())).allTopicNames().get().get(topic());
        return topic.partitions().stream().mapToInt(each -> each.isr().size());
    }

    private void setBusy(int count) throws Exception {
        if (busy != null) {
            busy.stop();
        }
        busy = count == 0 ? null : new Busy(count);
    }

    /** Returns the latency of the light writer, and the bytes of both. */
    private Step writeLightly(int millis, int heavyMegabytes) throws Exception {
        awaitChange(admin.createTopics(List.of(new NewTopic(LIGHT_TOPIC, partitions, NODES))).all(), TopicExistsException.class);
        var light = millis == 0 ? new Step(System.nanoTime(), (int) AWAIT_TIMEOUT.toMillis()) : Step.afterLeadIn(millis);
        var writer = new FutureTask<>(() -> produceWithKafka(LIGHT_TOPIC, new Workload(100, 200), light));
        new Thread(writer).start();
        if (millis == 0) {
            await("the refill", () -> inSyncReplicas().allMatch(count -> count == NODES));
            light.end = System.nanoTime();
        } else if (heavyMegabytes > 0) {
            var heavy = new Workload(heavyMegabytes * 1_000_000 / HEAVY_VALUE_BYTES, HEAVY_VALUE_BYTES);
            light.allBytes.add(produceWithKafka(topic(), heavy, Step.afterLeadIn(millis)).allBytes.sum());
        }
        return writer.get();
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

    private Step produceWithKafka(String topic, Workload workload, Step step) throws Exception {
        Properties config = kafkaSettings();
        config.put("batch.size", TUNED_BATCH_BYTES);
        config.put("max.request.size", 2 << 20);
        if (workload.rate() > 0 && workload.valueBytes() < HEAVY_VALUE_BYTES) {
            config.put("linger.ms", 0);
        }
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            return workload.send(step, (value, done) -> producer.send(
                    new ProducerRecord<>(topic, value), (metadata, failure) -> done.accept(failure)));
        }
    }

    private Step produceWithSdk(Workload workload, int millis) throws Exception {
        String topic = topic();
        try (var client = connect();
                var producer = client.producer(Serdes.bytes(), Serdes.bytes())
                        .batchBytes(TUNED_BATCH_BYTES)
                        .build()) {
            Step step = workload.send(Step.afterLeadIn(millis), (value, done) -> producer
                    .send(io.raftlog.client.ProducerRecord.of(topic, null, value))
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
        var step = Step.afterLeadIn(millis);
        while (!step.isOver(System.nanoTime())) {
            rewind.run();
            var values = new Values();
            while (values.count < stored && !step.isOver(System.nanoTime())) {
                long countBefore = values.count;
                long bytesBefore = values.bytes;
                poll.accept(values);
                step.count(System.nanoTime(), values.count - countBefore, values.bytes - bytesBefore);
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
        void send(byte[] value, Consumer<Throwable> done);
    }

    /** One producer with tuned batches, and records without keys. */
    private record Workload(int rate, int valueBytes) {
        /** At a fixed rate, latency counts from the time at which a record was due, so a stall hides nothing. */
        Step send(Step step, Sender sender) {
            byte[] value = new byte[valueBytes];
            new Random(0).nextBytes(value);
            long start = System.nanoTime();
            for (long sent = 0; ; sent++) {
                long due = rate == 0 ? System.nanoTime() : start + sent * 1_000_000_000 / rate;
                if (step.isOver(due)) {
                    return step;
                }
                while (rate > 0 && due - System.nanoTime() > 0) {
                    LockSupport.parkNanos(due - System.nanoTime());
                }
                sender.send(value, failure -> step.completed(this, due, failure));
            }
        }
    }

    /** One producer that writes to the first partitions of the topic, ten times a second. */
    private final class Busy {
        private final int count;
        private final KafkaProducer<byte[], byte[]> producer;
        private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

        Busy(int count) throws Exception {
            this.count = count;
            Properties config = withShortBackoff(kafkaSettings());
            config.put("delivery.timeout.ms", (int) AWAIT_TIMEOUT.toMillis());
            config.put("max.block.ms", AWAIT_TIMEOUT.toMillis());
            producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
            writeToEach();
            timer.scheduleWithFixedDelay(this::sendToEach, 0, 100, MILLISECONDS);
            Thread.sleep(Everyday.LEAD_IN.toMillis());
        }

        private List<? extends Future<?>> sendToEach() {
            return IntStream.range(0, count)
                    .mapToObj(partition -> producer.send(new ProducerRecord<>(topic(), partition, null, new byte[100])))
                    .toList();
        }

        void writeToEach() throws Exception {
            for (Future<?> sent : sendToEach()) {
                sent.get();
            }
        }

        void stop() throws InterruptedException {
            timer.shutdown();
            timer.awaitTermination(AWAIT_TIMEOUT.toMillis(), MILLISECONDS);
            producer.close();
        }
    }

    /** How each producer of an everyday workload sends. */
    private enum Mode {
        /** As fast as its buffer allows. */
        ASYNCHRONOUS,
        /** The next record follows the acknowledgement of the last. */
        SYNCHRONOUS,
        /** With a fixed pause after each record. */
        PACED,
        /** As fast as the workers of a queue take the records, with a fixed backlog. */
        BACKLOG,
        /** One small transaction after the other. */
        TRANSACTIONAL
    }

    /**
     * Producers with default settings, and one consumer at the tail, each on a thread of its own. They run between the
     * steps too, so that a step sees the steady state. A step counts what the consumer receives.
     */
    private final class Everyday {
        private static final Duration LEAD_IN = Duration.ofSeconds(2);
        private static final Duration PAUSE = Duration.ofMillis(20);
        private static final int TRANSACTION_RECORDS = 3;
        private static final int BACKLOG_RECORDS = 50_000;
        private static final List<byte[]> EVENTS = events();

        private final String topic = topic();
        private final List<Thread> threads = new ArrayList<>();
        private volatile Step step = new Step(System.nanoTime(), 0);
        private final Semaphore backlog = new Semaphore(BACKLOG_RECORDS);
        private volatile boolean running = true;

        /** @param workers the share consumers that take the place of the consumer; 0 for none */
        Everyday(boolean sdk, Mode mode, int producers, String codec, int workers) throws Exception {
            Properties consumerConfig = kafkaSettings();
            if (sdk) {
                threads.add(new Thread(this::consumeWithSdk));
            } else if (workers == 0) {
                consumerConfig.put("isolation.level", "read_committed");
                threads.add(new Thread(() -> consume(consumerConfig)));
            } else {
                var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
                admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, topic), List.of(earliest)))
                        .all()
                        .get();
                consumerConfig.put("group.id", topic);
                IntStream.range(0, workers).forEach(worker -> threads.add(new Thread(() -> work(consumerConfig))));
            }
            for (int i = 0; i < producers; i++) {
                Properties config = kafkaSettings();
                config.put("compression.type", codec);
                if (mode == Mode.TRANSACTIONAL) {
                    config.put("transactional.id", topic + "-" + i);
                }
                threads.add(new Thread(sdk ? () -> produceWithSdk(mode, codec) : () -> produce(config, mode)));
            }
            threads.forEach(Thread::start);
            await("the first record of " + topic, () -> step.allBytes.sum() > 0);
            Thread.sleep(LEAD_IN.toMillis());
        }

        /** JSON events of about 120 bytes. Their ids and times are random, and the other fields repeat. */
        private static List<byte[]> events() {
            var random = new Random(0);
            var shops = List.of("europe/lisbon", "europe/copenhagen", "america/montevideo", "asia/seoul");
            var states = List.of("created", "paid", "packed", "shipped", "delivered", "returned");
            long[] users = random.longs(2_000, 0, 1L << 40).toArray();
            String format = """
                    {"shop":"%s","order":"%012x","at":%d000,"user":"%010x","status":"%s","items":%d}""";
            return Stream.generate(() -> format.formatted(
                            shops.get(random.nextInt(shops.size())),
                            random.nextLong(1L << 48),
                            random.nextLong(1_400_000_000, 1_800_000_000),
                            users[random.nextInt(users.length)],
                            states.get(random.nextInt(states.size())),
                            random.nextInt(1, 20)))
                    .limit(75_000)
                    .map(event -> event.getBytes(StandardCharsets.UTF_8))
                    .toList();
        }

        Step measure(int millis) throws InterruptedException {
            step = new Step(System.nanoTime(), millis);
            Thread.sleep(millis);
            return step;
        }

        void stop() throws InterruptedException {
            running = false;
            for (Thread thread : threads) {
                thread.join();
            }
        }

        private void produce(Properties config, Mode mode) {
            try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
                if (mode == Mode.TRANSACTIONAL) {
                    producer.initTransactions();
                }
                while (running) {
                    switch (mode) {
                        case ASYNCHRONOUS -> send(producer);
                        case SYNCHRONOUS -> send(producer).get();
                        case BACKLOG -> {
                            if (backlog.tryAcquire(POLL_TIMEOUT.toMillis(), MILLISECONDS)) {
                                send(producer);
                            }
                        }
                        case PACED -> {
                            send(producer);
                            Thread.sleep(PAUSE.toMillis());
                        }
                        case TRANSACTIONAL -> {
                            producer.beginTransaction();
                            for (int i = 0; i < TRANSACTION_RECORDS; i++) {
                                send(producer);
                            }
                            producer.commitTransaction();
                        }
                    }
                }
            } catch (ExecutionException | InterruptedException e) {
                exit(e);
            }
        }

        /** Each producer has connections of its own, as Kafka's have. */
        private void produceWithSdk(Mode mode, String codec) {
            try (var client = connect();
                    var producer = client.producer(Serdes.bytes(), Serdes.bytes())
                            .compression(CompressionCodec.valueOf(codec.toUpperCase(Locale.ROOT)))
                            .build()) {
                while (running) {
                    var sent = producer.send(topic, key(), event()).whenComplete((metadata, failure) -> {
                        if (failure != null) {
                            exit(failure);
                        }
                    });
                    if (mode == Mode.SYNCHRONOUS) {
                        sent.get();
                    } else if (mode == Mode.PACED) {
                        Thread.sleep(PAUSE.toMillis());
                    }
                }
            } catch (Exception e) {
                exit(e);
            }
        }

        /** The key is the time of sending, from which the consumer computes the latency. */
        private static byte[] key() {
            return ByteBuffer.allocate(Long.BYTES).putLong(System.nanoTime()).array();
        }

        private static byte[] event() {
            return EVENTS.get(ThreadLocalRandom.current().nextInt(EVENTS.size()));
        }

        private Future<?> send(KafkaProducer<byte[], byte[]> producer) {
            return producer.send(new ProducerRecord<>(topic, key(), event()), (metadata, failure) -> {
                if (failure != null) {
                    exit(failure);
                }
            });
        }

        /** Each poll accepts the records of the one before. */
        private void work(Properties config) {
            try (var worker = new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
                worker.subscribe(List.of(topic));
                while (running) {
                    backlog.release(count(worker.poll(POLL_TIMEOUT)));
                }
            }
        }

        private void consume(Properties config) {
            try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
                consumer.assign(kafkaPartitions());
                while (running) {
                    count(consumer.poll(POLL_TIMEOUT));
                }
            }
        }

        private void consumeWithSdk() {
            try (var client = connect();
                    var consumer = client.consumer(Serdes.bytes(), Serdes.bytes()).build()) {
                consumer.assignTopic(topic);
                while (running) {
                    count(consumer.poll(POLL_TIMEOUT), record -> record.key(), record -> record.value());
                }
            } catch (Exception e) {
                exit(e);
            }
        }

        private int count(ConsumerRecords<byte[], byte[]> records) {
            return count(records, record -> record.key(), record -> record.value());
        }

        private <R> int count(Iterable<R> records, Function<R, byte[]> key, Function<R, byte[]> value) {
            long now = System.nanoTime();
            int count = 0;
            long bytes = 0;
            for (R record : records) {
                count++;
                bytes += value.apply(record).length;
                step.latencies.recordValue(now - ByteBuffer.wrap(key.apply(record)).getLong());
            }
            step.count(now, count, bytes);
            return count;
        }
    }

    /** One measurement. Thread-safe. */
    private static final class Step {
        private final long start;
        private volatile long end;
        private final LongAdder allBytes = new LongAdder();
        private final LongAdder measuredRecords = new LongAdder();
        private final LongAdder measuredBytes = new LongAdder();
        private final ConcurrentHistogram latencies = new ConcurrentHistogram(3);

        Step(long start, int millis) {
            this.start = start;
            this.end = start + MILLISECONDS.toNanos(millis);
        }

        /** A step that follows a lead-in of a quarter of its length, in which the client connects. */
        static Step afterLeadIn(int millis) {
            return new Step(System.nanoTime() + MILLISECONDS.toNanos(millis / 4), millis);
        }

        boolean isOver(long now) {
            return now - end >= 0;
        }

        void count(long now, long records, long bytes) {
            allBytes.add(bytes);
            if (now - start >= 0 && !isOver(now)) {
                measuredRecords.add(records);
                measuredBytes.add(bytes);
            }
        }

        void completed(Workload workload, long due, Throwable thrown) {
            if (thrown != null) {
                exit(thrown);
            }
            long now = System.nanoTime();
            count(now, 1, workload.valueBytes());
            if (workload.rate() > 0 && due - start >= 0) {
                latencies.recordValue(now - due);
            }
        }

        String result() {
            return "{\"bytes\": %s, \"records_s\": %s, \"mb_s\": %s, \"p50_ms\": %s, \"p99_ms\": %s}"
                    .formatted(
                            allBytes.sum(),
                            measuredRecords.sum() * 1e9 / (end - start),
                            measuredBytes.sum() * 1e3 / (end - start),
                            latencyMillis(50),
                            latencyMillis(99));
        }

        private double latencyMillis(int percentile) {
            return latencies.getTotalCount() == 0 ? Double.NaN : latencies.getValueAtPercentile(percentile) / 1e6;
        }
    }
}
