package io.raftlog.tools.console.records;

import static io.raftlog.tools.console.TestConsole.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.raftlog.client.Header;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.tier.Slow;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.cli.Main;
import io.raftlog.tools.cli.TestStdio;
import io.raftlog.tools.console.TestConsole;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Links;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The pages and the HTTP API for records, on a real node. A slow machine only makes a search take more requests. */
@Timeout(value = 3, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Slow("starts a node")
class RecordsTest {
    private static final Duration DEADLINE = Duration.ofMinutes(1);
    private static final Pattern NEXT = Pattern.compile("id=\"continue\"[^>]* hx-get=\"([^\"]+)\"");
    private static final Pattern ROW = Pattern.compile("aria-label=\"Partition (\\d+, offset \\d+)\"");
    private static final Pattern CURSOR = Pattern.compile("name=\"cursor\" value=\"([^\"]+)\"");

    @TempDir
    private static Path folder;

    private static TestConsole console;
    private static HttpServer registry;
    private static String registryUrl;

    @BeforeAll
    static void start() throws Exception {
        registry = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        registry.createContext("/schemas/ids/7", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody()
                    .write("{\"schemaType\":\"PROTOBUF\",\"schema\":\"message Order { optional int32 total = 1; }\"}"
                            .getBytes(UTF_8));
            exchange.close();
        });
        registry.start();
        registryUrl = "http://127.0.0.1:" + registry.getAddress().getPort();
        console = new TestConsole(folder, Map.of("console.schema.registry.url", registryUrl));
    }

    @AfterAll
    static void stop() {
        console.close();
        registry.stop(0);
    }

    @Test
    void valuesAreShownAndFilteredByTheirSchema() throws Exception {
        create("typed", 1);
        // The totals 5 and 120, and a message that is cut off.
        for (String value : List.of("AAAAAAcACAU=", "AAAAAAcACHg=", "AAAAAAcACA==")) {
            write("typed", "{\"valueEncoding\":\"base64\",\"value\":\"" + value + "\"}\n");
        }

        assertThat(text(console.page("/topics/typed/records/0/1")))
                .contains("total", "120", "is decoded by its schema");
        assertThat(text(console.page("/topics/typed/records/0/2")))
                .contains("00 07 00 08", "cannot be read with schema 7");
        assertThat(readAll("typed", "where=/total%3E100"))
                .contains("\\u0007\\u0000\\bx", "not decoded")
                .doesNotContain("\"offset\":0");

        TestStdio run = TestStdio.create(folder, Map.of("RAFTLOG_BOOTSTRAP", console.bootstrapServers()), "");
        assertThat(run.run("consume", "typed", "-e", "-g", "g", "--schema-registry", "http://127.0.0.1:1"))
                .isNotZero();
        assertThat(run.stderr()).contains("cannot get schemas");
        assertThat(run.run(
                        "consume", "typed", "-e", "-g", "g", "--schema-registry", registryUrl, "--where", "/total>100"))
                .isZero();
        assertThat(run.stdout()).isEqualTo("{\"total\":120}\n");
        assertThat(run.stderr()).contains("typed/0@2", "not decoded");
    }

    @Test
    void thePageLeadsThroughEveryMatchOnce() throws Exception {
        create("many", 3);
        write("many", numbered(900));

        for (String order : List.of("newest", "oldest")) {
            String all = allPages("/topics/many/records?order=" + order + "&where=-value%3C600");

            assertThat(rows(all)).hasSize(300).doesNotHaveDuplicates();
            assertThat(text(all)).contains("300 results · searched 900 of 900 offsets");
        }
        assertThat(text(allPages("/topics/many/records?where=absent"))).contains("No record matches");
    }

    @Test
    void anInvalidSearchKeepsItsFormAndSaysWhy() throws Exception {
        create("typos", 1);

        assertThat(console.page("/topics/typos/records?where=author%3Dann"))
                .contains("value=\"author=ann\"", "such as /author");
        assertThat(console.page("/topics/typos/records?from=yesterday")).contains("is not a position");
        assertThat(console.page("/topics/typos/records?partition=1")).contains("RL-1005");
        assertThat(List.of(
                        "filter=a",
                        "limit=0",
                        "order=live",
                        "cursor=1",
                        "cursor=00000000.0",
                        "from=@%2B999999999-01-01"))
                .allSatisfy(query -> assertThat(console.get("/api/topics/typos/records?" + query)
                                .statusCode())
                        .isEqualTo(400));
    }

    @Test
    void aWrittenRecordHasALinkAndItsContentIsInert() throws Exception {
        create("inert", 2);
        String markup = "<img src=x hx-get=/ hx-trigger=load>";
        String value = "{\"id\":9223372036854775807,\n\"html\":\"" + markup + "\"}";

        HttpResponse<String> written = console.post(
                "/topics/inert/records",
                "key",
                markup,
                "value",
                value.replace("\n", "\r\n"),
                "headers",
                markup + ":" + markup,
                "partition",
                "1");

        assertThat(written.headers().firstValue("Location")).contains("/topics/inert/records/1/0");
        assertThat(List.of(console.page("/topics/inert/records/1/0"), allPages("/topics/inert/records")))
                .allSatisfy(page -> assertThat(page)
                        .contains("9223372036854775807", "&lt;img src=x")
                        .doesNotContain(markup));
        HttpResponse<String> download = console.get("/topics/inert/records/1/0/download");
        assertThat(download.body()).isEqualTo(value);
        assertThat(download.headers().firstValue("Content-Disposition").orElseThrow())
                .startsWith("attachment");
        assertThat(console.get("/topics/inert/records/1/1").statusCode()).isEqualTo(404);
    }

    @Test
    void aTombstoneDiffersFromAnEmptyValueAndALongValueIsCut() throws Exception {
        create("kinds", 1);
        String longValue = "x".repeat(Rendered.MAX_BYTES) + "the end";
        console.post("/topics/kinds/records", "tombstone", "on");
        write("kinds", "{\"key\":\"\",\"value\":\"\"}\n{\"value\":\"" + longValue + "\"}");

        assertThat(text(console.page("/topics/kinds/records/0/0"))).contains("Key no key", "Value tombstone");
        assertThat(text(console.page("/topics/kinds/records/0/1"))).contains("Key empty", "Value empty");
        assertThat(console.page("/topics/kinds/records/0/2"))
                .contains("Cut at 64 KiB")
                .doesNotContain("the end");
        assertThat(console.get("/topics/kinds/records/0/2/download").body()).isEqualTo(longValue);
    }

    @Test
    void aTailShowsTheNewestRecordsAndCountsTheOthers() throws Exception {
        create("busy", 1);
        write("busy", numbered(5));
        String cursor = first(CURSOR, console.page("/topics/busy/records?order=live"));
        write("busy", numbered(250));

        String burst = console.page("/topics/busy/records/rows?order=live&cursor=" + cursor);
        String calm = console.page("/topics/busy/records/rows?order=live&cursor=" + first(CURSOR, burst));

        assertThat(rows(burst)).startsWith("0, offset 254").hasSizeLessThanOrEqualTo(100);
        assertThat(text(burst)).contains("Skipped " + (250 - rows(burst).size()) + " older offsets");
        assertThat(text(calm)).isBlank();
    }

    @Test
    void abortedRecordsAreLeftOutAndAnOpenTransactionIsNamed() throws Exception {
        create("tills", 1);
        try (var till = new KafkaProducer<>(
                Map.<String, Object>of(
                        "bootstrap.servers",
                        console.kafkaServers(),
                        "transactional.id",
                        "till",
                        "transaction.timeout.ms",
                        600_000),
                new StringSerializer(),
                new StringSerializer())) {
            till.initTransactions();
            till.beginTransaction();
            till.send(new org.apache.kafka.clients.producer.ProducerRecord<>("tills", "aborted"))
                    .get();
            write("tills", "{\"value\":\"plain\"}");

            assertThat(text(console.page("/topics/tills/records")))
                    .contains("open transaction hides the end of 1 partition");
            till.abortTransaction();
        }

        await().atMost(DEADLINE)
                .untilAsserted(() ->
                        assertThat(rows(allPages("/topics/tills/records"))).containsExactly("0, offset 1"));
        assertThat(console.page("/topics/tills/records/0/0")).contains("was aborted", "/topics/tills/records/0/1");
    }

    @Test
    void whatTheApiReadsCanBeWrittenAgain() throws Exception {
        create("source", 2);
        create("target", 2);
        write("source", """
                {"key":"/w==","keyEncoding":"base64","value":null,"headers":[{"key":"h","value":null}]}
                {"key":"","value":"\\u202e\\u0000€","timestamp":"2020-01-31T12:00:00Z"}
                """ + numbered(20));
        String source = readAll("source", "limit=7");

        assertThat(post("/api/topics/target/records?keep-partitions=true", source)
                        .statusCode())
                .isEqualTo(200);

        assertThat(source).hasLineCount(22).contains("\\u202e");
        assertThat(readAll("target", "order=newest")
                        .replace("\"target\"", "\"source\"")
                        .lines()
                        .map(RecordsTest::stable))
                .containsExactlyInAnyOrderElementsOf(
                        source.lines().map(RecordsTest::stable).toList());
    }

    @Test
    void aCursorFollowsNewRecordsAndReportsDeletedOnes() throws Exception {
        create("followed", 1);
        write("followed", numbered(3));
        String cursor = console.get("/api/topics/followed/records?from=end")
                .headers()
                .firstValue("Raftlog-Cursor")
                .orElseThrow();
        write("followed", numbered(3));
        console.client.admin().trim(new TopicPartition("followed", 0), 5).get();

        List<JsonNode> lines = console.page("/api/topics/followed/records?from=end&cursor=" + cursor)
                .lines()
                .map(line -> Json.read(line.getBytes(UTF_8)))
                .toList();

        assertThat(lines).extracting(line -> line.get("offset").asInt()).containsExactly(3, 5);
        assertThat(lines.get(0).get("skipped").asInt()).isEqualTo(2);
    }

    @Test
    void anInvalidLineWritesNothingAndARefusedRecordIsReportedInItsLine() throws Exception {
        create("strict", 1);

        HttpResponse<String> invalid = post("/api/topics/strict/records", "{\"value\":\"a\"}\n{\"valeu\":\"b\"}");
        HttpResponse<String> partly = post(
                "/api/topics/strict/records?keep-partitions=true",
                "{\"value\":\"a\",\"partition\":7}\n{\"value\":\"b\",\"partition\":0}");

        assertThat(invalid.statusCode()).isEqualTo(400);
        assertThat(invalid.body()).contains("line 2", "nothing was written");
        assertThat(partly.statusCode()).isEqualTo(404);
        assertThat(partly.body())
                .startsWith("{\"outcome\":\"refused\",\"code\":\"RL-1005\"")
                .endsWith("\n{\"outcome\":\"written\",\"partition\":0,\"offset\":0}\n");
    }

    @Test
    void theCurlCommandsOfTheDocumentationPrintWhatItSays() throws Exception {
        assumeTrue(new ProcessBuilder("bash", "-c", "command -v curl").start().waitFor() == 0, "curl is not installed");
        create("orders", 1);
        String page = Files.readString(Path.of("../../docs/how-to/console.md"));
        String session = first(Pattern.compile("(?s)## Produce and read with curl.*?```console\n(.*?)```"), page);
        List<String> steps = List.of(session.substring(2).split("(?m)^\\$ ", -1));

        assertThat(steps).hasSizeGreaterThan(1);
        for (String step : steps) {
            String[] commandAndOutput = step.split("\n", 2);
            var shell = new ProcessBuilder(
                    "bash", "-c", commandAndOutput[0].replace("http://127.0.0.1:9400", console.url(Access.CHANGE)));
            shell.environment().put("no_proxy", "*");
            Process curl = shell.redirectError(ProcessBuilder.Redirect.DISCARD).start();
            String printed = new String(curl.getInputStream().readAllBytes(), UTF_8);

            assertThat(stable(printed).replaceAll("\"timestamp\":\"[^\"]+\"", ""))
                    .isEqualTo(stable(commandAndOutput[1]).replaceAll("\"timestamp\":\"[^\"]+\"", ""));
        }
    }

    @Test
    void twentySearchesInHostileBatchesFitIntoHalfTheHeapOfALocalNode() throws Exception {
        create("hostile", 4);
        writeCompressed(hostile(0, new byte[60 << 20]));
        writeCompressed(hostile(1, new byte[15 << 20]));
        writeCompressed(hostile(2, "€".repeat(1_390_000).getBytes(UTF_8)));
        writeCompressed(hostile(2, new byte[4 << 20]));
        writeCompressed(hostile(3, new byte[0]).withHeaders(Collections.nCopies(1_000_000, Header.of("", ""))));
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx192m",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "console",
                        "-b",
                        console.bootstrapServers(),
                        "--listen",
                        "127.0.0.1:0")
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            String url = first(
                    Pattern.compile("(http://\\S+)"),
                    String.valueOf(process.inputReader().readLine()));
            List<String> paths = List.of(
                    "/topics/hostile/records",
                    "/topics/hostile/records?where=absent",
                    "/topics/hostile/records/1/0",
                    "/topics/hostile/records/1/0/download",
                    "/api/topics/hostile/records");
            HttpClient http = HttpClient.newHttpClient();
            List<CompletableFuture<HttpResponse<Void>>> responses = IntStream.range(0, 20)
                    .mapToObj(i -> HttpRequest.newBuilder(URI.create(url + paths.get(i % paths.size())))
                            .build())
                    .map(request -> http.sendAsync(request, HttpResponse.BodyHandlers.discarding()))
                    .toList();

            // On a slow machine, some wait too long for their turn.
            assertThat(responses.stream()
                            .map(response -> response.join().statusCode())
                            .toList())
                    .isSubsetOf(200, 503)
                    .contains(200);
            assertThat(process.isAlive()).isTrue();
        } finally {
            process.destroyForcibly().waitFor();
        }
        assertThat(console.page("/topics/hostile/records/0/0")).contains("too large to show");
    }

    @Test
    void stalledDownloadsGiveWayToASearch() throws Exception {
        create("stalled", 1);
        // The record is larger than the buffers of a socket.
        writeCompressed(ProducerRecord.of("stalled", new byte[15 << 20]));
        String path = "/topics/stalled/records/0/0/download";

        try (Socket first = stall(path);
                Socket second = stall(path)) {
            await().atMost(DEADLINE)
                    .until(() -> console.get("/topics/stalled/records").statusCode() == 200);

            // A download that is cut off must not look complete.
            assertThat(List.of(isComplete(first), isComplete(second))).contains(false);
        }
    }

    /** Requests a path, and reads only the beginning of the response. */
    private static Socket stall(String path) throws IOException {
        var socket = new Socket();
        socket.setReceiveBufferSize(4 << 10);
        socket.connect(new InetSocketAddress(
                "127.0.0.1", URI.create(console.url(Access.CHANGE)).getPort()));
        socket.getOutputStream()
                .write(("GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n").getBytes(UTF_8));
        assertThat(new String(socket.getInputStream().readNBytes(12), UTF_8)).isEqualTo("HTTP/1.1 200");
        return socket;
    }

    /** Reads the rest of a chunked response, and returns whether it has its last chunk. */
    private static boolean isComplete(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), UTF_8).endsWith("\r\n0\r\n\r\n");
    }

    private static ProducerRecord<byte[], byte[]> hostile(int partition, byte[] value) {
        return ProducerRecord.<byte[], byte[]>of("hostile", value).withPartition(partition);
    }

    private static void writeCompressed(ProducerRecord<byte[], byte[]> record) {
        try (Producer<byte[], byte[]> producer = console.client
                .producer(Serdes.bytes(), Serdes.bytes())
                .compression(CompressionCodec.ZSTD)
                .bufferBytes(2L * RecordBatch.MAX_UNCOMPRESSED_BYTES)
                .build()) {
            producer.send(record).join();
        }
    }

    private static void create(String topic, int partitions) throws Exception {
        console.client
                .admin()
                .createTopic(NewTopic.of(topic).withPartitions(partitions))
                .get();
    }

    private static String numbered(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "{\"key\":\"k" + i + "\",\"value\":\"" + i + "\"}\n")
                .collect(Collectors.joining());
    }

    private static void write(String topic, String lines) throws Exception {
        HttpResponse<String> response = post("/api/topics/" + topic + "/records", lines);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    private static HttpResponse<String> post(String path, String body) throws Exception {
        return TestConsole.send(console.request(path).POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    /** Reads with the API until nothing remains. */
    private static String readAll(String topic, String query) throws Exception {
        StringBuilder lines = new StringBuilder();
        String cursor = "";
        HttpResponse<String> response;
        do {
            response = console.get(Links.with("/api/topics/" + topic + "/records?" + query, "cursor", cursor));
            lines.append(response.body());
            cursor = response.headers().firstValue("Raftlog-Cursor").orElseThrow();
        } while (!response.headers()
                .firstValue("Raftlog-Remaining")
                .orElseThrow()
                .equals("0"));
        return lines.toString();
    }

    /** Returns a page with all the rows that "Continue" adds. */
    private static String allPages(String path) throws Exception {
        String page = console.page(path);
        Matcher next = NEXT.matcher(page);
        return next.find() ? page + allPages(next.group(1).replace("&amp;", "&")) : page;
    }

    private static List<String> rows(String html) {
        return ROW.matcher(html).results().map(row -> row.group(1)).toList();
    }

    /** Removes the leader epoch, which depends on the elections. */
    private static String stable(String lines) {
        return lines.replaceAll("\"leaderEpoch\":\\d+", "");
    }

    private static String first(Pattern pattern, String text) {
        Matcher found = pattern.matcher(text);
        assertThat(found.find()).as("%s in %s", pattern, text).isTrue();
        return found.group(1);
    }
}
