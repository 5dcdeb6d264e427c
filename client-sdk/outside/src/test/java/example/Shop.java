package example;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serde;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.record.CompressionCodec;
import java.time.Duration;

/** A small application of the SDK. */
public final class Shop {
    private Shop() {}

    public static void main(String[] args) {
        try (var client = RaftlogClient.connect(args[0])) {
            System.out.println(
                    order(client, Serdes.string(), CompressionCodec.NONE).value());
        }
    }

    /** Writes "2 teas" to a new topic, and reads it in a group. */
    public static ConsumerRecord<String, String> order(
            RaftlogClient client, Serde<String> values, CompressionCodec codec) {
        client.admin().createTopic(NewTopic.of("orders").withPartitions(1)).join();
        try (var producer = client.producer(Serdes.string(), values)
                        .compression(codec)
                        .build();
                var consumer = client.consumer(Serdes.string(), values)
                        .group("shop")
                        .topics("orders")
                        .build()) {
            producer.send("orders", "ann", "2 teas").join();
            return consumer.poll(Duration.ofMinutes(1)).iterator().next();
        }
    }
}
