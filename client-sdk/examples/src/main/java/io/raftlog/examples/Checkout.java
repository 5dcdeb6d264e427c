package io.raftlog.examples;

import io.raftlog.client.HandlerOptions;
import io.raftlog.client.ProcessOptions;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serde;
import io.raftlog.client.Serdes;
import io.raftlog.client.Subscription;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * An example of decoupled services. A shop writes an event for each order, and the shipping, inventory and e-mail
 * services each read all events. The shop does not know these services, so a service can be down and catch up later,
 * and a new service can start from the first order.
 */
public final class Checkout {
    private static final String TOPIC = "checkouts";
    private static final String RESERVATIONS = "reservations";

    /** The event that an order was placed. Each service decides for itself how to react to it. */
    record Order(String id, String customer, int quantity, String item) {
        /**
         * Stores an order as text, such as {@code 3f9c2a1b,ann,2,tea}, so {@code ./raftlog consume checkouts} can show
         * it.
         */
        static final Serde<Order> SERDE = Serdes.string().map(Order::parse, Order::text);

        static Order parse(String text) {
            String[] part = text.split(",");
            return new Order(part[0], part[1], Integer.parseInt(part[2]), part[3]);
        }

        String text() {
            return id + "," + customer + "," + quantity + "," + item;
        }
    }

    private final RaftlogClient client;
    private final Random random = new Random();

    private Checkout(RaftlogClient client) {
        this.client = client;
    }

    public static void main(String[] args) throws Exception {
        var client = RaftlogClient.connect(args.length > 0 ? args[0] : "127.0.0.1:9401,127.0.0.1:9402");
        // On Ctrl-C the services leave their groups, so that the next run need not wait for the session timeout.
        Runtime.getRuntime().addShutdownHook(new Thread(client::close));

        var topics = client.admin().listTopics().get().stream().map(Topic::name).toList();
        for (var topic : List.of(TOPIC, RESERVATIONS)) {
            if (!topics.contains(topic)) {
                client.admin().createTopic(NewTopic.of(topic).withPartitions(3)).get();
            }
        }
        new Checkout(client).run();
    }

    private void run() throws Exception {
        var shop = client.producer(Serdes.string(), Order.SERDE).build();
        start("shipping", this::ship);
        startInventory();
        var email = start("e-mail", this::thank);
        sell(shop);

        print("", "e-mail goes down. The shop does not notice.");
        email.close();
        sell(shop);

        print("", "e-mail is back, and continues where it was.");
        start("e-mail", this::thank);
        sell(shop);

        print("", "A new service: loyalty. It begins with the first order ever.");
        String loyalty = "loyalty-" + UUID.randomUUID(); // A unique group id, so that the group is new in every run.
        start(loyalty, this::reward);
        sell(shop);

        print("", "The shop is closed. The services finish their work.");
        for (String service : List.of("shipping", "inventory", "e-mail", loyalty)) {
            while (client.admin().groupLag(service).get().records().orElse(1) > 0) {
                Thread.sleep(100);
            }
        }
        print("", "Every service has seen every order. Ever reserved: " + reserved());
    }

    private void sell(Producer<String, Order> shop) throws Exception {
        for (int i = 0; i < 12; i++) {
            var order = new Order(
                    UUID.randomUUID().toString().substring(0, 8),
                    List.of("ann", "bob", "eve", "joe", "kim").get(random.nextInt(5)),
                    1 + random.nextInt(3),
                    List.of("tea", "scone", "mug").get(random.nextInt(3)));
            print(
                    "shop",
                    "order " + order.id() + ": " + order.customer() + " buys " + order.quantity() + " x "
                            + order.item());
            // The key selects the partition, so the orders of one customer stay in order.
            // The call to get() returns once the order is on disk on a majority of the nodes.
            shop.send(TOPIC, order.customer(), order).get();
            Thread.sleep(300);
        }
    }

    /**
     * Starts a service as a consumer group. The cluster stores the group's offsets, and the handler receives one order
     * at a time. Several instances of a service share its partitions.
     */
    private Subscription start(String name, Consumer<Order> work) {
        return client.consumer(Serdes.string(), Order.SERDE)
                .group(name)
                .topics(TOPIC)
                .handle(order -> work.accept(order.value()), HandlerOptions.defaults());
    }

    private void ship(Order order) {
        print("shipping", "order " + order.id() + ": a parcel for " + order.customer());
    }

    private void thank(Order order) {
        print("e-mail", "order " + order.id() + ": thank you, " + order.customer() + "!");
    }

    private void reward(Order order) {
        print("loyalty", "order " + order.id() + ": " + 10 * order.quantity() + " points for " + order.customer());
    }

    /**
     * Starts the inventory service. A plain handler may see an order again after a crash, which is harmless for an
     * e-mail but would reserve stock twice. This service therefore uses {@code process}, which writes exactly one
     * reservation per order.
     */
    private Subscription startInventory() {
        return client.consumer(Serdes.string(), Order.SERDE)
                .group("inventory")
                .topics(TOPIC)
                .process(
                        (record, out) -> {
                            var order = record.value();
                            out.send(RESERVATIONS, order.item(), order);
                            print("inventory", "order " + order.id() + ": " + order.quantity() + " x " + order.item());
                        },
                        ProcessOptions.defaults());
    }

    /**
     * Sums up the reservations by item. They are read from the topic, which is the only place where they are stored.
     */
    private Map<String, Integer> reserved() {
        var sum = new TreeMap<String, Integer>();
        try (var reservations = client.consumer(Serdes.string(), Order.SERDE).build()) {
            reservations.assignTopic(RESERVATIONS);
            var ends = reservations.endOffsets(reservations.assignment());
            while (ends.keySet().stream().anyMatch(part -> reservations.position(part) < ends.get(part))) {
                reservations
                        .poll(Duration.ofSeconds(1))
                        .forEach(one -> sum.merge(one.key(), one.value().quantity(), Integer::sum));
            }
        }
        return sum;
    }

    private static void print(String service, String message) {
        System.out.printf("%-10s %s%n", service, message);
    }
}
