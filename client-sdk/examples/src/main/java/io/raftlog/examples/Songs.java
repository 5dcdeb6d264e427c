package io.raftlog.examples;

import static org.apache.kafka.streams.CloseOptions.GroupMembershipOperation.LEAVE_GROUP;

import java.util.ArrayList;
import java.util.Comparator;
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
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;
import org.apache.kafka.streams.state.QueryableStoreTypes;

/**
 * An example of music charts. Kafka Streams joins each play of a song with the catalogue to find the artist, and counts
 * the plays. The counts give the top songs of each artist, and recommendations for each listener.
 */
public final class Songs {
    private static final String CATALOGUE = "catalogue";
    private static final String PLAYS = "plays";

    private static final List<String> ARTISTS = List.of("nina", "otis", "lola");
    private static final List<String> TITLES = List.of(
            "Rain", "Harbour", "Amber", "Lantern", "Gravel", "Sunday", "Copper", "Motor", "Neon", "Tiger", "Sugar",
            "Moon");
    private static final List<String> LISTENERS = List.of("ann", "bob", "eve", "joe", "kim", "leo", "mia");

    /** How often a song was played, by one listener or by all. */
    private record Count(String artist, String song, long plays) {
        @Override
        public String toString() {
            return song + " " + plays;
        }
    }

    private Songs() {}

    public static void main(String[] args) throws Exception {
        String cluster = args.length > 0 ? args[0] : "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094";
        try (var admin = Admin.create(Map.of("bootstrap.servers", cluster))) {
            if (!admin.listTopics().names().get().contains(PLAYS)) {
                // A compacted topic keeps the latest record of each key forever, so it can serve as a table from song
                // to artist.
                var table = new NewTopic(CATALOGUE, Optional.of(1), Optional.empty())
                        .configs(Map.of("cleanup.policy", "compact"));
                var stream = new NewTopic(PLAYS, Optional.of(3), Optional.empty());
                admin.createTopics(List.of(table, stream)).all().get();
            }
        }
        var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster), new StringSerializer(), new StringSerializer());
        for (int i = 0; i < TITLES.size(); i++) {
            producer.send(new ProducerRecord<>(CATALOGUE, TITLES.get(i), ARTISTS.get(i % ARTISTS.size())));
        }
        producer.flush();

        var streams = charts(cluster);
        streams.start();
        // On Ctrl-C the program leaves its group, so that the next run need not wait for the session timeout.
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> streams.close(CloseOptions.groupMembershipOperation(LEAVE_GROUP))));
        for (int second = 0; ; second++) {
            listen(producer);
            try {
                if (streams.state() == KafkaStreams.State.RUNNING) {
                    show(streams, ARTISTS.get(second % ARTISTS.size()), LISTENERS.get(second % LISTENERS.size()));
                } else {
                    System.out.println("starting: the counts of earlier runs come back from the log");
                }
            } catch (InvalidStateStoreException e) {
                System.out.println("counts not available yet: " + e.getMessage());
            }
        }
    }

    /**
     * Builds the topology. Both tables of counts are kept in memory and backed by changelog topics, from which a new
     * instance on any machine restores them.
     */
    private static KafkaStreams charts(String cluster) {
        var builder = new StreamsBuilder();
        var catalogue = builder.<String, String>globalTable(CATALOGUE);
        var plays = builder.<String, String>stream(PLAYS) // listener -> song
                .join(catalogue, (listener, song) -> song, (song, artist) -> artist + "/" + song);
        plays.groupBy((listener, song) -> "all/" + song).count(Materialized.as("by-all"));
        plays.groupBy((listener, song) -> listener + "/" + song).count(Materialized.as("by-listener"));

        return new KafkaStreams(
                builder.build(),
                new StreamsConfig(Map.of(
                        "application.id", "charts",
                        "bootstrap.servers", cluster,
                        "default.key.serde", Serdes.StringSerde.class,
                        "default.value.serde", Serdes.StringSerde.class,
                        "dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class)));
    }

    private static void show(KafkaStreams streams, String artist, String listener) {
        var all = counts(streams, "by-all", "all/");
        var heard = counts(streams, "by-listener", listener + "/");
        System.out.printf(
                "%6d plays   top of %s: %-36s",
                all.stream().mapToLong(Count::plays).sum(),
                artist,
                all.stream()
                        .filter(count -> count.artist.equals(artist))
                        .limit(3)
                        .toList());
        if (!heard.isEmpty()) {
            String favourite = heard.get(0).artist;
            var known = heard.stream().map(Count::song).toList();
            all.stream()
                    .filter(count -> count.artist.equals(favourite) && !known.contains(count.song))
                    .findFirst()
                    .ifPresent(next -> System.out.printf("%s likes %s: try %s", listener, favourite, next.song));
        }
        System.out.println();
    }

    /** The counts whose keys begin with the prefix, the most played song first. */
    private static List<Count> counts(KafkaStreams streams, String table, String prefix) {
        var store = streams.store(
                StoreQueryParameters.fromNameAndType(table, QueryableStoreTypes.<String, Long>keyValueStore()));
        var counts = new ArrayList<Count>();
        try (var found = store.prefixScan(prefix, new StringSerializer())) {
            found.forEachRemaining(entry -> {
                String[] part = entry.key.split("/"); // "ann/nina/Rain"
                counts.add(new Count(part[1], part[2], entry.value));
            });
        }
        counts.sort(Comparator.comparing(Count::plays).reversed());
        return counts;
    }

    /** Simulates one second of listening. Each listener has favourites, and never plays some songs. */
    private static void listen(KafkaProducer<String, String> producer) throws InterruptedException {
        var random = new Random();
        for (int i = 0; i < 20; i++) {
            int listener = random.nextInt(LISTENERS.size());
            int song = (int) (TITLES.size() * 0.7 * Math.pow(random.nextDouble(), 2)) + listener;
            producer.send(new ProducerRecord<>(PLAYS, LISTENERS.get(listener), TITLES.get(song % TITLES.size())));
            Thread.sleep(50);
        }
    }
}
