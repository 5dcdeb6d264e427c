package io.raftlog.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingInt;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serde;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.DeadRecords;
import io.raftlog.examples.support.Json;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.model.TopicPartition;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests that each example does what the README claims, also when a node is killed. */
@Slow("starts each example as a process, and heals the cluster after each")
@RaftlogCluster
class ExamplesTest {
    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final Serde<JsonNode> JSON = Json.serde(JsonNode.class);
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @LongRunning("several workers and a failover; QueueTest has these faults in CI")
    @Test
    void everyJobButThePoisonIsDoneAlthoughAWorkerAndANodeAreKilled(ClusterControl cluster, RaftlogClient client)
            throws Exception {
        try (var jobs = Program.start("jobs", cluster.bootstrapServers())) {
            jobs.awaitLine("/30.png");
            cluster.killLeader("uploads", 0);
            jobs.awaitEnd(0);

            assertThat(jobs.awaitLine("a worker has crashed")).endsWith("status 137");
            assertThat(jobs.awaitLine("/0.png")).doesNotEndWith("delivery 1");
            assertThat(jobs.awaitLine("jobs are done")).startsWith("399 of 400");
            assertThat(client.admin()
                            .deadRecords("thumbnails", new TopicPartition("uploads", 0))
                            .get())
                    .map(DeadRecords::firstOffset)
                    .containsExactly(7L);
        }
    }

    @LongRunning("several services and a failover; ScenarioTest checks transactions in CI")
    @Test
    void everyOrderIsReservedOnceAlthoughInventoryCrashes(ClusterControl cluster, RaftlogClient client)
            throws Exception {
        try (var checkout = Program.start("checkout", cluster.bootstrapServers())) {
            checkout.awaitLine("e-mail goes down");
            cluster.killLeader("checkouts", 0);
            checkout.awaitEnd(0);

            var sold = orders(checkout, "shop");
            assertThat(sold).hasSize(48);
            for (String service : List.of("shipping", "inventory", "e-mail", "loyalty")) {
                assertThat(orders(checkout, service)).as(service).hasSameElementsAs(sold);
            }
            assertThat(checkout.awaitLine("inventory has crashed")).endsWith("status 137.");
            assertThat(orders(checkout, "inventory"))
                    .as("repeated after the crash")
                    .hasSizeGreaterThan(48);
            var checkouts = values(client, "checkouts");
            assertThat(values(client, "reservations")).hasSize(48).containsExactlyInAnyOrderElementsOf(checkouts);
            checkouts.stream()
                    .collect(groupingBy(
                            order -> order.get("item").asString(),
                            summingInt(order -> order.get("quantity").asInt())))
                    .forEach((item, sum) -> assertThat(checkout.printed())
                            .anyMatch(line -> line.endsWith("sold " + sum + " " + item + ", reserved " + sum)));
            checkout.awaitLine("48 orders, 48 reservations: exactly once");
        }
    }

    @Test
    void everyRowOfTheShopArrivesInTheWarehouse(ClusterControl cluster, RaftlogClient client) throws Exception {
        try (var connect = Program.start("connect", cluster.kafkaServers())) {
            connect.awaitLine("warehouse.db  order 1:");
            cluster.killLeader("shop.orders", 0);
            try (var shop = database("shop.db");
                    var warehouse = database("warehouse.db");
                    var statement = shop.createStatement()) {
                // Ten rows, so that some are in the partition whose leader was killed.
                for (int quantity = 1; quantity <= 10; quantity++) {
                    statement.execute("INSERT INTO orders VALUES (NULL, 'o''hara, \"jo\"', " + quantity + ", 'a/b')");
                }
                var inserted = rows(shop, "id, customer, quantity, item");

                await().atMost(DEADLINE)
                        .untilAsserted(() -> assertThat(rows(warehouse, "id, customer, quantity, item"))
                                .containsAll(inserted));
                var stored = rows(warehouse, "id, partition, offset");
                assertThat(records(client, "shop.orders"))
                        .map(record -> record.value().get("id") + "|" + record.partition() + "|" + record.offset())
                        .containsAll(stored);
            }
        }
    }

    /** Both clients, each with an example that serves a page. The others find their cluster in the same way. */
    @Test
    void withoutAClusterAnExamplePrintsOneLine() throws Exception {
        try (var rides = Program.start("rides", "127.0.0.1:1");
                var analytics = Program.start("analytics", "127.0.0.1:1")) {
            for (var program : List.of(rides, analytics)) {
                program.awaitEnd(1);

                assertThat(program.printed())
                        .filteredOn(line -> !line.contains("Picked up")) // The JVM reports JAVA_TOOL_OPTIONS.
                        .containsExactly(
                                "no node responds at 127.0.0.1:1; start a cluster first: ./raftlog local start");
            }
        }
    }

