package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.admin.GroupLag;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.StreamsGroupDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka Streams with {@code group.protocol=streams} (KIP-1071), where the coordinator assigns tasks and creates topics. */
@LongRunning("a second Streams application; KafkaStreamsTest and StreamsGroupsTest run in CI")
@RaftlogCluster(nodes = 4)
class KafkaStreamsGroupTest {
    private static final String APPLICATION = "words";
    private static final String WORDS = "words";
    private static final String COUNTS = "counts";
    private static final List<String> ROUND = List.of("raft", "log", "raft");

    @Test
    void countsAreExactAcrossAKilledCoordinatorAndToolsSeeTheGroup(
            ClusterControl cluster, io.raftlog.client.admin.Admin raftlog, @TempDir Path state) throws Exception {
        var clients = new KafkaClients(cluster.kafkaServers());
        try (Admin admin = clients.admin();
                KafkaProducer<String, String> producer = clients.producer()) {
            admin.createTopics(List.of(new NewTopic(WORDS, 2, (short) 3), new NewTopic(COUNTS, 1, (short) 3)))
                    .all()
                    .get();
            var group = new ConfigResource(ConfigResource.Type.GROUP, APPLICATION);
            var delay = new ConfigEntry("streams.initial.rebalance.delay.ms", "0");
            admin.incrementalAlterConfigs(Map.of(group, List.of(new AlterConfigOp(delay, AlterConfigOp.OpType.SET))))
                    .all()
                    .get();

            KafkaStreams streams = start(cluster.kafkaServers(), state);
            try {
                countRound(1, producer, clients);
                cluster.kill(cluster.metadataLeader());
                countRound(2, producer, clients);

                StreamsGroupDescription described = describe(admin);
                assertThat(described.members()).hasSize(1);
                assertThat(described.subtopologies()).hasSize(2);
                assertThat(admin.describeConfigs(List.of(group))
                                .all()
                                .get()
                                .get(group)
                                .get(delay.name())
                                .value())
                        .isEqualTo("0");
                await().atMost(KafkaClients.DEADLINE)
                        .untilAsserted(() -> assertThat(
                                        raftlog.groupLag(APPLICATION).get().partitions())
                                .hasSize(4)
                                .allMatch(partition -> partition.member().isPresent())
                                .filteredOn(partition ->
                                        partition.partition().topic().equals(WORDS))
                                .extracting(GroupLag.Partition::records)
                                .allMatch(records -> records.orElse(-1) == 0));
                rebalance(streams, admin);
            } finally {
                streams.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP)
                        .withTimeout(KafkaClients.DEADLINE));
            }

            assertThat(admin.listGroups(ListGroupsOptions.forStreamsGroups())
                            .all()
                            .get())
                    .extracting(GroupListing::groupId)
                    .containsExactly(APPLICATION);
            admin.deleteStreamsGroups(List.of(APPLICATION)).all().get();
            assertThat(raftlog.listGroups().get()).isEmpty();
        }
    }

    /**
     * Adds a second member, and waits until both have their new assignment. This ensures that the first member has
     * found the new coordinator. Otherwise it could send its leave request, which is not retried, to the killed one.
     */
    private static void rebalance(KafkaStreams streams, Admin admin) {
        assertThat(streams.addStreamThread()).isPresent();
        await().atMost(KafkaClients.DEADLINE).untilAsserted(() -> {
            StreamsGroupDescription group = describe(admin);
            assertThat(group.members()).hasSize(2);
            assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
        });
    }

    private static StreamsGroupDescription describe(Admin admin) throws Exception {
        return admin.describeStreamsGroups(List.of(APPLICATION)).all().get().get(APPLICATION);
    }

    /**
     * Sends one round of words, and checks that each was counted exactly once: its counts must be 1, 2, 3 and so on.
     */
    private static void countRound(int round, KafkaProducer<String, String> producer, KafkaClients clients) {
        ROUND.forEach(word -> producer.send(new ProducerRecord<>(WORDS, word)));
        producer.flush();

        var counts = clients.read(COUNTS, read -> read.size() >= round * ROUND.size());

        Map<String, Integer> seen = new HashMap<>();
        counts.forEach(count -> assertThat(count.value())
                .isEqualTo(seen.merge(count.key(), 1, Integer::sum).toString()));
        assertThat(seen).isEqualTo(Map.of("raft", 2 * round, "log", round));
    }

    private static KafkaStreams start(String servers, Path state) {
        var builder = new StreamsBuilder();
        builder.stream(WORDS, Consumed.with(Serdes.String(), Serdes.String()))
                .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
                .count(Materialized.as(Stores.inMemoryKeyValueStore("counted")))
                .toStream()
                .mapValues(count -> count.toString())
                .to(COUNTS, Produced.with(Serdes.String(), Serdes.String()));
        var settings = new Properties();
        settings.putAll(
                Map.of("bootstrap.servers", servers, "application.id", APPLICATION, "state.dir", state.toString()));
        settings.putAll(Map.of("group.protocol", "streams", "processing.guarantee", "exactly_once_v2"));
        settings.put("statestore.cache.max.bytes", 0);
        var streams = new KafkaStreams(builder.build(), settings);
        streams.start();
        return streams;
    }
}
