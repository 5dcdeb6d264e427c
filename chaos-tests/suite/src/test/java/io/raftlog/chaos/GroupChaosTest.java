package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RebalanceListener;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.TopicPartition;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members of a consumer group join and leave while node processes are killed. Every record must be delivered, and no
 * committed offset may decrease.
 */
@LongRunning("a soak with random kills; ScenarioTest checks groups in CI")
class GroupChaosTest {
    private static final int RECORDS = Integer.getInteger("raftlog.group.records", 20_000);
    private static final int SECONDS = Integer.getInteger("raftlog.group.seconds", 12);
    private static final long SEED = Long.getLong("raftlog.seed", System.nanoTime());
    private static final int MEMBERS = 4;
    private static final int PARTITIONS = 8;
    private static final String TOPIC = "orders";
    private static final String GROUP = "billing";
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    @TempDir
    static Path directory;

    private static LocalCluster cluster;

    private final GroupWitness witness = new GroupWitness();
    private final CountDownLatch stop = new CountDownLatch(1);

    @BeforeAll
    static void startCluster() {
        cluster = LocalCluster.create(
                directory.resolve("cluster"),
                LocalCluster.Layout.DEFAULT
                        .withFirstPort(TestPorts.nextCluster())
                        .withConfig(Map.of("group.session.timeout.ms", "5000")));
        cluster.start();
    }

    @AfterAll
    static void destroyCluster() {
        cluster.destroy();
    }

    @Test
    void everyRecordIsDeliveredAndNoCommittedOffsetDecreases() throws Exception {
        System.out.println("raftlog.seed=" + SEED);
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
            client.admin()
                    .createTopic(NewTopic.of(TOPIC).withPartitions(PARTITIONS).withReplicationFactor(3))
                    .join();
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < MEMBERS; i++) {
                int number = i;
                threads.add(start("member-" + i, () -> churn(client, number)));
            }
            threads.add(start("watcher", () -> watch(client)));
            Thread writer = start("writer", () -> write(client));
            killNodes();
            writer.join(DEADLINE.toMillis());
            assertThat(writer.isAlive()).as("still writing").isFalse();

            await().atMost(DEADLINE).until(() -> witness.distinct() == RECORDS && lag(client) == 0);
            stop.countDown();
            for (Thread thread : threads) {
                thread.join(DEADLINE.toMillis());
            }
            assertThat(client.admin().describeGroup(GROUP).join().members()).isEmpty();
        }
        System.out.println(witness.summary());
        witness.verify();
    }

    private Thread start(String name, Runnable task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException | AssertionError e) {
                        witness.violation(name + ": " + e);
                    }
                },
                name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private boolean awaitStop(long millis) {
        try {
            return stop.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    private void write(RaftlogClient client) {
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            int slices = SECONDS * 20;
            for (int slice = 0; slice < slices && !awaitStop(50); slice++) {
                for (long i = (long) RECORDS * slice / slices; i < (long) RECORDS * (slice + 1) / slices; i++) {
                    producer.send(TOPIC, "k" + i, "v" + i).whenComplete((record, thrown) -> {
                        if (thrown != null) {
                            witness.violation("not written: " + thrown);
                        }
                    });
                }
            }
        }
    }

    /** Runs a series of members that each leave after a few seconds. The last one stays until the test ends. */
    private void churn(RaftlogClient client, int number) {
        Random random = new Random(SEED + number);
        long end = System.nanoTime() + Duration.ofSeconds(SECONDS).toNanos();
        for (int incarnation = 0; !awaitStop(0); incarnation++) {
            boolean last = System.nanoTime() - end >= 0;
            long until = last
                    ? Long.MAX_VALUE
                    : System.nanoTime()
                            + Duration.ofMillis(500 + random.nextInt(4_000)).toNanos();
            member(client, "member-" + number + "." + incarnation, until);
        }
    }

    private void member(RaftlogClient client, String name, long untilNanos) {
        Map<TopicPartition, GroupWitness.Ownership> ownerships = new HashMap<>();
        RebalanceListener listener = new RebalanceListener() {
            @Override
            public void assigned(Set<TopicPartition> partitions) {
                partitions.forEach(each -> ownerships.put(each, new GroupWitness.Ownership()));
            }

            @Override
            public void revoked(Set<TopicPartition> partitions) {
                partitions.forEach(ownerships::remove);
            }

            @Override
            public void lost(Set<TopicPartition> partitions) {
                partitions.forEach(ownerships::remove);
            }
        };
        try (Consumer<String, String> consumer = client.consumer(Serdes.string(), Serdes.string())
                .group(GROUP)
                .topics(TOPIC)
                .maxPollRecords(200)
                .commitEvery(Duration.ofMillis(200))
                .onRebalance(listener)
                .build()) {
            while (!awaitStop(0) && untilNanos - System.nanoTime() > 0) {
                poll(consumer, name, ownerships);
            }
        }
    }

    private void poll(
            Consumer<String, String> consumer, String name, Map<TopicPartition, GroupWitness.Ownership> ownerships) {
        try {
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
                GroupWitness.Ownership ownership = ownerships.get(record.topicPartition());
                if (ownership == null) {
                    witness.violation(name + " got " + record + ", from a partition that it does not own");
                } else {
                    witness.delivered(ownership, name, record);
                }
            }
        } catch (RaftlogException e) {
            if (!e.retriable()) {
                throw e;
            }
        }
    }

    /** Polls the committed offsets of the group. */
    private void watch(RaftlogClient client) {
        while (!awaitStop(100)) {
            try {
                for (GroupLag.Partition each :
                        client.admin().groupLag(GROUP).join().partitions()) {
                    each.committed().ifPresent(offset -> witness.committed(each.partition(), offset));
                }
            } catch (CompletionException e) {
                // The coordinator is unavailable, or the group does not exist yet. Keep polling.
            }
        }
    }

    private static long lag(RaftlogClient client) {
        try {
            return client.admin().groupLag(GROUP).join().records().orElse(-1);
        } catch (CompletionException e) {
            return -1;
        }
    }

    private void killNodes() {
        Random random = new Random(SEED);
        long end = System.nanoTime() + Duration.ofSeconds(SECONDS).toNanos();
        while (end - System.nanoTime() > 0 && !awaitStop(1_000 + random.nextInt(2_000))) {
            int victim = 1 + random.nextInt(3);
            cluster.kill(victim);
            awaitStop(random.nextInt(2_000));
            cluster.restart(victim, DEADLINE, ready -> {});
        }
    }
}
