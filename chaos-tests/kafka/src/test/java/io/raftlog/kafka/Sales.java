package io.raftlog.kafka;

import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.StreamJoined;
import org.apache.kafka.streams.kstream.TimeWindows;

/**
 * A Streams application that lists the paid orders by region and hour.
 *
 * <p>It has a windowed join of two streams, a join with a table, and a windowed aggregation by another key, and
 * therefore uses every kind of internal topic that Streams creates. An order that is processed twice appears twice in
 * the output.
 */
final class Sales {
    static final String APPLICATION = "sales";
    static final String ORDERS = "orders";
    static final String PAYMENTS = "payments";
    static final String REGIONS = "regions";
    static final String SALES = "sales";

    static final Duration WINDOW = Duration.ofHours(1);
    private static final Duration GRACE = Duration.ofDays(1);

    private Sales() {}

    /** @param args the bootstrap servers, and a folder for local state */
    public static void main(String[] args) {
        Properties settings = new Properties();
        settings.putAll(Map.of(
                StreamsConfig.BOOTSTRAP_SERVERS_CONFIG,
                args[0],
                StreamsConfig.STATE_DIR_CONFIG,
                args[1],
                StreamsConfig.APPLICATION_ID_CONFIG,
                APPLICATION,
                StreamsConfig.NUM_STREAM_THREADS_CONFIG,
                2,
                StreamsConfig.PROCESSING_GUARANTEE_CONFIG,
                StreamsConfig.EXACTLY_ONCE_V2,
                StreamsConfig.COMMIT_INTERVAL_MS_CONFIG,
                500,
                // Without a cache, results are written at once instead of at the commit.
                StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG,
                0,
                StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG,
                Serdes.StringSerde.class,
                StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG,
                Serdes.StringSerde.class));
        new KafkaStreams(topology(), settings).start();
    }

    /**
     * Orders and payments are keyed by order number, and an order's value is its customer. Regions are keyed by
     * customer.
     */
    private static Topology topology() {
        StreamsBuilder builder = new StreamsBuilder();
        var text = Consumed.with(Serdes.String(), Serdes.String());
        KStream<String, String> orders = builder.stream(ORDERS, text);
        KStream<String, String> payments = builder.stream(PAYMENTS, text);
        KTable<String, String> regions = builder.table(REGIONS, text, Materialized.as("regions-by-customer"));

        orders.join(
                        payments,
                        (customer, payment) -> customer,
                        JoinWindows.ofTimeDifferenceAndGrace(WINDOW, GRACE),
                        StreamJoined.with(Serdes.String(), Serdes.String(), Serdes.String()))
                .map((order, customer) -> KeyValue.pair(customer, order))
                .join(regions, (order, region) -> region + " " + order)
                .map((customer, sale) -> KeyValue.pair(sale.split(" ")[0], sale.split(" ")[1]))
                .groupByKey(Grouped.with(Serdes.String(), Serdes.String()))
                .windowedBy(TimeWindows.ofSizeAndGrace(WINDOW, GRACE))
                .aggregate(() -> "", (region, order, sold) -> with(sold, order), Materialized.as("sold"))
                .toStream((window, sold) -> window.key() + "@" + window.window().start())
                .to(SALES, Produced.with(Serdes.String(), Serdes.String()));
        return builder.build();
    }

    /** Adds an order number to a sorted, comma-separated list. */
    static String with(String sold, String order) {
        return Stream.concat(Stream.of(sold.split(",")), Stream.of(order))
                .filter(one -> !one.isEmpty())
                .sorted()
                .collect(Collectors.joining(","));
    }
}
