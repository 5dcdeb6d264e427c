package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.fault.IsolatedRack;
import io.raftlog.fault.Testbed;
import io.raftlog.fault.net.NodeCables;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.proxy.LinkCondition;
import io.raftlog.tools.proxy.LinkState;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests five node processes in three racks, each in a network namespace of its own. Proxies add a round trip of 20 ms between
 * the racks. Clients have no delay.
 */
@LongRunning("five nodes, about two minutes")
class DataCentresTest {
    private static final Duration ROUND_TRIP = Duration.ofMillis(20);
    /** Round trips are counted with this delay, because a loaded machine can add 20 ms to every write. */
    private static final Duration LONG_ROUND_TRIP = Duration.ofMillis(200);

    private static final Set<Integer> ALL = Set.of(1, 2, 3, 4, 5);
    private static final Set<Integer> OUTSIDE_RACK_1 = Set.of(2, 3, 5);
    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final String TOPIC = "orders";
    private static final int WRITES = 50;

    @TempDir
    private Path folder;

    private long nextOffset;

    @Test
    void aWriteTakesOneRoundTripAndThePreferredRackMayFail() throws Exception {
        assumeTrue(
                NodeCables.unavailable().isEmpty(),
                () -> NodeCables.unavailable().orElseThrow());
        NodeCables cables = NodeCables.create(5);
        LocalCluster cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT
                        .withNodes(5)
                        .withRacks(3)
                        .withFirstPort(TestPorts.nextCluster())
                        .withLocations(cables.locations()));
        try (Testbed testbed = Testbed.withCables(cluster, 1, cables)) {
            separateRacks(testbed, ALL, ROUND_TRIP);
            cluster.start();
            try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig());
                    Producer<String, String> producer =
                            client.producer(Serdes.string(), Serdes.string()).build()) {
                client.admin()
                        .createTopic(NewTopic.of(TOPIC)
                                .withPartitions(1)
                                .withConfigs(Map.of("leader.racks", "rack-1,rack-2")))
                        .join();
                awaitLeaderIn("rack-1", client, testbed);
                assertThat(roundTripsOfAWrite(producer, testbed, ALL)).isEqualTo(1);

                new IsolatedRack("rack-1", Set.of(1, 4), LinkState.DROPPED).inject(testbed);
                write(producer);
                awaitLeaderIn("rack-2", client, testbed);
                assertThat(roundTripsOfAWrite(producer, testbed, OUTSIDE_RACK_1))
                        .isEqualTo(1);

                separateRacks(testbed, ALL, ROUND_TRIP);
                awaitLeaderIn("rack-1", client, testbed);
                write(producer);

                // Now clients lose the rack too, and no connection is reset.
                List.of(1, 4).forEach(cables::pull);
                write(producer);
                awaitLeaderIn("rack-2", client, testbed);
                assertThat(roundTripsOfAWrite(producer, testbed, OUTSIDE_RACK_1))
                        .isEqualTo(1);

                cables.plugAll();
                awaitLeaderIn("rack-1", client, testbed);
                write(producer);
            }
        } finally {
            cluster.destroy();
        }
    }

    private static void separateRacks(Testbed testbed, Set<Integer> nodes, Duration roundTrip) {
        testbed.network()
                .set(
                        nodes.stream()
                                .flatMap(node -> testbed.linksOf(node).stream())
                                .filter(link -> nodes.contains(link.from()) && nodes.contains(link.to()))
                                .filter(link -> !testbed.rackOf(link.from()).equals(testbed.rackOf(link.to())))
                                .toList(),
                        LinkCondition.slow(roundTrip.dividedBy(2), Duration.ZERO));
    }

    private static void awaitLeaderIn(String rack, RaftlogClient client, Testbed testbed) {
        await().atMost(DEADLINE)
                .ignoreExceptions()
                .until(() -> client.admin()
                        .describeTopic(TOPIC)
                        .join()
                        .partitions()
                        .get(0)
                        .leaderStatus()
                        .filter(ReplicaStatus::writable)
                        .filter(leader ->
                                testbed.rackOf(leader.leaderId().orElseThrow()).equals(rack))
                        .isPresent());
    }

    /** Counts the whole round trips in a write between these nodes, and prints its latency at {@link #ROUND_TRIP}. */
    private long roundTripsOfAWrite(Producer<String, String> producer, Testbed testbed, Set<Integer> nodes)
            throws Exception {
        separateRacks(testbed, nodes, LONG_ROUND_TRIP);
        long roundTrips = fastestWrite(producer).dividedBy(LONG_ROUND_TRIP);
        separateRacks(testbed, nodes, ROUND_TRIP);
        System.out.printf(
                "fastest write with a round trip of %d ms: %d ms%n",
                ROUND_TRIP.toMillis(), fastestWrite(producer).toMillis());
        return roundTrips;
    }

    private Duration fastestWrite(Producer<String, String> producer) throws Exception {
        long fastest = Long.MAX_VALUE;
        for (int i = 0; i < WRITES; i++) {
            long start = System.nanoTime();
            write(producer);
            fastest = Math.min(fastest, System.nanoTime() - start);
        }
        return Duration.ofNanos(fastest);
    }

    /** A lost or duplicated record would shift the offsets. */
    private void write(Producer<String, String> producer) throws Exception {
        var written = producer.send(ProducerRecord.of(TOPIC, "x")).get(DEADLINE.toSeconds(), TimeUnit.SECONDS);

        assertThat(written.offset()).isEqualTo(nextOffset++);
    }
}
