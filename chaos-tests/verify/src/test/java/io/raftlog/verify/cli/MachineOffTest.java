package io.raftlog.verify.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Consumer;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RecordMetadata;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.fault.net.NodeCables;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes run in separate network namespaces, and one is unreachable, as after a power cut: connections to it are
 * neither accepted nor refused. This cannot be simulated on the loopback interface.
 */
@LongRunning("three nodes in network namespaces; SilentNodesTest has powered-off machines in CI")
@Timeout(value = 4, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MachineOffTest {
    private static final int FIRST_PORT = TestPorts.nextCluster();
    private static final int RECORDS = 200;
    /**
     * The request timeout. It must be below the default connect timeout of 30 s, so that a client that waits for that
     * timeout fails the test.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static final Duration DEADLINE = Duration.ofSeconds(60);

    @TempDir
    private static Path folder;

    private static NodeCables cables = NodeCables.NONE;
    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        assumeTrue(NodeCables.unavailable().isEmpty(), () -> "no network hosts: " + NodeCables.unavailable());
        cables = NodeCables.create(3);
        cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withFirstPort(FIRST_PORT).withLocations(cables.locations()));
        cluster.start();
    }

    @AfterAll
    static void destroy() {
        if (cluster != null) {
            cluster.destroy();
        }
        cables.close();
    }

    @AfterEach
    void powerOn() {
        cables.plugAll();
        await().atMost(DEADLINE)
                .until(() -> TestStdio.create(folder, Map.of(), "").run(arguments("cluster health")) == 0);
    }

    @Test
    void everyCommandSucceeds() {
        cables.pull(metadataLeader());

        // Each command starts at a random node, so some of them try the unreachable node first.
        List<String> failed = Stream.of(
                        "topic create refunds -p 3 -c cleanup.policy=compact",
                        "topic list",
                        "topic alter refunds -c min.compaction.lag.ms=1",
                        "produce refunds --key-separator :",
                        "topic describe refunds",
                        "consume refunds -e",
                        "consume refunds -e -g audit",
                        "group list",
                        "group describe audit",
                        "group lag audit",
                        "group members audit",
                        "group history audit",
                        "group reset-offsets audit --to start --apply",
                        "group undo audit --apply",
                        "group delete audit --yes",
                        "cluster info",
                        "node list",
                        "partition list",
                        "topic compact refunds --now",
                        "topic trim refunds --before end --apply --yes",
                        "topic delete refunds --yes")
                .flatMap(command -> {
                    TestStdio stdio = TestStdio.create(folder, Map.of(), "key:value\n");
                    return stdio.run(arguments(command)) == 0
                            ? Stream.empty()
                            : Stream.of(command + ": " + stdio.stderr());
                })
                .toList();

        assertThat(failed).isEmpty();
    }

    @Test
    void clientsThatWereConnectedContinue() throws Exception {
        try (RaftlogClient client = RaftlogClient.connect(
                        ClientConfig.of(cluster.addresses()).withRequestTimeout(TIMEOUT));
                Producer<String, String> producer =
                        client.producer(Serdes.string(), Serdes.string()).build();
                Consumer<String, String> consumer = client.consumer(Serdes.string(), Serdes.string())
                        .group("readers")
                        .build()) {
            client.admin().createTopic(NewTopic.of("orders").withPartitions(3)).join();
            consumer.subscribe(List.of("orders"));
            send(producer, 0);
            Set<String> read = new TreeSet<>();
            read(consumer, read, RECORDS);

            cables.pull(metadataLeader());

            send(producer, RECORDS);
            // Each request starts at a different node, so one of them tries the unreachable node first.
            for (String topic : List.of("parcels", "letters", "bills")) {
                client.admin().createTopic(NewTopic.of(topic)).join();
            }
            read(consumer, read, 2 * RECORDS);
            consumer.commitSync();
            assertThat(client.admin().groupLag("readers").join().records()).hasValue(0);
        }
    }

    /** Fails if a record is not acknowledged within the delivery timeout. */
    private static void send(Producer<String, String> producer, int from) {
        List<CompletableFuture<RecordMetadata>> sent = IntStream.range(from, from + RECORDS)
                .mapToObj(i -> producer.send(ProducerRecord.of("orders", "key-" + i, "value-" + i)))
                .toList();
        sent.forEach(CompletableFuture::join);
    }

    private static void read(Consumer<String, String> consumer, Set<String> read, int expected) {
        await().atMost(DEADLINE).until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
            return read.size() == expected;
        });
    }

    private static String[] arguments(String command) {
        List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
        arguments.addAll(List.of("--timeout", TIMEOUT.toSeconds() + "s", "-b", cluster.bootstrapServers()));
        return arguments.toArray(String[]::new);
    }

    /** Waits for a leader, because a healthy cluster may start an election at any time. */
    private static int metadataLeader() {
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
            return await().atMost(DEADLINE)
                    .until(() -> client.admin().describeCluster().join().metadataLeader(), OptionalInt::isPresent)
                    .getAsInt();
        }
    }
}
