package io.raftlog.examples;

import static org.apache.kafka.streams.CloseOptions.GroupMembershipOperation.LEAVE_GROUP;

import io.raftlog.examples.support.Cluster;
import io.raftlog.examples.support.Json;
import io.raftlog.examples.support.Page;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.LogAndContinueExceptionHandler;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers;
import org.apache.kafka.streams.state.QueryableStoreTypes;

/**
 * An example of site analytics, written only with Kafka's libraries. A simulated web site writes a record for each
 * visit. Kafka Streams counts them by page and country, and a web page shows the counts and the nodes of the cluster.
 */
public final class Analytics {
    private static final String VISITS = "visits";
    private static final String COUNTS = "counts";
    private static final Duration WINDOW = Duration.ofSeconds(2);
    private static final Duration SHOWN = Duration.ofMinutes(2);

    record Visit(String page, String country) {
        static final Serde<Visit> JSON = Json.kafkaSerde(Visit.class);
    }

    record Count(long startMs, String page, String country, long visits) {}

    /** A node, with the partitions of the visits that it leads. */
    record Node(int id, boolean up, List<Integer> leads) {}

    record Change(long atMs, int node, boolean up) {}

    /** What the page shows. */
    record State(
            long nowMs,
            String streams,
            List<Count> counts,
            List<Node> nodes,
            List<Change> changes,
            long acknowledged,
            long failed) {}

    private final Map<Integer, Node> nodes = new ConcurrentSkipListMap<>();
    private final List<Change> changes = new CopyOnWriteArrayList<>();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final KafkaStreams streams;
    private volatile boolean clusterResponds;

    /** Builds the topology. The counts are in memory, and a changelog topic restores them after a restart. */
    private Analytics(String servers) {
        var builder = new StreamsBuilder();
        builder.stream(VISITS, Consumed.with(Serdes.String(), Visit.JSON))
                .groupBy((visitor, visit) -> visit, Grouped.with(Visit.JSON, Visit.JSON))
                // A visit that is delayed, for example by a failover, still counts in its window.
                .windowedBy(TimeWindows.ofSizeAndGrace(WINDOW, SHOWN))
                .count(Materialized.as(COUNTS));
        var config = new Properties();
        config.put("application.id", "analytics");
        config.put("bootstrap.servers", servers);
        config.put("dsl.store.suppliers.class", InMemoryDslStoreSuppliers.class);
        config.put("deserialization.exception.handler", LogAndContinueExceptionHandler.class);
        streams = new KafkaStreams(builder.build(), config);
    }

    public static void main(String[] args) throws Exception {
        String servers = Cluster.kafkaServers(args, new NewTopic(VISITS, Optional.of(3), Optional.empty()));
        new Analytics(servers).run(servers, args.length > 1 ? Integer.parseInt(args[1]) : 8080);
    }

    private void run(String servers, int port) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", servers);
        try (var page = new Page("analytics.html", port, this::state);
                var site = new KafkaProducer<>(config, new StringSerializer(), Visit.JSON.serializer())) {
            streams.start();
            // On Ctrl-C the program leaves its group, so that the next run need not wait for the session timeout.
            var leave = CloseOptions.groupMembershipOperation(LEAVE_GROUP);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> streams.close(leave)));
            var watcher = new Thread(() -> watchNodes(servers), "nodes");
            watcher.setDaemon(true);
            watcher.start();
            simulate(site);
        }
    }

    private void watchNodes(String servers) {
        var admin = Admin.create(
                Map.of("bootstrap.servers", servers, "request.timeout.ms", 2_000, "default.api.timeout.ms", 5_000));
        while (true) {
            try {
                noteNodes(admin);
                clusterResponds = true;
                Thread.sleep(500);
            } catch (ExecutionException | InterruptedException e) {
                clusterResponds = false;
            }
        }
    }

    /** Notes each node that goes down or comes back. The cluster lists only the nodes that are up. */
    private void noteNodes(Admin admin) throws ExecutionException, InterruptedException {
        var up = admin.describeCluster().nodes().get();
        var partitions = admin.describeTopics(List.of(VISITS))
                .allTopicNames()
                .get()
                .get(VISITS)
                .partitions();
        var replicas = partitions.stream().flatMap(partition -> partition.replicas().stream());
        for (int id : replicas.map(replica -> replica.id()).distinct().toList()) {
            var leads = partitions.stream()
                    .filter(partition ->
                            partition.leader() != null && partition.leader().id() == id)
                    .map(partition -> partition.partition());
            var node = new Node(id, up.stream().anyMatch(live -> live.id() == id), leads.toList());
            var before = nodes.put(id, node);
            if (before != null && before.up != node.up) {
                changes.add(new Change(System.currentTimeMillis(), id, node.up));
            }
        }
    }

    private State state() {
        var now = Instant.now();
        var counts = new ArrayList<Count>();
        if (streams.state() == KafkaStreams.State.RUNNING) {
            var query = StoreQueryParameters.fromNameAndType(COUNTS, QueryableStoreTypes.<Visit, Long>windowStore());
            try (var windows = streams.store(query).fetchAll(now.minus(SHOWN), now)) {
                windows.forEachRemaining(count -> counts.add(new Count(
                        count.key.window().start(), count.key.key().page, count.key.key().country, count.value)));
            }
        }
        changes.removeIf(change -> change.atMs < now.minus(SHOWN).toEpochMilli());
        List<Node> known = clusterResponds ? List.copyOf(nodes.values()) : List.of();
        return new State(
                now.toEpochMilli(), streams.state().name(), counts, known, changes, acknowledged.get(), failed.get());
    }

    /** Simulates the web site until Kafka Streams stops. The visitors come in waves, and prefer some pages. */
    private void simulate(KafkaProducer<String, Visit> site) throws InterruptedException {
        var pages = List.of("/", "/tea", "/scones", "/mugs", "/basket", "/about");
        var countries = List.of("DE", "US", "IN", "BR", "JP", "FR");
        var random = new Random();
        while (!streams.state().hasStartedOrFinishedShuttingDown()) {
            String page = pages.get((int) (pages.size() * Math.pow(random.nextDouble(), 2)));
            String country = countries.get((int) (countries.size() * Math.pow(random.nextDouble(), 1.5)));
            var visit = new Visit(page, country);
            site.send(new ProducerRecord<>(VISITS, "visitor-" + random.nextInt(1000), visit), (written, failure) -> {
                (failure == null ? acknowledged : failed).incrementAndGet();
                if (failure != null) { // The producer has already retried for two minutes.
                    System.err.println("a visit failed: " + failure.getMessage());
                }
            });
            double visitsPerSecond = 50 + 25 * Math.sin(System.currentTimeMillis() / 9_000.0);
            Thread.sleep((long) (random.nextDouble(2_000) / visitsPerSecond));
        }
    }
}
