package com.example;

import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RecordMetadata;
import io.raftlog.client.Serde;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.error.RefusedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;

/** Writes orders to a topic as JSON, and reads them back. Thread-safe. */
public final class Orders {
    static final String TOPIC = "starter-orders";
    private static final JsonMapper MAPPER = new JsonMapper();
    private static final Serde<Order> JSON =
            Serde.of(MAPPER::writeValueAsBytes, json -> MAPPER.readValue(json, Order.class));

    public record Order(String customer, int quantity, String item) {}

    private final RaftlogClient client;
    private final Producer<String, Order> producer;

    /** Creates the topic if it is missing. The producer is closed together with the client. */
    public Orders(RaftlogClient client) {
        this.client = client;
        if (client.admin().listTopics().join().stream()
                .noneMatch(topic -> topic.name().equals(TOPIC))) {
            client.admin().createTopic(NewTopic.of(TOPIC).withPartitions(1)).join();
        }
        producer = client.producer(Serdes.string(), JSON).build();
    }

    public static void main(String[] args) {
        try (var client = RaftlogClient.connect(args.length > 0 ? args[0] : "127.0.0.1:9401,127.0.0.1:9402")) {
            var orders = new Orders(client);
            System.out.println("written to " + orders.place(new Order("ann", 2, "tea")));
            orders.all().forEach(System.out::println);
        } catch (RefusedException e) {
            System.err.println(e.getMessage());
            System.exit(1);
        }
    }

    /** Returns once the order is on disk on a majority of the nodes, and throws otherwise. */
    public RecordMetadata place(Order order) {
        return producer.send(TOPIC, order.customer(), order).join();
    }

    /** Returns the orders that were placed before this call, the oldest first. */
    public List<Order> all() {
        var orders = new ArrayList<Order>();
        try (var consumer = client.consumer(Serdes.string(), JSON).build()) {
            consumer.assignTopic(TOPIC);
            var ends = consumer.endOffsets(consumer.assignment());
            while (ends.keySet().stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> orders.add(record.value()));
            }
        }
        return orders;
    }
}
