package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.Consumer;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills all nodes at once during writes, several times. They must recover without manual help. */
@LongRunning("a soak; PowerCutTest stops all nodes under load in CI")
class AllKilledUnderLoadTest {
    private static final int ROUNDS = 5;
    private static final int NODES = 3;
    private static final int ACKNOWLEDGED_BEFORE_KILL = 2_000;
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final String TOPIC = "killed";

    @TempDir
    static Path directory;

    private static LocalCluster cluster;

    private final Set<Integer> acknowledged = new ConcurrentSkipListSet<>();
    private int next;

    @BeforeAll
    static void startCluster() {
        cluster = LocalCluster.create(
                directory.resolve("cluster"), LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()));
        cluster.start();
    }

    @AfterAll
    static void destroyCluster() {
        cluster.destroy();
    }

    @Test
    void everyReplicaRecoversWithAllAcknowledgedRecords() throws Exception {
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
            client.admin()
                    .createTopic(NewTopic.of(TOPIC).withPartitions(6).withReplicationFactor(NODES))
                    .join();
        }
        for (int round = 0; round < ROUNDS; round++) {
            writeUntilKilled();
            cluster.start(DEADLINE, ready -> {});
            assertThat(quarantined()).isEmpty();
        }

        assertThat(readAll()).containsAll(acknowledged);
    }

    /** Sends records asynchronously and kills all nodes, so that writes in flight are torn at random positions. */
    private void writeUntilKilled() throws InterruptedException {
        var acknowledgements = new CountDownLatch(ACKNOWLEDGED_BEFORE_KILL);
        var killed = new AtomicBoolean();
        var writer = new Thread(() -> write(acknowledgements, killed), "writer");
        writer.start();
        assertThat(acknowledgements.await(DEADLINE.toSeconds(), TimeUnit.SECONDS))
                .isTrue();
        var killers = new ArrayList<Thread>();
        for (int node = 1; node <= NODES; node++) {
            int victim = node;
            var killer = new Thread(() -> cluster.kill(victim), "killer");
            killers.add(killer);
            killer.start();
        }
        for (Thread killer : killers) {
            killer.join();
        }
        killed.set(true);
        writer.join();
    }

    /**
     * Writes until the kill and ignores failed sends: on a busy machine, a record may time out even before the kill.
     */
    private void write(CountDownLatch acknowledgements, AtomicBoolean killed) {
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers());
                Producer<byte[], String> producer = client.producer(Serdes.bytes(), Serdes.string())
                        .batchBytes(16_384)
                        .bufferBytes(1 << 20)
                        // Keep the delivery timeout short, because close() waits for the records in flight.
                        .deliveryTimeout(Duration.ofSeconds(2))
                        .build()) {
            while (!killed.get()) {
                int value = next++;
                producer.send(TOPIC, null, value + " " + "x".repeat(value % 500))
                        .whenComplete((record, failure) -> {
                            if (failure == null) {
                                acknowledged.add(value);
                                acknowledgements.countDown();
                            }
                        });
            }
        }
    }

    private static List<Path> quarantined() throws IOException {
        var found = new ArrayList<Path>();
        for (int node = 1; node <= NODES; node++) {
            Path quarantine = cluster.root().resolve("node-" + node).resolve("data/raft/quarantined");
            if (Files.exists(quarantine)) {
                try (Stream<Path> groups = Files.list(quarantine)) {
                    found.addAll(groups.toList());
                }
            }
        }
        return found;
    }

    private static Set<Integer> readAll() {
        var values = new ConcurrentSkipListSet<Integer>();
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers());
                Consumer<byte[], String> consumer =
                        client.consumer(Serdes.bytes(), Serdes.string()).build()) {
            consumer.assignTopic(TOPIC);
            var ends = consumer.endOffsets(consumer.assignment());
            await().atMost(DEADLINE).until(() -> {
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                    values.add(Integer.valueOf(record.value().split(" ", 2)[0]));
                }
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
        }
        return values;
    }
}
