package io.raftlog.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.OnTruncated;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.Tls;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.common.DaemonThreads;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * The application that runs during all procedures of docs/how-to: Kafka's client and the SDK each run one
 * producer and one group consumer. Both producers write consecutive numbers to all partitions of one topic, and both
 * consumers read everything.
 *
 * <p>For each line on standard input, the program checks all records so far and prints {@value #CHECKED}. Any failure,
 * even of a single send, ends the program, unless it runs with {@link Loss#POSSIBLE}.
 */
final class OperationsClients {
    /** A script that gives the program's user its permissions. */
    static final String ALLOW = "raftlog acl add load all topic '*'; raftlog acl add load all group '*'";

    private static final String CHECKED = "checked";
    private static final String TOPIC = "load";
    private static final int PARTITIONS = 4;
    private static final long SEND_INTERVAL_MS = 100;
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(2);

    /** Whether the procedures may lose records. */
    enum Loss {
        NONE,
        /** Records may be lost, so a check covers only the records that are sent after the check was requested. */
        POSSIBLE
    }

    /** The program, running on a simulated machine. It ends with the machine. */
    record Running(Process process, Path errors) {
        /** Fails unless the clients make progress on every partition, and have lost and duplicated nothing. */
        void check(String step) throws IOException {
            if (process.isAlive()) {
                process.getOutputStream().write('\n');
                process.getOutputStream().flush();
            }
            boolean checked = process.inputReader().lines().anyMatch(CHECKED::equals);
            assertThat(checked)
                    .as("the clients after %s%n%s", step, Files.readString(errors))
                    .isTrue();
        }
    }

    private record Position(int partition, long offset) {}

    /** Sends a record to a partition, and reports the result through {@link Writer#completed}. */
    private interface Sender {
        void send(int partition, String value);
    }

    private OperationsClients() {}

    /** Starts the program against the cluster of rl1, rl2 and rl3, after {@link #ALLOW}. Its standard error goes to {@code folder}. */
    static Running start(NetworkHosts hosts, String machine, Loss loss, Path folder) throws IOException {
        return start(hosts, machine, "rl1:9401,rl2:9401,rl3:9401 rl1:9092,rl2:9092,rl3:9092 " + loss, folder);
    }

    /** Starts the program with the arguments of {@link #main}. The user {@code load} must have its permissions. */
    static Running start(NetworkHosts hosts, String machine, String arguments, Path folder) throws IOException {
        // Like the nodes, clients must not cache the old address of a machine for long.
        String script = "exec \"$JAVA_HOME/bin/java\" -Xmx256m -XX:TieredStopAtLevel=1 -Dsun.net.inetaddr.ttl=5"
                + " -Dnetworkaddress.cache.ttl=5 " + OperationsClients.class.getName()
                + " " + arguments;
        Path errors = folder.resolve("clients.txt");
        ProcessBuilder program = hosts.command(machine, script).redirectError(errors.toFile());
        program.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        return new Running(program.start(), errors);
    }

    /** The arguments are the bootstrap addresses of the SDK and of Kafka's client, a {@link Loss}, and optionally a file with the CAs to trust. */
    public static void main(String[] arguments) throws IOException {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> fail(failure));
        ClusterAuthority authority = ClusterAuthority.read(Path.of("cluster.pem"));
        CertifiedKey user = authority.issueUser("load", Duration.ofDays(1), Instant.now());
        Path trusted = arguments.length > 3
                ? Path.of(arguments[3])
                : Files.writeString(Path.of("trusted.pem"), authority.certificatesPem());
        RaftlogClient client = RaftlogClient.connect(ClientConfig.of(arguments[0])
                .withTls(Tls.trusting(trusted))
                .withCredentials(Credentials.certificate(user.key(), user.chain())));
        client.admin()
                .createTopic(NewTopic.of(TOPIC).withPartitions(PARTITIONS))
                .join();
        Map<String, Object> kafka = Map.ofEntries(
                Map.entry("bootstrap.servers", arguments[1]),
                Map.entry("group.id", "kafka"),
                Map.entry("auto.offset.reset", "earliest"),
                Map.entry("request.timeout.ms", 10_000),
                Map.entry("security.protocol", "SSL"),
                Map.entry("ssl.truststore.type", "PEM"),
                Map.entry("ssl.truststore.certificates", Files.readString(trusted)),
                Map.entry("ssl.keystore.type", "PEM"),
                Map.entry("ssl.keystore.key", user.keyPem()),
                Map.entry("ssl.keystore.certificate.chain", user.chainPem()));
        Loss loss = Loss.valueOf(arguments[2]);
        List<Writer> writers = List.of(sdkWriter(client, loss), kafkaWriter(kafka, loss));
        List<Reader> readers = List.of(sdkReader(client, loss), kafkaReader(kafka, loss));

        var requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        while (requests.readLine() != null) {
            for (Writer writer : writers) {
                // Extend the range by one new record per partition, so that the check proves progress on every
                // partition.
                int sent = writer.sent.get();
                readers.forEach(reader -> reader.check(writer, loss == Loss.NONE ? 0 : sent, sent + PARTITIONS));
            }
            System.out.println(CHECKED);
        }
        System.exit(0);
    }

    private static void fail(Throwable failure) {
        failure.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    private static Writer sdkWriter(RaftlogClient client, Loss loss) {
        var producer = client.producer(Serdes.string(), Serdes.string()).build();
        var writer = new Writer("sdk", loss);
        return writer.start((partition, value) -> producer.send(
                        ProducerRecord.of(TOPIC, "", value).withPartition(partition))
                .whenComplete((written, failure) ->
                        writer.completed(value, partition, failure == null ? written.offset() : -1, failure)));
    }

    private static Writer kafkaWriter(Map<String, Object> settings, Loss loss) {
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var writer = new Writer("kafka", loss);
        return writer.start((partition, value) -> producer.send(
                new org.apache.kafka.clients.producer.ProducerRecord<>(TOPIC, partition, "", value),
                (written, failure) ->
                        writer.completed(value, partition, failure == null ? written.offset() : -1, failure)));
    }

    private static Reader sdkReader(RaftlogClient client, Loss loss) {
        var reader = new Reader("the SDK's consumer", loss);
        DaemonThreads.start("sdk-consumer", () -> {
            var consumer = client.consumer(Serdes.string(), Serdes.string())
                    .group("sdk")
                    .topics(TOPIC)
                    .onTruncated(loss == Loss.NONE ? OnTruncated.FAIL : OnTruncated.EARLIEST)
                    .build();
            while (true) {
                consumer.poll(POLL_TIMEOUT).forEach(it -> reader.received(it.partition(), it.offset(), it.value()));
            }
        });
        return reader;
    }

    private static Reader kafkaReader(Map<String, Object> settings, Loss loss) {
        var reader = new Reader("Kafka's consumer", loss);
        DaemonThreads.start("kafka-consumer", () -> {
            var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
            consumer.subscribe(List.of(TOPIC));
            while (true) {
                consumer.poll(POLL_TIMEOUT).forEach(it -> reader.received(it.partition(), it.offset(), it.value()));
            }
        });
        return reader;
    }

    /** The records that one producer has sent, and the offsets at which they were acknowledged. Thread-safe. */
    private static final class Writer {
        private final String name;
        private final Loss loss;
        private final AtomicInteger sent = new AtomicInteger();
        private final Map<String, Position> acknowledged = new ConcurrentHashMap<>();

        Writer(String name, Loss loss) {
            this.name = name;
            this.loss = loss;
        }

        Writer start(Sender sender) {
            Runnable sendNext = () -> {
                int number = sent.getAndIncrement();
                try {
                    sender.send(number % PARTITIONS, value(number));
                } catch (RuntimeException e) {
                    fail(e);
                }
            };
            Executors.newSingleThreadScheduledExecutor()
                    .scheduleWithFixedDelay(sendNext, 0, SEND_INTERVAL_MS, TimeUnit.MILLISECONDS);
            return this;
        }

        String value(int number) {
            return name + " " + number;
        }

        int number(String value) {
            return Integer.parseInt(value.substring(name.length() + 1));
        }

        void completed(String value, int partition, long offset, @Nullable Throwable failure) {
            if (failure == null) {
                acknowledged.put(value, new Position(partition, offset));
            } else if (loss == Loss.NONE) {
                fail(new AssertionError(value + " was not acknowledged", failure));
            } else {
                System.err.println(value + " was not acknowledged: " + failure);
            }
        }
    }

    /** The log as one consumer has seen it. Thread-safe. */
    private static final class Reader {
        private final String name;
        private final Loss loss;
        private final List<NavigableMap<Long, String>> partitions = IntStream.range(0, PARTITIONS)
                .<NavigableMap<Long, String>>mapToObj(partition -> new ConcurrentSkipListMap<>())
                .toList();

        Reader(String name, Loss loss) {
            this.name = name;
            this.loss = loss;
        }

        /** A group delivers at least once, so an offset may come again after a rebalance, but with the same record. */
        void received(int partition, long offset, @Nullable String value) {
            String before = partitions.get(partition).put(offset, String.valueOf(value));
            if (loss == Loss.NONE) {
                assertThat(before).isIn(null, value);
            }
        }

        /**
         * Waits until the writer's records from {@code first} to {@code end} (exclusive) are acknowledged, and were
         * read at their offsets. Then checks that each partition has its records from {@code first} on in order, with
         * no gap and no duplicate.
         */
        void check(Writer writer, int first, int end) {
            for (int number = first; number < end; number++) {
                String value = writer.value(number);
                awaitCondition("the acknowledgement of " + value, () -> writer.acknowledged.containsKey(value));
                Position at = writer.acknowledged.getOrDefault(value, new Position(0, -1));
                NavigableMap<Long, String> log = partitions.get(at.partition());
                awaitCondition(name + " reads " + value + " at " + at, () -> value.equals(log.get(at.offset())));
            }
            for (int partition = 0; partition < PARTITIONS; partition++) {
                List<String> read = partitions.get(partition).values().stream()
                        .filter(value -> value.startsWith(writer.name) && writer.number(value) >= first)
                        .toList();
                assertThat(read)
                        .as("%s, partition %d", name, partition)
                        .isEqualTo(IntStream.iterate(
                                        first + Math.floorMod(partition - first, PARTITIONS),
                                        number -> number + PARTITIONS)
                                .limit(read.size())
                                .mapToObj(writer::value)
                                .toList());
            }
        }

        private static void awaitCondition(String description, Callable<Boolean> condition) {
            await(description)
                    .pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .pollDelay(Duration.ZERO)
                    .atMost(CHECK_TIMEOUT)
                    .until(condition);
        }
    }
}
