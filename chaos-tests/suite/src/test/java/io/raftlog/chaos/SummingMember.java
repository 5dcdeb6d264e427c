package io.raftlog.chaos;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.ProcessOptions;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RebalanceListener;
import io.raftlog.client.Serdes;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The group member process of {@link ExactlyOnceTest}. For each input number, it writes the number and the running sum
 * of its partition. The sum is stored only in the output topic, so an output record that is lost, duplicated or visible
 * too late makes all later sums wrong.
 */
final class SummingMember {
    static final String NUMBERS = "numbers";
    static final String SUMS = "sums";
    static final String GROUP = "summing";

    private SummingMember() {}

    /** An output record: the number, and the running sum that includes it. */
    record Sum(long number, long sum) {
        static Sum parse(String text) {
            int end = text.indexOf(' ');
            return new Sum(Long.parseLong(text.substring(0, end)), Long.parseLong(text.substring(end + 1)));
        }

        @Override
        public String toString() {
            return number + " " + sum;
        }
    }

    /** @param args the bootstrap servers, as the only argument */
    public static void main(String[] args) {
        var text = Serdes.string();
        ClientConfig config = ClientConfig.of(args[0]).withClientId(clientId(ProcessHandle.current()));
        try (RaftlogClient client = RaftlogClient.connect(config)) {
            Map<Integer, Long> sums = new ConcurrentHashMap<>();
            client.consumer(text, text)
                    .group(GROUP)
                    .topics(NUMBERS)
                    .maxPollRecords(100)
                    .onRebalance(new RebalanceListener() {
                        @Override
                        public void assigned(Set<TopicPartition> partitions) {
                            partitions.forEach(each -> sums.put(each.partition(), lastSum(client, each.partition())));
                        }
                    })
                    .process(
                            (number, out) -> {
                                long value = Long.parseLong(String.valueOf(number.value()));
                                long sum = sums.merge(number.partition(), value, Long::sum);
                                out.send(ProducerRecord.<String, String>of(SUMS, new Sum(value, sum).toString())
                                        .withPartition(number.partition()));
                            },
                            ProcessOptions.defaults())
                    .whenStopped()
                    .join();
        }
    }

    /** The client id of the member in this process. */
    static String clientId(ProcessHandle process) {
        return "summing-" + process.pid();
    }

    /** Returns the sum in the partition's last output record, or 0 if there is none. */
    private static long lastSum(RaftlogClient client, int partition) {
        TopicPartition copies = new TopicPartition(SUMS, partition);
        long last = 0;
        try (Consumer<String, String> consumer =
                client.consumer(Serdes.string(), Serdes.string()).build()) {
            consumer.assign(Set.of(copies));
            long end = consumer.endOffsets(Set.of(copies)).getOrDefault(copies, 0L);
            while (consumer.position(copies) < end) {
                for (ConsumerRecord<String, String> copy : consumer.poll(Duration.ofMillis(200))) {
                    last = Sum.parse(String.valueOf(copy.value())).sum();
                }
            }
        }
        return last;
    }
}
