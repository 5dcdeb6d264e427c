package io.raftlog.examples;

import io.raftlog.client.HandlerOptions;
import io.raftlog.client.ProcessOptions;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serde;
import io.raftlog.client.Serdes;
import io.raftlog.client.Subscription;
import io.raftlog.examples.support.Cluster;
import io.raftlog.examples.support.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * An example of decoupled services. A shop writes an event for each order, and each service reads all events. One
 * service crashes, one is down for a while, and one is added later. In the end, what was sold is what was reserved.
 */
public final class Checkout {
    private static final String CHECKOUTS = "checkouts";
    private static final String RESERVATIONS = "reservations";
    private static final List<String> CUSTOMERS = List.of("ann", "bob", "eve", "joe", "kim");
    private static final List<String> ITEMS = List.of("tea", "scone", "mug");

    /** The event that an order was placed. Each service decides for itself how to react to it. */
    record Order(String id, String customer, int quantity, String item) {
        static final Serde<Order> JSON = Json.serde(Order.class);
    }

    private final RaftlogClient client;
    private final Set<Order> sold = new HashSet<>();
    private final Random random = new Random();

    private Checkout(RaftlogClient client) {
        this.client = client;
    }

    public static void main(String[] args) throws Exception {
        var client = Cluster.connect(args, CHECKOUTS, RESERVATIONS);
        // At the end and on Ctrl-C the services leave their groups. The next run need not wait for a session timeout.
        Runtime.getRuntime().addShutdownHook(new Thread(client::close));
        var checkout = new Checkout(client);
        if (Boolean.getBoolean("inventory")) {
            checkout.startInventory(8).whenStopped().get();
        } else {
            checkout.run(args);
            System.exit(checkout.soldEqualsReserved() ? 0 : 1);
        }
    }

    private void run(String[] args) throws Exception {
        var shop = client.producer(Serdes.string(), Order.JSON).build();
        Function<Order, String> thank = order -> "thank you, " + order.customer() + "!";
        var inventory = startInventoryProcess(args);
        start("shipping", "shipping", order -> "a parcel for " + order.customer());
        var email = start("e-mail", "e-mail", thank);
        sell(shop);

        print("", "inventory has crashed in the middle of an order, with status " + inventory.waitFor() + ".");
        print("", "A new instance takes over after the session timeout, and repeats what was not committed.");
        startInventory(Integer.MAX_VALUE);

        print("", "e-mail goes down. The shop does not notice.");
        email.close();
        sell(shop);

        print("", "e-mail is back, and continues where it was.");
        start("e-mail", "e-mail", thank);
        sell(shop);

        print("", "A new service: loyalty. It begins with the first order ever.");
        String loyalty = "loyalty-" + UUID.randomUUID(); // A unique group id, so that the group is new in every run.
        start("loyalty", loyalty, order -> 10 * order.quantity() + " points for " + order.customer());
        sell(shop);

        print("", "The shop is closed. The services finish their work.");
        for (String group : List.of("shipping", "inventory", "e-mail", loyalty)) {
            while (client.admin().groupLag(group).get().records().orElse(1) > 0) {
                Thread.sleep(100);
            }
        }
    }

    private void sell(Producer<String, Order> shop) throws Exception {
        for (int i = 0; i < 12; i++) {
            String id = UUID.randomUUID().toString().substring(0, 8);
            var order = new Order(id, any(CUSTOMERS), 1 + random.nextInt(3), any(ITEMS));
            // The key selects the partition, so the orders of one customer stay in order.
            // The call to get() returns once the order is on disk on a majority of the nodes, and throws otherwise.
            var written = shop.send(CHECKOUTS, order.customer(), order).get();
            sold.add(order);
            print("shop", order, order.customer() + " buys " + items(order) + " (" + written + ")");
            Thread.sleep(250);
        }
    }

    /** Starts a service as a consumer group. Delivery is at least once: after a crash it may get an order again. */
    private Subscription start(String service, String group, Function<Order, String> work) {
        return reportFailure(client.consumer(Serdes.string(), Order.JSON)
                .group(group)
                .topics(CHECKOUTS)
                .handle(
                        record -> print(service, record.value(), work.apply(record.value())),
                        HandlerOptions.defaults()));
    }

    /**
     * Starts the inventory service, which must not reserve stock twice. It uses {@code process}, which commits each
     * reservation together with the offset of its order. The function may run twice; its output is stored once.
     */
    private Subscription startInventory(int crashAtOrder) {
        var orders = new AtomicInteger();
        return reportFailure(client.consumer(Serdes.string(), Order.JSON)
                .group("inventory")
                .topics(CHECKOUTS)
                .process(
                        (record, out) -> {
                            var order = record.value();
                            out.send(RESERVATIONS, order.item(), order);
                            print("inventory", order, "reserves " + items(order));
                            if (orders.incrementAndGet() == crashAtOrder) {
                                Runtime.getRuntime().halt(137); // As with kill -9, nothing is committed or closed.
                            }
                        },
                        ProcessOptions.defaults()));
    }

    /** Runs this program again as the inventory service, so that there is a process to crash. */
    private static Process startInventoryProcess(String[] args) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var command = new ArrayList<>(List.of(java, "-Dinventory=true", "-cp", System.getProperty("java.class.path")));
        command.add(System.getProperty("jdk.launcher.sourcefile", Checkout.class.getName()));
        command.addAll(List.of(args));
        var process = new ProcessBuilder(command).inheritIO().start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
        return process;
    }

    /** Compares the orders that the cluster has acknowledged in this run with their reservations in the topic. */
    private boolean soldEqualsReserved() {
        var reserved = new ArrayList<Order>();
        try (var consumer = client.consumer(Serdes.string(), Order.JSON).build()) {
            consumer.assignTopic(RESERVATIONS);
            // The last transaction becomes visible shortly after its commit.
            var deadline = Instant.now().plusSeconds(30);
            while ((!reserved.containsAll(sold) && Instant.now().isBefore(deadline))
                    || consumer.endOffsets(consumer.assignment()).entrySet().stream()
                            .anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> reserved.add(record.value()));
            }
        }
        reserved.retainAll(sold); // The topic also has the reservations of earlier runs.
        ITEMS.forEach(item -> print("", "sold " + sum(sold, item) + " " + item + ", reserved " + sum(reserved, item)));
        boolean equal = reserved.size() == sold.size() && reserved.containsAll(sold);
        print("", sold.size() + " orders, " + reserved.size() + " reservations: " + (equal ? "exactly once" : "WRONG"));
        return equal;
    }

    /** A subscription stops if a record fails in every retry, unless it has a dead letter topic. */
    private static Subscription reportFailure(Subscription service) {
        service.whenStopped().exceptionallyAsync(failure -> {
            System.err.println("a service has stopped: " + failure.getMessage());
            System.exit(1);
            return null;
        });
        return service;
    }

    private static int sum(Collection<Order> orders, String item) {
        return orders.stream()
                .filter(order -> order.item().equals(item))
                .mapToInt(Order::quantity)
                .sum();
    }

    private String any(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static String items(Order order) {
        return order.quantity() + " x " + order.item();
    }

    private static void print(String service, Order order, String message) {
        print(service, "order " + order.id() + ": " + message);
    }

    /** Writes the line in one piece, because two processes share the output. */
    private static void print(String service, String message) {
        System.out.print(String.format("%-10s %s%n", service, message));
    }
}