    @LongRunning("a whole ride in real time; RidesProperties runs in CI")
    @Test
    void theRideArrivesAlthoughTheLeaderOfItsPositionsIsKilled(ClusterControl cluster, RaftlogClient client)
            throws Exception {
        try (var rides = Program.start("rides", cluster.bootstrapServers(), "0");
                var stranger = client.producer(Serdes.string(), Serdes.string()).build()) {
            String page = page(rides);
            await().atMost(DEADLINE).until(() -> state(page).path("drivers").has("dora"));
            cluster.killLeader("driver-positions", Utils.toPositive(Utils.murmur2("dora".getBytes(UTF_8))) % 3);
            long killedMs = System.currentTimeMillis();
            rides.awaitLine("skipped "
                    + stranger.send("driver-positions", "dora", "not JSON").get());

            var arrived = await().atMost(DEADLINE).until(() -> state(page), state -> {
                var dora = state.at("/drivers/dora");
                return dora.path("atMs").asLong() > killedMs && dora.path("x").asDouble() == 5;
            });

            assertThat(arrived.get("failed").asLong()).isZero();
            assertThat(arrived.get("acknowledged").asLong()).isPositive();
            assertThat(arrived.get("ignored").asLong()).isPositive();
        }
    }

    @LongRunning("runs a browser")
    @Test
    void aBrowserDrawsTheMap(ClusterControl cluster, @TempDir Path profile) throws Exception {
        Path browser = browser();
        try (var rides = Program.start("rides", cluster.bootstrapServers(), "0")) {
            String page = page(rides);
            await().atMost(DEADLINE).until(() -> state(page).path("drivers").size() == 25);

            assertThat(drawn(browser, profile, page))
                    .containsPattern("<g class=\"driver dora\" style=\"transform: translate\\([0-9.]+px, [0-9.]+px\\)")
                    .containsPattern(">southwest ×[0-9.]+<");
        }
    }

    @LongRunning("runs Kafka Streams")
    @Test
    void everyVisitIsCountedAndAKilledNodeIsNoted(ClusterControl cluster, RaftlogClient client) throws Exception {
        try (var analytics = Program.start("analytics", cluster.kafkaServers(), "0")) {
            String page = page(analytics);
            int killed = killAfterTheFirstCounts(cluster, page);

            var written = new HashMap<String, Long>();
            records(client, "visits")
                    .forEach(visit ->
                            written.merge(window(visit.timestamp() / 2_000 * 2_000, visit.value()), 1L, Long::sum));

            await().atMost(DEADLINE).untilAsserted(() -> {
                var state = state(page);
                var counted = new HashMap<String, Long>();
                state.path("counts")
                        .forEach(count -> counted.put(
                                window(count.get("startMs").asLong(), count),
                                count.get("visits").asLong()));
                assertThat(written)
                        .isNotEmpty()
                        .allSatisfy((visit, times) -> assertThat(counted.getOrDefault(visit, 0L))
                                .as(visit)
                                .isGreaterThanOrEqualTo(times));
                assertThat(state.get("failed").asLong()).isZero();
                assertThat(state.get("nodes"))
                        .hasSize(3)
                        .allMatch(node ->
                                node.get("up").asBoolean() == (node.get("id").asInt() != killed));
            });
        }
    }

    @LongRunning("runs Kafka Streams and a browser")
    @Test
    void aBrowserDrawsTheVisitsAndMarksAKilledNode(ClusterControl cluster, @TempDir Path profile) throws Exception {
        Path browser = browser();
        try (var analytics = Program.start("analytics", cluster.kafkaServers(), "0")) {
            String page = page(analytics);
            int killed = killAfterTheFirstCounts(cluster, page);

            await().atMost(DEADLINE)
                    .untilAsserted(() -> assertThat(drawn(browser, profile, page))
                            .containsPattern("<rect class=\"window[ a-z]*\" x=\"[0-9.]+\" y=\"[0-9.]+\"")
                            .containsPattern(">\\d\\d:\\d\\d:\\d\\d</text>")
                            .contains(
                                    "<span>DE</span>",
                                    ">node " + killed + " down</text>",
                                    "Node " + killed + " <b>✕ down"));
        }
    }

    private static int killAfterTheFirstCounts(ClusterControl cluster, String page) {
        await().atMost(DEADLINE)
                .until(
                        () -> state(page),
                        state -> !state.path("counts").isEmpty()
                                && !state.path("nodes").isEmpty());
        return cluster.killLeader("visits", 0);
    }

    private static String window(long startMs, JsonNode visit) {
        return startMs + " " + visit.get("page") + " " + visit.get("country");
    }

