package io.raftlog.examples;

import static org.apache.kafka.streams.CloseOptions.GroupMembershipOperation.LEAVE_GROUP;

import io.raftlog.examples.support.Cluster;
import io.raftlog.examples.support.Json;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.errors.LogAndContinueExceptionHandler;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers;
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
            "Rain", "24/7", "Amber", "Lantern", "Gravel", "Sunday", "Copper", "Motor", "Neon", "Tiger", "Go, Go",
            "Moon");
    private static final List<String> LISTENERS = List.of("ann", "bob", "eve", "joe", "kim", "leo", "mia");

    record Song(String artist, String title) {
        static final Serde<Song> JSON = Json.kafkaSerde(Song.class);
    }

    record Play(String listener, String songId) {
        static final Serde<Play> JSON = Json.kafkaSerde(Play.class);
    }

    /** A play after the join with the catalogue. */
    record Heard(String listener, Song song) {
        static final Serde<Heard> JSON = Json.kafkaSerde(Heard.class);
    }

    private Songs() {}

    public static void main(String[] args) throws Exception {
        // A compacted topic keeps the latest record of each key forever, so it can serve as a table of the songs.
        String servers = Cluster.kafkaServers(
                args,
                new NewTopic(CATALOGUE, Optional.of(1), Optional.empty()).configs(Map.of("cleanup.policy", "compact")),
                new NewTopic(PLAYS, Optional.of(3), Optional.empty()));
        Map<String, Object> config = Map.of("bootstrap.servers", servers);
        try (var label = new KafkaProducer<>(config, new StringSerializer(), Song.JSON.serializer())) {
            for (int i = 0; i < TITLES.size(); i++) {
                var song = new Song(ARTISTS.get(i % ARTISTS.size()), TITLES.get(i));
                label.send(new ProducerRecord<>(CATALOGUE, "song-" + i, song)).get();
            }
        }

        System.out.println("Kafka Streams is starting");
        try (var streams = charts(servers);
                var player = new KafkaProducer<>(config, new StringSerializer(), Play.JSON.serializer())) {
            streams.start();
            // On Ctrl-C the program leaves its group, so that the next run need not wait for the session timeout.
            var leave = CloseOptions.groupMembershipOperation(LEAVE_GROUP);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> streams.close(leave)));
            for (int second = 0; !streams.state().hasStartedOrFinishedShuttingDown(); second++) {
                listen(player);
                try {
                    if (streams.state() == KafkaStreams.State.RUNNING) {
                        show(streams, ARTISTS.get(second % ARTISTS.size()), LISTENERS.get(second % LISTENERS.size()));
                    }
                } catch (InvalidStateStoreException e) {
                    System.out.println("the counts are not available: " + e.getMessage());
                }
            }
        }
    }

    /**
     * Builds the topology. Both tables of counts are kept in memory and backed by changelog topics, from which a new
     * instance on any machine restores them.
     */
    private static KafkaStreams charts(String servers) {
        var builder = new StreamsBuilder();
        var catalogue = builder.globalTable(CATALOGUE, Consumed.with(Serdes.String(), Song.JSON));
        var plays = builder.stream(PLAYS, Consumed.with(Serdes.String(), Play.JSON))
                .join(catalogue, (key, play) -> play.songId, (play, song) -> new Heard(play.listener, song));
        plays.groupBy((key, heard) -> heard.song, Grouped.with(Song.JSON, Heard.JSON))
                .count(Materialized.as("by-song"));
        plays.groupBy((key, heard) -> heard, Grouped.with(Heard.JSON, Heard.JSON))
                .count(Materialized.as("by-listener"));

        var config = new Properties();
        config.put("application.id", "charts");
        config.put("bootstrap.servers", servers);
        config.put("dsl.store.suppliers.class", InMemoryDslStoreSuppliers.class);
        config.put("deserialization.exception.handler", LogAndContinueExceptionHandler.class);
        return new KafkaStreams(builder.build(), config);
    }

    private static void show(KafkaStreams streams, String artist, String listener) {
        var charts = Songs.<Song>counts(streams, "by-song");
        var top = charts.stream()
                .filter(count -> count.key.artist.equals(artist))
                .limit(3)
                .map(count -> count.key.title + " (" + count.value + ")");
        var known = Songs.<Heard>counts(streams, "by-listener").stream()
                .filter(count -> count.key.listener.equals(listener))
                .map(count -> count.key.song)
                .toList();
        String advice = charts.stream()
                .map(count -> count.key)
                .filter(song -> !known.isEmpty() && song.artist.equals(known.get(0).artist) && !known.contains(song))
                .findFirst()
                .map(song -> listener + " likes " + song.artist + ": try " + song.title)
                .orElse("");
        long plays = charts.stream().mapToLong(count -> count.value).sum();
        System.out.printf("%6d plays   top of %s: %-46s%s%n", plays, artist, String.join("  ", top.toList()), advice);
    }

    /** Returns the counts of a table, the highest first. */
    private static <K> List<KeyValue<K, Long>> counts(KafkaStreams streams, String table) {
        var query = StoreQueryParameters.fromNameAndType(table, QueryableStoreTypes.<K, Long>keyValueStore());
        var counts = new ArrayList<KeyValue<K, Long>>();
        try (var all = streams.store(query).all()) {
            all.forEachRemaining(counts::add);
        }
        counts.sort(Comparator.comparingLong(count -> -count.value));
        return counts;
    }

    /** Simulates one second of listening. Each listener has favourites, and never plays some songs. */
    private static void listen(KafkaProducer<String, Play> player) throws InterruptedException {
        var random = new Random();
        for (int i = 0; i < 20; i++) {
            int listener = random.nextInt(LISTENERS.size());
            int song = (int) (TITLES.size() * 0.7 * Math.pow(random.nextDouble(), 2)) + listener;
            var play = new Play(LISTENERS.get(listener), "song-" + song % TITLES.size());
            player.send(new ProducerRecord<>(PLAYS, play.listener, play), (written, failure) -> {
                if (failure != null) { // The producer has already retried for two minutes.
                    System.err.println("a play failed: " + failure.getMessage());
                }
            });
            Thread.sleep(50);
        }
    }
}
