package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.ProcessOptions;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.CompactionReport;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.model.TopicPartition;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.backup.Backup;
import io.raftlog.tools.backup.BackupStore;
import io.raftlog.tools.backup.Restore;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes a backup while a producer writes and a group commits. Every record and offset that was acknowledged before the
 * backup began must be in the restored cluster, at the same offsets.
 */
@LongRunning("two clusters of three nodes; BackupCommandsTest runs in CI")
class BackupUnderLoadTest {
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final int RECORDS_BEFORE_BACKUP = 20_000;
    /** Limits the records in flight, which bounds the test's memory use. */
    private static final int MAX_IN_FLIGHT = 100;

    private static final int PARTITIONS = 3;
    private static final String WRITTEN = "written";
    private static final String COMPACTED = "compacted";
    private static final String COPIED = "copied";
    private static final String GROUP = "readers";

    private static final Backup.Listener SILENT = new Backup.Listener() {
        @Override
        public void onRead(int bytes) {}

        @Override
        public void warn(String line) {}
    };

    @TempDir
    private Path folder;

    private final Map<TopicPartition, Map<Long, String>> acknowledged = new ConcurrentHashMap<>();
    private final Map<TopicPartition, Long> committed = new ConcurrentHashMap<>();
    private final AtomicBoolean stopped = new AtomicBoolean();

    @Test
    void everythingAcknowledgedBeforeABackupIsInTheRestoredCluster() throws Exception {
        Map<TopicPartition, Map<Long, String>> before = new HashMap<>();
        Map<TopicPartition, Long> committedBefore;
        Map<Long, String> compacted;
        try (LocalCluster source = started("source");
                RaftlogClient client = RaftlogClient.connect(source.bootstrapServers())) {
            client.admin()
                    .createTopic(NewTopic.of(WRITTEN).withPartitions(PARTITIONS))
                    .join();
            compacted = compact(client);
            Thread writer = started(() -> write(client));
            Thread reader = started(() -> readAndCommit(client));
            await().atMost(DEADLINE)
                    .until(() -> count(acknowledged) >= RECORDS_BEFORE_BACKUP && committed.size() == PARTITIONS);

            acknowledged.forEach((partition, records) -> before.put(partition, new TreeMap<>(records)));
            committedBefore = Map.copyOf(committed);
            Backup.of(client, BackupStore.inFolder(folder.resolve("backups")), Set.of(), true, SILENT);
            assertThat(count(acknowledged))
                    .as("records written during the backup")
                    .isGreaterThan(count(before));

            stopped.set(true);
            writer.join();
            reader.join();
        }

        try (LocalCluster target = started("target");
                RaftlogClient client = RaftlogClient.connect(target.bootstrapServers())) {
            target.kill(3);
            Restore restore = new Restore(
                    client, BackupStore.inFolder(folder.resolve("backups")).find(), Restore.Options.DEFAULT);
            restore.apply(warning -> {});
            // Let node 3 catch up from the other two nodes, and then kill node 1.
            target.restart(3, DEADLINE, ready -> {});
            await().atMost(DEADLINE).until(() -> hasAllReplicas(client, WRITTEN) && hasAllReplicas(client, COMPACTED));
            target.kill(1);

            Map<TopicPartition, Map<Long, String>> restored = read(client, WRITTEN);
            before.forEach((partition, records) ->
                    assertThat(restored.get(partition)).as("%s", partition).containsAllEntriesOf(records));
            assertThat(read(client, COMPACTED).get(new TopicPartition(COMPACTED, 0)))
                    .isEqualTo(compacted);
            Map<TopicPartition, Long> offsets = new HashMap<>();
            for (GroupLag.Partition each : client.admin().groupLag(GROUP).join().partitions()) {
                offsets.put(each.partition(), each.committed().orElseThrow());
            }
            committedBefore.forEach((partition, offset) ->
                    assertThat(offsets.get(partition)).as("%s", partition).isGreaterThanOrEqualTo(offset));
        }
    }

    @Test
    void anExactlyOnceApplicationNeitherRepeatsNorSkipsAfterARestore() throws Exception {
        List<Path> backups = new ArrayList<>();
        try (LocalCluster source = started("source");
                RaftlogClient client = RaftlogClient.connect(source.bootstrapServers())) {
            for (String topic : List.of(WRITTEN, COPIED)) {
                client.admin()
                        .createTopic(NewTopic.of(topic).withPartitions(PARTITIONS))
                        .join();
            }
            Thread writer = started(() -> write(client));
            try (AutoCloseable copying = copyExactlyOnce(client)) {
                await().atMost(DEADLINE).until(() -> !read(client, COPIED).isEmpty());
                for (int i = 0; i < 3; i++) {
                    backups.add(folder.resolve("backup" + i));
                    Backup.of(client, BackupStore.inFolder(backups.get(i)), Set.of(), true, SILENT);
                }
            }
            stopped.set(true);
            writer.join();
        }

        for (Path backup : backups) {
            try (LocalCluster target = started(backup.getFileName() + "-restored");
                    RaftlogClient client = RaftlogClient.connect(target.bootstrapServers())) {
                new Restore(client, BackupStore.inFolder(backup).find(), Restore.Options.DEFAULT).apply(warning -> {});
                try (AutoCloseable copying = copyExactlyOnce(client)) {
                    await().atMost(DEADLINE)
                            .until(() -> client.admin().groupLag(GROUP).join().partitions().stream()
                                    .allMatch(partition -> partition.committed().equals(partition.endOffset())));
                }
                List<String> input = sortedValues(client, WRITTEN);
                List<String> output = sortedValues(client, COPIED);
                assertThat(output.size()).isPositive().isEqualTo(input.size());
                assertThat(output.equals(input)).as("the same values").isTrue();
            }
        }
    }

