package io.raftlog.examples;

import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serde;
import io.raftlog.client.Serdes;
import io.raftlog.client.StartFrom;
import io.raftlog.client.admin.NewTopic;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;

/**
 * An example of ride sharing. Drivers and customers report their positions about once a second. Two views are computed
 * from the same events: the distance to your driver, and the price in each district. Some events arrive late, and some
 * are duplicated.
 */
public final class Rides {
    private static final String DRIVERS = "driver-positions";
    private static final String REQUESTS = "ride-requests";
    private static final Duration WINDOW = Duration.ofSeconds(30);

    /** The position of a driver or passenger, in kilometres, with a timestamp from the sender's clock. */
    record Position(long atMs, double x, double y) {
        static final Serde<Position> SERDE = Serdes.string().map(Position::parse, Position::text);

        static Position parse(String text) {
            String[] part = text.split(",");
            return new Position(Long.parseLong(part[0]), Double.parseDouble(part[1]), Double.parseDouble(part[2]));
        }

        String text() {
            return atMs + "," + x + "," + y;
        }

        double distanceTo(Position other) {
            return Math.hypot(x - other.x, y - other.y);
        }

        String district() {
            return (y < 5 ? "south" : "north") + (x < 5 ? "west" : "east");
        }
    }

    /** The last position of each driver or customer. */
    static final class LatestPositions {
        private final Map<String, Position> newest = new ConcurrentHashMap<>();

        /** Keeps the position with the latest timestamp, so that late and duplicate events have no effect. */
        void add(String id, Position position) {
            newest.merge(id, position, (known, next) -> next.atMs > known.atMs ? next : known);
        }

        Position of(String id) {
            return newest.get(id);
        }

        /** How many of this view's drivers or customers were in a district in the 30 seconds before {@code nowMs}. */
        long in(String district, long nowMs) {
            return newest.values().stream()
                    .filter(position -> position.atMs > nowMs - WINDOW.toMillis())
                    .filter(position -> position.district().equals(district))
                    .count();
        }
    }

    private final Random random = new Random();
    private final List<Runnable> inTunnel = new ArrayList<>();

    public static void main(String[] args) throws Exception {
        var client = RaftlogClient.connect(args.length > 0 ? args[0] : "127.0.0.1:9401,127.0.0.1:9402");
        var topics = client.admin().listTopics().get();
        for (String name : List.of(DRIVERS, REQUESTS)) {
            if (topics.stream().noneMatch(topic -> topic.name().equals(name))) {
                client.admin().createTopic(NewTopic.of(name).withPartitions(3)).get();
            }
        }
        var drivers = follow(client, DRIVERS);
        var requests = follow(client, REQUESTS);
        var phones = client.producer(Serdes.string(), Position.SERDE).build();
        var city = new Rides();
        var you = new Position(0, 5, 5);
        for (int second = 0; ; second++) {
            city.send(phones, second);
            Thread.sleep(1_000);
            var ride = drivers.of("dora");
            if (ride != null) {
                System.out.println(howClose(ride.distanceTo(you)) + prices(drivers, requests));
            }
        }
    }

    private static String howClose(double km) {
        return km < 0.3
                ? "dora is here!                        "
                : String.format("dora %-20s you  %.1f km   ", ".".repeat((int) (km * 3)), km);
    }

    /** Computes the price factor of each district. It rises when there are more ride requests than drivers. */
    private static String prices(LatestPositions drivers, LatestPositions requests) {
        var line = new StringBuilder();
        long now = System.currentTimeMillis();
        for (String district : List.of("northwest", "northeast", "southwest", "southeast")) {
            double demand = requests.in(district, now);
            double price = Math.max(1, demand / Math.max(1, drivers.in(district, now)));
            line.append(String.format("  %s x%.1f", district, price));
        }
        return line.toString();
    }

    /** Reads a topic without a group, so that every process that builds this view sees all partitions. */
    private static LatestPositions follow(RaftlogClient client, String topic) {
        var view = new LatestPositions();
        var consumer = client.consumer(Serdes.string(), Position.SERDE)
                .startFrom(StartFrom.at(Instant.now().minus(WINDOW)))
                .build();
        consumer.assignTopic(topic);
        new Thread(
                        () -> {
                            while (true) {
                                consumer.poll(Duration.ofSeconds(1))
                                        .forEach(record -> view.add(record.key(), record.value()));
                            }
                        },
                        topic)
                .start();
        return view;
    }

    /**
     * Simulates the phones of a small city. One message in ten is delayed by a tunnel, and one in ten is sent twice.
     */
    private void send(Producer<String, Position> phones, int second) {
        long now = System.currentTimeMillis();
        var positions = new HashMap<String, Position>();
        double toGo = Math.max(0, 5 - 0.3 * (second % 22));
        positions.put("dora", new Position(now, 5 + 0.8 * toGo, 5 - 0.6 * toGo));
        for (int i = 0; i < 30; i++) {
            double angle = i + second / 20.0;
            positions.put("driver-" + i, new Position(now, 5 + 4 * Math.sin(angle), 5 + 4 * Math.cos(2 * angle)));
        }
        positions.forEach((driver, position) -> {
            Runnable message = () -> phones.send(DRIVERS, driver, position);
            switch (random.nextInt(10)) {
                case 0 -> inTunnel.add(message);
                case 1 -> List.of(message, message).forEach(Runnable::run);
                default -> message.run();
            }
        });
        if (second % 5 == 0) {
            inTunnel.forEach(Runnable::run);
            inTunnel.clear();
        }
        // Every 20 seconds a concert ends in another part of the city.
        var concert = List.of(new Position(now, 2, 2), new Position(now, 8, 2), new Position(now, 8, 8))
                .get(second / 20 % 3);
        phones.send(REQUESTS, "customer-" + second % 60, concert);
    }
}
