package io.raftlog.docs;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.DeadLetter;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.Header;
import io.raftlog.client.ProcessOptions;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RecordMetadata;
import io.raftlog.client.Serdes;
import io.raftlog.client.Subscription;
import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.record.CompressionCodec;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;

/** The examples of docs/how-to/sdk.md. The code between two markers must match a block of that page exactly. */
final class SdkExamples {
    private SdkExamples() {}

    // page begins
    static List<RecordMetadata> placeOrders(RaftlogClient client) {
        try (var producer = client.producer(Serdes.string(), Serdes.string())
                .compression(CompressionCodec.LZ4)
                .build()) {
            var sent = List.of( // send returns at once, so records can share a batch
                    producer.send("orders", "ann", "2"),
                    producer.send("orders", "bob", "many"),
                    producer.send(ProducerRecord.of("orders", "ann", "1").withHeader(Header.of("trace", "9f2"))));
            return sent.stream().map(CompletableFuture::join).toList(); // throws if a record has failed
        }
    }
    // page ends

    // page begins
    static void readOrders(RaftlogClient client, Collection<String> kitchen, BooleanSupplier running) {
        try (var consumer = client.consumer(Serdes.string(), Serdes.string())
                .group("kitchen")
                .topics("orders")
                .build()) {
            while (running.getAsBoolean()) {
                for (var order : consumer.poll(Duration.ofSeconds(1))) {
                    kitchen.add(order.key() + " wants " + order.value());
                }
            }
            consumer.commitSync(); // close() does not commit the last poll
        }
    }
    // page ends

    // page begins
    static Subscription shipOrders(RaftlogClient client, Collection<String> parcels) {
        var options = HandlerOptions.defaults()
                .withConcurrency(16) // keys at a time, so parcels must be thread-safe
                .withRetryDelays(Duration.ofMillis(100), Duration.ofSeconds(1))
                .withDeadLetterTopic("orders.dead");
        return client.consumer(Serdes.string(), Serdes.string())
                .group("shipping")
                .topics("orders")
                .handle(order -> parcels.add(Integer.parseInt(order.value()) + " for " + order.key()), options);
    }
    // page ends

    // page begins
    static String whyItFailed(ConsumerRecord<String, String> deadLetter) {
        var headers = new HashMap<String, String>();
        deadLetter.headers().forEach(header -> headers.put(header.key(), header.valueAsString()));
        return "%s failed %s times in %s: %s"
                .formatted(
                        deadLetter.key(),
                        headers.get(DeadLetter.ATTEMPTS),
                        headers.get(DeadLetter.GROUP),
                        headers.get(DeadLetter.REASON));
    }
    // page ends

    // page begins
    static Subscription writeInvoices(RaftlogClient client) {
        return client.consumer(Serdes.string(), Serdes.string())
                .group("billing")
                .topics("orders")
                .process(
                        (order, out) -> out.send("invoices", order.key(), order.value() + " at 2.50"),
                        ProcessOptions.defaults());
    }
    // page ends

    // page begins
    static String outcome(CompletableFuture<RecordMetadata> sent) throws InterruptedException, ExecutionException {
        try {
            return "written at " + sent.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RefusedException refused) {
                return "not written: " + refused.code(); // sending it again cannot duplicate it
            }
            if (e.getCause() instanceof OutcomeUnknownException unknown) {
                return "perhaps written: " + unknown.code(); // sending it again may
            }
            throw e;
        }
    }
    // page ends
}
