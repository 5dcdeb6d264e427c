package io.raftlog.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.streams.CloseOptions.GroupMembershipOperation.LEAVE_GROUP;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;
import org.apache.kafka.streams.state.QueryableStoreTypes;

/**
 * An example of site analytics. A simulated web site writes a record for each page view. Kafka Streams counts the views
 * by page and country in five-second windows, and a web page shows the live counts.
 */
public final class Analytics {
    private static final String VISITS = "visits";
    private static final String COUNTS = "counts";
    private static final Duration WINDOW = Duration.ofSeconds(5);

    private Analytics() {}

    public static void main(String[] args) throws Exception {
        String cluster = args.length > 0 ? args[0] : "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094";
        int port = args.length > 1 ? Integer.parseInt(args[1]) : 8080;
        try (var admin = Admin.create(Map.of("bootstrap.servers", cluster))) {
            if (!admin.listTopics().names().get().contains(VISITS)) {
                admin.createTopics(List.of(new NewTopic(VISITS, Optional.of(3), Optional.empty())))
                        .all()
                        .get();
            }
        }
        var streams = count(cluster);
        serve(streams, port);
        streams.start();
        // On Ctrl-C the program leaves its group, so that the next run need not wait for the session timeout.
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> streams.close(CloseOptions.groupMembershipOperation(LEAVE_GROUP))));
        visit(cluster);
    }

    /**
     * Builds the topology. The counts are kept in memory and backed by a changelog topic, which restores them after a
     * restart.
     */
    private static KafkaStreams count(String cluster) {
        var builder = new StreamsBuilder();
        builder.<String, String>stream(VISITS) // visitor -> "/tea,DE"
                .groupBy((visitor, pageAndCountry) -> pageAndCountry)
                // A late visit, for example after a node failure, still counts in its window for a grace period of a
                // minute.
                .windowedBy(TimeWindows.ofSizeAndGrace(WINDOW, Duration.ofMinutes(1)))
                .count(Materialized.as(COUNTS));

        return new KafkaStreams(
                builder.build(),
                new StreamsConfig(Map.of(
                        "application.id", "analytics",
                        "bootstrap.servers", cluster,
                        "default.key.serde", Serdes.StringSerde.class,
                        "default.value.serde", Serdes.StringSerde.class,
                        "dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class)));
    }

    /**
     * Serves the web page with the charts. Also serves the counts of the last two minutes, which the page polls every
     * second.
     */
    private static void serve(KafkaStreams streams, int port) throws IOException {
        var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.createContext("/", request -> {
            try (var page = Analytics.class.getResourceAsStream("/analytics.html")) {
                respond(request, 200, "text/html", page.readAllBytes());
            }
        });
        server.createContext("/counts", request -> {
            try {
                respond(request, 200, "text/csv", counts(streams).getBytes(UTF_8));
            } catch (InvalidStateStoreException e) { // Kafka Streams is still starting or restoring its state.
                respond(request, 503, "text/plain", e.toString().getBytes(UTF_8));
            }
        });
        server.start();
        System.out.println("open http://127.0.0.1:" + server.getAddress().getPort());
    }

    /** Returns the counts as CSV, with one line per window, page and country: {@code 1798750000000,/tea,DE,17}. */
    private static String counts(KafkaStreams streams) {
        var store = streams.store(
                StoreQueryParameters.fromNameAndType(COUNTS, QueryableStoreTypes.<String, Long>windowStore()));
        var lines = new StringBuilder();
        try (var counts = store.fetchAll(Instant.now().minusSeconds(120), Instant.now())) {
            counts.forEachRemaining(count ->
                    lines.append(count.key.window().start() + "," + count.key.key() + "," + count.value + "\n"));
        }
        return lines.toString();
    }

    private static void respond(HttpExchange request, int status, String type, byte[] body) throws IOException {
        request.getResponseHeaders().set("Content-Type", type + "; charset=utf-8");
        request.sendResponseHeaders(status, body.length);
        try (var out = request.getResponseBody()) {
            out.write(body);
        }
    }

    /** Simulates the web site. Some pages and countries have more visitors than others. */
    private static void visit(String cluster) throws InterruptedException {
        var pages = List.of("/", "/tea", "/scones", "/mugs", "/about");
        var countries = List.of("DE", "FR", "IN", "BR", "JP", "US");
        var random = new Random();
        var site = new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster), new StringSerializer(), new StringSerializer());
        while (true) {
            String page = pages.get((int) (pages.size() * Math.pow(random.nextDouble(), 2)));
            String country = countries.get((int) (countries.size() * Math.pow(random.nextDouble(), 1.5)));
            site.send(new ProducerRecord<>(VISITS, "visitor-" + random.nextInt(1000), page + "," + country));
            Thread.sleep(random.nextInt(50));
        }
    }
}
