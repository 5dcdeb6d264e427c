package io.raftlog.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.model.TopicPartition;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.io.File;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that each example keeps working when a node is killed. */
@Slow("starts each example as a process, and heals the cluster after each")
@RaftlogCluster
class ExamplesTest {
    private static final Duration DEADLINE = Duration.ofSeconds(90);

    @Test
    void everyServiceSeesEveryOrder(ClusterControl cluster) throws Exception {
        try (var checkout = Program.start("checkout", cluster.bootstrapServers())) {
            checkout.awaitLine("e-mail goes down");
            cluster.killLeader("checkouts", 0);
            checkout.awaitEnd();

            assertThat(orders(checkout, "shop")).hasSize(48);
            assertThat(orders(checkout, "shipping")).isEqualTo(orders(checkout, "shop"));
            assertThat(orders(checkout, "inventory")).isEqualTo(orders(checkout, "shop"));
            assertThat(orders(checkout, "e-mail")).isEqualTo(orders(checkout, "shop"));
            assertThat(orders(checkout, "loyalty")).isEqualTo(orders(checkout, "shop"));
            assertThat(checkout.awaitLine("Ever reserved"))
                    .endsWith(String.valueOf(checkout.printed().stream()
                            .map(Pattern.compile("shop .* buys (\\d+) x (\\w+)")::matcher)
                            .filter(Matcher::matches)
                            .collect(Collectors.toMap(
                                    bought -> bought.group(2),
                                    bought -> Integer.parseInt(bought.group(1)),
                                    Integer::sum,
                                    TreeMap::new))));
        }
    }

    @LongRunning("a whole ride in real time; RidesProperties runs in CI")
    @Test
    void theRideArrivesAlthoughTheLeaderOfItsPositionsIsKilled(ClusterControl cluster) throws Exception {
        try (var rides = Program.start("rides", cluster.bootstrapServers())) {
            rides.awaitLine(" km ");
            cluster.killLeader("driver-positions", Utils.toPositive(Utils.murmur2("dora".getBytes(UTF_8))) % 3);
            rides.awaitLine("dora is here!");
        }
    }

    @LongRunning("runs Kafka Streams")
    @Test
    void everyVisitIsCountedUnderItsPageAndCountry(ClusterControl cluster, RaftlogClient client) throws Exception {
        try (var analytics = Program.start("analytics", cluster.kafkaServers(), "0");
                var visits = client.consumer(Serdes.string(), Serdes.string()).build()) {
            String page = analytics.awaitLine("open http").substring("open ".length());
            await().atMost(DEADLINE).until(() -> !counts(page).isEmpty());
            cluster.killLeader("visits", 0);
            var partition = new TopicPartition("visits", 0);
            long end = visits.endOffsets(Set.of(partition)).get(partition);
            visits.assignTopic("visits");

            var written = new HashMap<String, Long>();
            await().atMost(DEADLINE).until(() -> {
                visits.poll(Duration.ofSeconds(1))
                        .forEach(visit ->
                                written.merge(visit.timestamp() / 5_000 * 5_000 + "," + visit.value(), 1L, Long::sum));
                return visits.position(partition) > end;
            });

            await().atMost(DEADLINE).untilAsserted(() -> {
                var counted = counts(page);
                assertThat(written)
                        .allSatisfy((visit, times) -> assertThat(counted.getOrDefault(visit, 0L))
                                .as(visit)
                                .isGreaterThanOrEqualTo(times));
            });
        }
    }

    @LongRunning("runs Kafka Streams and a browser")
    @Test
    void aBrowserDrawsTheVisits(ClusterControl cluster, @TempDir Path profile) throws Exception {
        var browser = Stream.of("chromium", "chromium-browser", "google-chrome")
                .flatMap(name -> Stream.of(System.getenv("PATH").split(File.pathSeparator))
                        .map(folder -> Path.of(folder, name)))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(browser.isPresent(), "neither chromium nor google-chrome is on the PATH");

        try (var analytics = Program.start("analytics", cluster.kafkaServers(), "0")) {
            String page = analytics.awaitLine("open http").substring("open ".length());
            await().atMost(DEADLINE).until(() -> !counts(page).isEmpty());

            var drawn = new ProcessBuilder(
                            browser.get().toString(),
                            "--headless",
                            // Chromium refuses to run as root unless its sandbox is disabled.
                            System.getProperty("user.name").equals("root") ? "--no-sandbox" : "--incognito",
                            "--user-data-dir=" + profile,
                            "--virtual-time-budget=5000",
                            "--dump-dom",
                            page)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();

            assertThat(new String(drawn.getInputStream().readAllBytes(), UTF_8))
                    .containsPattern("<rect x=\"[0-9.]+\" y=\"[0-9.]+\"")
                    .contains("<span>DE</span>");
        }
    }

    @LongRunning("runs Kafka Streams twice")
    @Test
    void theChartsOfTheSongsAreRestoredFromTheLog(ClusterControl cluster) throws Exception {
        long before;
        try (var songs = Program.start("songs", cluster.kafkaServers())) {
            await().atMost(DEADLINE).until(() -> plays(songs).max().orElse(0) > 0);
            cluster.killLeader("plays", 0);
            long whenKilled = plays(songs).max().orElseThrow();
            await().atMost(DEADLINE).until(() -> plays(songs).max().orElseThrow() > whenKilled + 100);
            before = plays(songs).max().orElseThrow();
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

    /** The data of the page: a count for each window, page and country. */
    private static Map<String, Long> counts(String page) throws Exception {
        var response = HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(URI.create(page + "/counts")).build(), BodyHandlers.ofString());
        return response.statusCode() == 200
                ? response.body()
                        .lines()
                        .collect(Collectors.toMap(
                                line -> line.substring(0, line.lastIndexOf(',')),
                                line -> Long.parseLong(line.substring(line.lastIndexOf(',') + 1))))
                : Map.of();
    }

    @Test
    void everyLineOfTheFileComesOutOfTheTopic(ClusterControl cluster) throws Exception {
        try (var connect = Program.start("connect", cluster.kafkaServers())) {
            connect.awaitLine("line 1,");
            cluster.killLeader("lines", 0);
            long whenKilled = lines(connect).max().orElseThrow();
            await().atMost(DEADLINE).until(() -> lines(connect).max().orElseThrow() > whenKilled + 5);

            long last = lines(connect).max().orElseThrow();
            assertThat(lines(connect).boxed().collect(Collectors.toSet()))
                    .containsAll(LongStream.rangeClosed(1, last).boxed().toList());
        }
    }

    private static LongStream lines(Program connect) {
        return connect.printed().stream()
                .map(Pattern.compile("line (\\d+), .*")::matcher)
                .filter(Matcher::matches)
                .mapToLong(line -> Long.parseLong(line.group(1)));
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
        assumeTrue(
                found.waitFor() == 0,
                () -> "this fails here: " + library + "; see chaos-tests/kafka/install-clients.sh");

        try (var program = Program.of(command)) {
            program.awaitLine("ann saw /home");
            program.awaitEnd();
        }
    }

    private static Set<String> orders(Program checkout, String service) {
        Pattern line = Pattern.compile(service + " +order (\\w+): .+");
        return checkout.printed().stream()
                .map(line::matcher)
                .filter(Matcher::matches)
                .map(found -> found.group(1))
                .collect(Collectors.toSet());
    }
}
