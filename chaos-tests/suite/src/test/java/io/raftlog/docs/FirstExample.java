package io.raftlog.docs;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import java.time.Duration;
import java.util.List;

/**
 * The SDK example of docs/tutorial/first-application.md. The imports and the code between the markers must match that
 * page exactly.
 */
final class FirstExample {
    private FirstExample() {}

    // page begins
    static List<String> payments(String cluster) throws Exception { // e.g. "127.0.0.1:9401,127.0.0.1:9402"
        var text = Serdes.string();
        try (var client = RaftlogClient.connect(cluster)) {
            client.admin()
                    .createTopic(NewTopic.of("payments").withPartitions(3))
                    .get();

            try (var producer = client.producer(text, text).build()) {
                var written = producer.send("payments", "ann", "12.50").get(); // on disk on a majority
                System.out.println(written); // payments/2@0: topic, partition, offset
            }
            try (var consumer = client.consumer(text, text)
                    .group("ledger")
                    .topics("payments")
                    .build()) {
                var records = consumer.poll(Duration.ofSeconds(10));
                consumer.commitSync(); // optional: the next poll also marks these records as processed
                return records.stream().map(r -> r.key() + " paid " + r.value()).toList();
            }
        }
    }
    // page ends
}
