package io.raftlog.examples;

import io.raftlog.client.Consumer;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serde;
import io.raftlog.client.Serdes;
import io.raftlog.client.StartFrom;
import io.raftlog.client.error.DecodingException;
import io.raftlog.examples.support.Cluster;
import io.raftlog.examples.support.Json;
import io.raftlog.examples.support.Page;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An example of ride sharing. Drivers and customers report their positions, some late and some twice. A web page shows
 * two views of these events: a map of the drivers, and the price in each district.
 */
public final class Rides {
    private static final String DRIVERS = "driver-positions";
    private static final String REQUESTS = "ride-requests";
    private static final Duration WINDOW = Duration.ofSeconds(30);
    private static final List<String> DISTRICTS = List.of("northwest", "northeast", "southwest", "southeast");

    /** A position in kilometres from the city's southwest corner, with a timestamp from the sender's clock. */
    record Position(long atMs, double x, double y) {
        static final Serde<Position> JSON = Json.serde(Position.class);

        String district() {
            return (y < 4 ? "south" : "north") + (x < 6 ? "west" : "east");
        }
    }

    /** The latest position of each driver or customer. Thread-safe. */
    static final class LatestPositions {
        private final Map<String, Position> latest = new TreeMap<>();
        private long ignored;

        /** Keeps the position with the latest timestamp, so that late and duplicate events have no effect. */
        synchronized void add(String id, Position position) {
            var known = latest.get(id);
            if (known == null || position.atMs > known.atMs) {
                latest.put(id, position);
            } else {
                ignored++;
            }
        }

        /** Returns the positions of the 30 seconds before {@code nowMs}, and forgets the older ones. */
        synchronized Map<String, Position> at(long nowMs) {
            latest.values().removeIf(position -> position.atMs <= nowMs - WINDOW.toMillis());
            return new TreeMap<>(latest);
        }

        synchronized long ignored() {
            return ignored;
        }
    }

    /** The price factor of a district rises when it has more ride requests than drivers. */
    record District(String name, long requests, long drivers, double price) {
        static District of(String name, Map<String, Position> requests, Map<String, Position> drivers) {
            long demand = count(requests, name);
            long supply = count(drivers, name);
            return new District(name, demand, supply, Math.max(1, (double) demand / Math.max(1, supply)));
        }

        private static long count(Map<String, Position> positions, String district) {
            return positions.values().stream()
                    .filter(position -> position.district().equals(district))
                    .count();
        }
    }

    /** What the page shows. */
    record State(
            Map<String, Position> drivers,
            Map<String, Position> requests,
            List<District> districts,
            long acknowledged,
            long failed,
            long ignored,
            String lastWritten) {}

    private final LatestPositions drivers = new LatestPositions();
    private final LatestPositions requests = new LatestPositions();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final List<Runnable> inTunnel = new ArrayList<>();
    private final Random random = new Random();
    private volatile String lastWritten = "nothing";

    private Rides() {}

    public static void main(String[] args) throws Exception {
        var rides = new Rides();
        try (var client = Cluster.connect(args, DRIVERS, REQUESTS);
                var page = new Page("rides.html", args.length > 1 ? Integer.parseInt(args[1]) : 8081, rides::state)) {
            var phones = client.producer(Serdes.string(), Position.JSON).build();
            var positions = follow(client, DRIVERS);
            var wishes = follow(client, REQUESTS);
            // One thread does everything, so an error ends the program and cannot leave a view standing still.
            for (int step = 0; ; step++) {
                rides.simulate(phones, step);
                Thread.sleep(500);
                update(rides.drivers, positions);
                update(rides.requests, wishes);
            }
        }
    }

    /** Reads a topic without a group, so that every process that builds this view sees all partitions. */
    private static Consumer<String, Position> follow(RaftlogClient client, String topic) {
        var consumer = client.consumer(Serdes.string(), Position.JSON)
                .startFrom(StartFrom.at(Instant.now().minus(WINDOW)))
                .build();
        consumer.assignTopic(topic);
        return consumer;
    }

    private static void update(LatestPositions view, Consumer<String, Position> consumer) {
        for (var record : consumer.poll(Duration.ofMillis(10))) {
            try {
                if (record.key() != null && record.value() != null) {
                    view.add(record.key(), record.value());
                }
            } catch (DecodingException e) {
                System.err.println("skipped " + record + ": it is not a position");
            }
        }
    }

    private State state() {
        long now = System.currentTimeMillis();
        var driving = drivers.at(now);
        var waiting = requests.at(now);
        var districts = DISTRICTS.stream()
                .map(name -> District.of(name, waiting, driving))
                .toList();
        return new State(driving, waiting, districts, acknowledged.get(), failed.get(), drivers.ignored(), lastWritten);
    }

    /** Simulates half a second of a city of 12 by 8 kilometres, whose streets are a kilometre apart. */
    private void simulate(Producer<String, Position> phones, int step) {
        long now = System.currentTimeMillis();
        double toGo = Math.max(0, 6 - 0.15 * (step % 50)); // Dora drives north, then west to you at (5, 5), and waits.
        report(phones, "dora", new Position(now, 5 + Math.min(toGo, 4), 5 - Math.max(0, toGo - 4)));
        for (int i = 0; i < 24; i++) { // The others drive up and down their streets.
            double along = 0.5 + 0.47 * Math.sin(i * 2.4 + step / 40.0);
            var position =
                    i % 2 == 0 ? new Position(now, 12 * along, 1 + i % 7) : new Position(now, 1 + i % 11, 8 * along);
            report(phones, "driver-" + i, position);
        }
        if (step % 6 == 0) {
            inTunnel.forEach(Runnable::run);
            inTunnel.clear();
        }
        if (step % 3 == 0) { // Every 30 seconds a concert ends, in the southwest or the northeast.
            boolean west = step / 60 % 2 == 0;
            double x = (west ? 2.5 : 9.5) + random.nextDouble(-1, 1);
            double y = (west ? 2.3 : 5.7) + random.nextDouble(-1, 1);
            send(phones, REQUESTS, "customer-" + step, new Position(now, x, y));
        }
    }

    /** One position in ten is delayed by a tunnel, and one in ten is sent twice. */
    private void report(Producer<String, Position> phones, String driver, Position position) {
        Runnable message = () -> send(phones, DRIVERS, driver, position);
        switch (random.nextInt(10)) {
            case 0 -> inTunnel.add(message);
            case 1 -> List.of(message, message).forEach(Runnable::run);
            default -> message.run();
        }
    }

    /** Does not wait for the result. The producer has already retried a send that fails, so it is only reported. */
    private void send(Producer<String, Position> phones, String topic, String id, Position position) {
        phones.send(topic, id, position).whenComplete((written, failure) -> {
            if (failure == null) {
                acknowledged.incrementAndGet();
                lastWritten = written.toString();
            } else {
                failed.incrementAndGet();
                System.err.println("a position of " + id + " failed: " + failure.getMessage());
            }
        });
    }
}
