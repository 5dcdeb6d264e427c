package io.raftlog.tools.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.protocol.Names;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests that commands, metrics, backups and the node's log handle any id, offset and timestamp that Kafka clients can
 * write.
 */
@Slow("runs about a hundred commands")
@Timeout(value = 3, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KafkaClientsDataTest {
    private static final int FIRST_PORT = TestPorts.nextCluster();
    private static final Duration DEADLINE = Duration.ofMinutes(1);
    private static final String FORGED = "\n2030-01-01T00:00:00.000Z ERROR [main] forged: ";
    private static final String HOSTILE = "a/b 'c'\u001b[2J\u009b\u202e\r" + FORGED + "%s{}";
    private static final String RAW_CONTROL = "[\\p{Cc}\\u202e&&[^\\n\\t]]";
    private static final List<String> PIECES = List.of(
            "shop",
            ":",
            "#",
            "/",
            "..",
            " ",
            "\"",
            "'",
            "\\",
            "%",
            "{}",
            "$(id)",
            "@",
            "-",
            "\0",
            "\t",
            "\u001b[31m",
            "\u00fc",
            "\ud83d\ude00",
            FORGED);
    private static final List<Long> OFFSETS = List.of(0L, 1L, 3L, 99L, 1L << 40, Long.MAX_VALUE);

    @TempDir
    private static Path folder;

    private static LocalCluster cluster;

    private final Random random = new Random(1);

    @BeforeAll
    static void start() {
        cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(FIRST_PORT));
        cluster.start();
    }

    @AfterAll
    static void destroy() {
        cluster.destroy();
    }

    @LongRunning("dozens of commands for each group")
    @Test
    void groupsWithAnyIdAndOffsetAreShownBackedUpRestoredAndDeleted() throws Exception {
        run("topic", "create", "orders", "-p", "1");
        runWithInput("a\nb\nc\n", "produce", "orders");
        var orders = new TopicPartition("orders", 0);
        Set<String> ids =
                new LinkedHashSet<>(List.of("", " ", "shop:orders", "..", "@@a", "x".repeat(Names.MAX_ID_BYTES)));
        Stream.generate(this::text).limit(10).forEach(ids::add);
        Map<String, Map<TopicPartition, OffsetAndMetadata>> committed = new HashMap<>();
        try (Admin kafka = Admin.create(settings())) {
            for (String id : ids) {
                String metadata = random.nextBoolean() ? text() : "\u20ac".repeat(4096);
                var offsets =
                        Map.of(orders, new OffsetAndMetadata(OFFSETS.get(committed.size() % OFFSETS.size()), metadata));
                kafka.alterConsumerGroupOffsets(id, offsets).all().get();
                committed.put(id, offsets);
            }

            assertThat(texts(run("group", "lag", "-o", "json"), "groupId")).containsAll(ids);
            assertThat(run("group", "list") + run("group", "lag")).doesNotContain(FORGED);
            await().atMost(DEADLINE)
                    .untilAsserted(() -> assertThat(metrics())
                            .contains(ids.stream()
                                    .map(KafkaClientsDataTest::lagMetric)
                                    .toList()));
            run("backup", "--to", "backups", "-t", "orders");
            for (String id : ids) {
                run("group", "describe", "--", id);
                run("group", "history", "--", id);
                run("group", "reset-offsets", "--to", "2", "--apply", "--", id);
                run("group", "undo", "--apply", "--", id);
                run("group", "delete", "--yes", "--", id);
            }
            run("topic", "delete", "orders", "--yes");
            run("restore", "backups", "--apply");

            for (String id : ids) {
                assertThat(kafka.listConsumerGroupOffsets(id)
                                .partitionsToOffsetAndMetadata()
                                .get())
                        .isEqualTo(committed.get(id));
            }
        }
    }

    @Test
    void membersAndTransactionsWithAnyIdAreShownAndLoggedSafely() throws Exception {
        run("topic", "create", "visits", "-p", "1");
        try (var consumer = new KafkaConsumer<>(
                        settings("group.id", HOSTILE, "client.id", HOSTILE),
                        new StringDeserializer(),
                        new StringDeserializer());
                var producer = new KafkaProducer<>(
                        settings("transactional.id", HOSTILE), new StringSerializer(), new StringSerializer())) {
            consumer.subscribe(List.of("visits"));
            await().atMost(DEADLINE).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100));
                return !consumer.assignment().isEmpty();
            });
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("visits", "open")).get();

            assertThat(List.of(
                            run("group", "describe", HOSTILE),
                            run("group", "members", HOSTILE, "-o", "wide"),
                            run("transaction", "list"),
                            run("transaction", "describe", HOSTILE),
                            run("transaction", "abort", HOSTILE, "--yes")))
                    .allSatisfy(stdout ->
                            assertThat(stdout).contains(Names.escaped(HOSTILE)).doesNotContain(FORGED));
            assertThat(texts(run("group", "members", HOSTILE, "-o", "json"), "clientId"))
                    .containsExactly(HOSTILE);
        }

        try (Stream<Path> files = Files.walk(folder.resolve("cluster"))) {
            String log = Files.readString(
                    files.filter(file -> file.endsWith("node.log")).findFirst().orElseThrow());
            assertThat(log.lines().filter(line -> line.contains("forged") || line.contains("a/b")))
                    .isNotEmpty()
                    .allSatisfy(line ->
                            assertThat("\n" + line).doesNotContain(FORGED).doesNotContainPattern(RAW_CONTROL));
        }
    }

    @Test
    void recordsWithAnyTimestampAndHeaderAreCopiedAndRestored() {
        for (String topic : List.of("events", "copies")) {
            run(
                    "topic",
                    "create",
                    topic,
                    "-p",
                    "1",
                    "-c",
                    "retention.ms=-1",
                    "-c",
                    "message.timestamp.after.max.ms=" + Long.MAX_VALUE);
        }
        List<Long> timestamps = List.of(-1L, 0L, Long.MAX_VALUE, -1L, 1L << 50, 1L);
        try (var producer = new KafkaProducer<>(settings(), new StringSerializer(), new StringSerializer())) {
            for (Long timestamp : timestamps) {
                // Override timestamp(), because the constructor rejects -1, which clients in other languages can write.
                var record = new ProducerRecord<>("events", text(), text()) {
                    @Override
                    public Long timestamp() {
                        return timestamp;
                    }
                };
                record.headers()
                        .add("", null)
                        .add(text(), new byte[] {(byte) 0xff})
                        .add(text(), new byte[0]);
                producer.send(record);
            }
        }
        String written = records("events");

        runWithInput(run("consume", "events", "-e", "-o", "jsonl"), "produce", "copies", "--input-format", "jsonl");
        run("backup", "--to", "records", "-t", "events");
        run("topic", "delete", "events", "--yes");
        run("restore", "records", "--apply");

        assertThat(run("consume", "copies", "-e", "-g", "copy:reader #1", "-f", "%d\\n")
                        .lines()
                        .map(Long::valueOf))
                .isEqualTo(timestamps);
        assertThat(List.of(records("copies"), records("events"))).containsOnly(written);
        run("topic", "describe", "events");
    }

    @Test
    void aRefusedGroupDoesNotStopTheRestoreOfOthers() throws Exception {
        run("topic", "create", "bills", "-p", "1");
        runWithInput("a\n", "produce", "bills");
        run("consume", "bills", "-n", "1", "-g", "first");
        run("consume", "bills", "-n", "1", "-g", "second");
        run("backup", "--to", "bills", "-t", "bills");
        run("topic", "delete", "bills", "--yes");
        try (Stream<Path> files = Files.walk(folder.resolve("bills"))) {
            Path manifest = files.filter(file -> file.endsWith("backup.json"))
                    .findFirst()
                    .orElseThrow();
            // Only a manifest of 0.10.0, which has no checksum, can have a wrong offset.
            var old = (ObjectNode) new ObjectMapper().readTree(manifest);
            old.remove(List.of("checksum", "coverage"));
            Files.writeString(manifest, old.toString().replaceFirst("\"offset\": ?1", "\"offset\": -5"));
        }
        TestStdio stdio = stdio("");

        assertThat(stdio.run("restore", "bills", "--apply")).isEqualTo(1);

        assertThat(stdio.stderr())
                .contains("restored, except for", "group \"first\": RL-")
                .doesNotContain("second");
        assertThat(texts(run("group", "lag", "second", "-o", "json"), "committed"))
                .containsExactly("1");
    }

    @Test
    void anEmptyValueBeforeCrLfIsATombstone() {
        run("topic", "create", "keys", "-p", "1");

        runWithInput("a:\r\nb:\nc:v\r\n", "produce", "keys", "--key-separator", ":", "-Z");

        assertThat(run("consume", "keys", "-e", "-f", "%k %V\\n")).isEqualTo("a -1\nb -1\nc 2\n");
    }

    @Test
    void anEmptyGroupIdIsAUsageError() {
        TestStdio stdio = stdio("");

        assertThat(stdio.run("consume", "orders", "-g", "")).isEqualTo(2);
        assertThat(stdio.stderr()).startsWith("raftlog: -g is empty");
    }

    private String text() {
        return random.ints(1 + random.nextInt(6), 0, PIECES.size())
                .mapToObj(PIECES::get)
                .collect(Collectors.joining());
    }

    private static String records(String topic) {
        return run("consume", topic, "-e", "-f", "%o %d %k{hex} %v{hex} %h{ %k{hex}=%V:%v{hex}}\\n");
    }

    private static List<String> texts(String json, String field) {
        return Json.read(json.getBytes(UTF_8)).findValues(field).stream()
                .map(JsonNode::asString)
                .toList();
    }

    /**
     * Returns the prefix of the group's line in the lag metric. For a long group id, the prefix ends before the hash in
     * the label.
     */
    private static String lagMetric(String group) {
        String label = group.length() > Names.MAX_LENGTH
                ? group.substring(0, 200) + "..."
                : group.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + "\",";
        return "raftlog_group_lag_records{cluster=\"" + cluster.clusterId() + "\",group=\"" + label;
    }

    private static String metrics() throws Exception {
        try (InputStream page = URI.create("http://" + cluster.node(1).httpAddress() + "/metrics")
                .toURL()
                .openStream()) {
            return new String(page.readAllBytes(), UTF_8);
        }
    }

    private static Map<String, Object> settings(String... keysAndValues) {
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", cluster.kafkaServers()));
        for (int i = 0; i < keysAndValues.length; i += 2) {
            settings.put(keysAndValues[i], keysAndValues[i + 1]);
        }
        return settings;
    }

    private static TestStdio stdio(String input) {
        return TestStdio.create(folder, Map.of("RAFTLOG_BOOTSTRAP", cluster.bootstrapServers()), input);
    }

    private static String run(String... arguments) {
        return runWithInput("", arguments);
    }

    /**
     * Runs a command and asserts that it succeeds. Also asserts that non-JSON output contains no control characters.
     */
    private static String runWithInput(String input, String... arguments) {
        TestStdio stdio = stdio(input);
        assertThat(stdio.run(arguments)).as(stdio::stderr).isZero();
        if (Stream.of(arguments).noneMatch(argument -> argument.startsWith("json"))) {
            assertThat(stdio.stdout() + stdio.stderr()).doesNotContainPattern(RAW_CONTROL);
        }
        return stdio.stdout();
    }
}