    @LongRunning("runs Kafka Streams twice")
    @Test
    void theChartsOfTheSongsAreRestoredFromTheLog(ClusterControl cluster, RaftlogClient client) throws Exception {
        long before;
        try (var songs = Program.start("songs", cluster.kafkaServers())) {
            await().atMost(DEADLINE).until(() -> plays(songs).max().orElse(0) > 0);
            cluster.killLeader("plays", 0);
            long whenKilled = plays(songs).max().orElseThrow();
            await().atMost(DEADLINE).until(() -> plays(songs).max().orElseThrow() > whenKilled + 100);
            before = plays(songs).max().orElseThrow();
            songs.awaitLine("24/7 (");
            songs.close();

            assertThat(songs.printed())
                    .filteredOn(line -> line.contains("starting"))
                    .hasSize(1);
            assertThat(values(client, "plays")).isNotEmpty().allMatch(play -> play.has("songId"));
        }
        try (var again = Program.start("songs", cluster.kafkaServers())) {
            await().atMost(DEADLINE).until(() -> plays(again).findFirst().isPresent());

            assertThat(plays(again).findFirst().orElseThrow()).isGreaterThanOrEqualTo(before);
        }
    }

    /** Returns the total play counts that the program has printed, one per second. */
    private static LongStream plays(Program songs) {
        return songs.printed().stream()
                .filter(line -> line.contains(" plays "))
                .mapToLong(line -> Long.parseLong(line.strip().split(" ")[0]));
    }

    @LongRunning("needs Python with a Kafka client")
    @Test
    void pythonWritesAndReads(ClusterControl cluster) throws Exception {
        writesAndReads(
                "/usr/bin/python3 -c 'import kafka'",
                "/usr/bin/python3",
                "other-languages/pages.py",
                cluster.kafkaServers());
    }

    @LongRunning("needs Node.js with a Kafka client")
    @Test
    void javaScriptWritesAndReads(ClusterControl cluster) throws Exception {
        writesAndReads("node -e 'require(\"kafkajs\")'", "node", "other-languages/pages.js", cluster.kafkaServers());
    }

    private static void writesAndReads(String library, String... command) throws Exception {
        var found =
                Program.withLibraries("sh", "-c", library + " >/dev/null 2>&1").start();
        assumeTrue(found.waitFor() == 0, () -> "this fails here: " + library + "; see .ci/install");

        try (var program = Program.of(command)) {
            program.awaitLine("ann saw /home");
            program.awaitEnd(0);
        }
    }

    /** Returns the ids of the orders that a service has printed, with repetitions. */
    private static List<String> orders(Program checkout, String service) {
        Pattern line = Pattern.compile(service + " +order (\\w+): .+");
        return checkout.printed().stream()
                .map(line::matcher)
                .filter(Matcher::matches)
                .map(found -> found.group(1))
                .toList();
    }

    /** Reads a topic up to its present end. */
    private static List<ConsumerRecord<String, JsonNode>> records(RaftlogClient client, String topic) {
        var records = new ArrayList<ConsumerRecord<String, JsonNode>>();
        try (var consumer = client.consumer(Serdes.string(), JSON).build()) {
            consumer.assignTopic(topic);
            var ends = consumer.endOffsets(consumer.assignment());
            await().atMost(DEADLINE).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                return ends.keySet().stream()
                        .allMatch(partition -> consumer.position(partition) >= ends.get(partition));
            });
        }
        return records;
    }

    private static List<JsonNode> values(RaftlogClient client, String topic) {
        return records(client, topic).stream().map(ConsumerRecord::value).toList();
    }

    private static Connection database(String file) throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:target/connect/" + file + "?busy_timeout=60000");
    }

    /** Returns each row of the table of orders as one text. */
    private static List<String> rows(Connection database, String columns) throws SQLException {
        var rows = new ArrayList<String>();
        try (var statement = database.createStatement();
                var row = statement.executeQuery("SELECT concat_ws('|', " + columns + ") FROM orders")) {
            while (row.next()) {
                rows.add(row.getString(1));
            }
        }
        return rows;
    }

    private static String page(Program program) {
        return program.awaitLine("open http").substring("open ".length());
    }

    private static JsonNode state(String page) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(page + "/state")).build();
        return JSON.deserialize(
                "", List.of(), HTTP.send(request, BodyHandlers.ofByteArray()).body());
    }

    private static Path browser() {
        var browser = Stream.of("chromium", "chromium-browser", "google-chrome")
                .flatMap(name -> Stream.of(System.getenv("PATH").split(File.pathSeparator))
                        .map(folder -> Path.of(folder, name)))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(browser.isPresent(), "neither chromium nor google-chrome is on the PATH");
        return browser.get();
    }

    /** Returns the page's document after its scripts have run. */
    private static String drawn(Path browser, Path profile, String page) throws IOException {
        var process = new ProcessBuilder(
                        browser.toString(),
                        "--headless",
                        // Chromium refuses to run as root unless its sandbox is disabled.
                        System.getProperty("user.name").equals("root") ? "--no-sandbox" : "--incognito",
                        "--user-data-dir=" + profile,
                        "--virtual-time-budget=2000",
                        "--dump-dom",
                        page)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        return new String(process.getInputStream().readAllBytes(), UTF_8);
    }
}