    private static AutoCloseable copyExactlyOnce(RaftlogClient client) {
        return client.consumer(Serdes.string(), Serdes.string())
                .group(GROUP)
                .topics(WRITTEN)
                .process((record, out) -> out.send(COPIED, record.value(), record.value()), ProcessOptions.defaults());
    }

    private static List<String> sortedValues(RaftlogClient client, String topic) {
        return read(client, topic).values().stream()
                .flatMap(records -> records.values().stream())
                .sorted()
                .toList();
    }

    private static boolean hasAllReplicas(RaftlogClient client, String topic) {
        return client.admin().describeTopic(topic).join().partitions().stream()
                .allMatch(partition -> partition
                        .leaderStatus()
                        .filter(leader ->
                                leader.followers().stream().allMatch(follower -> follower.entriesBehind() == 0))
                        .isPresent());
    }

    private LocalCluster started(String name) {
        LocalCluster cluster = LocalCluster.create(
                folder.resolve(name), LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()));
        cluster.start();
        return cluster;
    }

    private static Thread started(Runnable work) {
        Thread thread = new Thread(work);
        thread.start();
        return thread;
    }

    private static int count(Map<TopicPartition, Map<Long, String>> records) {
        return records.values().stream().mapToInt(Map::size).sum();
    }

    private void write(RaftlogClient client) {
        try (Producer<byte[], String> producer =
                client.producer(Serdes.bytes(), Serdes.string()).build()) {
            for (int i = 0; !stopped.get(); i++) {
                String value = Integer.toString(i);
                CompletableFuture<?> sent = producer.send(WRITTEN, null, value)
                        .thenAccept(written -> acknowledged
                                .computeIfAbsent(
                                        new TopicPartition(WRITTEN, written.partition()),
                                        p -> new ConcurrentHashMap<>())
                                .put(written.offset(), value));
                if (i % MAX_IN_FLIGHT == 0) {
                    sent.join();
                }
            }
        }
    }

    private void readAndCommit(RaftlogClient client) {
        try (Consumer<byte[], String> consumer = client.consumer(Serdes.bytes(), Serdes.string())
                .group(GROUP)
                .topics(WRITTEN)
                .commitManually()
                .build()) {
            while (!stopped.get()) {
                consumer.poll(Duration.ofMillis(100));
                Map<TopicPartition, Long> positions = new HashMap<>();
                consumer.assignment().forEach(each -> positions.put(each, consumer.position(each)));
                consumer.commitSync();
                committed.putAll(positions);
            }
        }
    }

    /** Fills a topic, compacts it, and returns the records that are left. */
    private static Map<Long, String> compact(RaftlogClient client) {
        client.admin()
                .createTopic(NewTopic.of(COMPACTED).withPartitions(1).withConfig("cleanup.policy", "compact"))
                .join();
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            for (int i = 0; i < 1000; i++) {
                producer.send(COMPACTED, "key " + (i < 500 ? i % 7 : i), "value " + i);
            }
        }
        CompactionReport requested = client.admin().compactNow(COMPACTED).join();
        await().atMost(DEADLINE)
                .until(() -> client.admin().compactNow(COMPACTED).join().reaches(requested));
        Map<Long, String> left = read(client, COMPACTED).get(new TopicPartition(COMPACTED, 0));
        assertThat(left).hasSize(507);
        return left;
    }

    private static Map<TopicPartition, Map<Long, String>> read(RaftlogClient client, String topic) {
        Map<TopicPartition, Map<Long, String>> records = new HashMap<>();
        try (Consumer<byte[], String> consumer =
                client.consumer(Serdes.bytes(), Serdes.string()).build()) {
            consumer.assignTopic(topic);
            Map<TopicPartition, Long> ends = consumer.endOffsets(List.copyOf(consumer.assignment()));
            await().atMost(DEADLINE).until(() -> {
                for (ConsumerRecord<byte[], String> record : consumer.poll(Duration.ofMillis(200))) {
                    records.computeIfAbsent(new TopicPartition(topic, record.partition()), p -> new TreeMap<>())
                            .put(record.offset(), record.value());
                }
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
        }
        return records;
    }
}
