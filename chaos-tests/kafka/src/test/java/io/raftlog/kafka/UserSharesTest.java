package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.model.Acl;
import io.raftlog.tier.LongRunning;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A user that floods a real node with topics, groups or transactional ids does not keep others from having theirs. */
@LongRunning("a secured node that is filled to its limits")
@RaftlogCluster(nodes = 1, secure = true)
class UserSharesTest {
    private static final String PASSWORD = "a password for tests";
    /** With ids of this length, few requests reach a limit on heap. */
    private static final String LONG_ID = "x".repeat(30_000);

    private Admin superuser;
    private Admin flooder;
    private Admin shop;
    private int ids;

    @BeforeEach
    void createUsers(io.raftlog.client.admin.Admin admin, ClusterControl cluster) {
        for (String user : List.of("flooder", "shop")) {
            List<Acl> acls = Stream.of(
                            Acl.ResourceType.TOPIC, Acl.ResourceType.GROUP, Acl.ResourceType.TRANSACTIONAL_ID)
                    .map(type -> Acl.allow(user, Acl.Operation.ALL, type, user, Acl.PatternType.PREFIXED))
                    .toList();
            admin.security().createUser(user, PASSWORD, acls).join();
        }
        superuser = Admin.create(cluster.kafkaConfig());
        flooder = Admin.create(cluster.kafkaConfig("flooder", PASSWORD));
        shop = Admin.create(cluster.kafkaConfig("shop", PASSWORD));
    }

    @AfterEach
    void closeClients() {
        Stream.of(superuser, flooder, shop).forEach(Admin::close);
    }

    @Test
    void aUserMayCreateThreeQuartersOfThePartitionsThatASuperuserMay() throws Exception {
        assertThat(maxPartitions(flooder)).isEqualTo(3 * maxPartitions(superuser) / 4);
    }

    @Test
    void oneTimeGroupsAreAllAcceptedAndKeepTheirOffsets() throws Exception {
        shop.createTopics(List.of(topic("shop-wide", 64))).all().get();
        Map<TopicPartition, OffsetAndMetadata> offsets = IntStream.range(0, 64)
                .boxed()
                .collect(Collectors.toMap(i -> new TopicPartition("shop-wide", i), i -> new OffsetAndMetadata(i)));
        List<String> groups =
                IntStream.range(0, 700).mapToObj(i -> "shop-once-" + i).toList();

        for (String group : groups) {
            shop.alterConsumerGroupOffsets(group, offsets).all().get();
        }

        assertThat(shop.listConsumerGroupOffsets(groups.get(0))
                        .partitionsToOffsetAndMetadata()
                        .get())
                .isEqualTo(offsets);
        shop.deleteConsumerGroups(groups).all().get();
    }

    @Test
    void aFloodOfGroupsLeavesRoomForOthersAndItsUserIsNamed(io.raftlog.client.admin.Admin admin, ClusterControl cluster)
            throws Exception {
        superuser
                .createTopics(List.of(topic("flooder", 1), topic("shop", 1)))
                .all()
                .get();

        Map<String, Object> impatient = new HashMap<>(cluster.kafkaConfig("flooder", PASSWORD));
        impatient.put("retries", 3);
        try (Admin flood = Admin.create(impatient)) {
            // The flood goes on after a refusal, because packing its groups makes some room.
            await().atMost(KafkaClients.DEADLINE.multipliedBy(3)).untilAsserted(() -> {
                while (isAccepted(commit(flood, "flooder", ids), TimeoutException.class)) {
                    ids++;
                }
                var node = admin.describeCluster().join().nodes().get(0);
                assertThat(node.status().orElseThrow().notices())
                        .anySatisfy(notice ->
                                assertThat(notice.message()).contains("budget groups", "User:flooder holds most"));
            });
        }

        assertThat(ids).isPositive();
        commit(shop, "shop", 0).get();
    }

    @Test
    void aFloodOfTransactionalIdsEvictsOnlyItsOwn() throws Exception {
        shop.fenceProducers(List.of("shop")).all().get();

        await().atMost(KafkaClients.DEADLINE).pollInterval(Duration.ofMillis(1)).until(() -> {
            flooder.fenceProducers(List.of("flooder" + ++ids + LONG_ID)).all().get();
            return ids % 20 == 0 && flooder.listTransactions().all().get().size() < ids;
        });

        assertThat(shop.listTransactions().all().get())
                .extracting(TransactionListing::transactionalId)
                .containsExactly("shop");
    }

    @Test
    void aReaderOfASharedTopicLeavesQueuesForOthers(io.raftlog.client.admin.Admin admin) throws Exception {
        shop.createTopics(List.of(topic("shop", 1))).all().get();
        var read = Acl.allow("flooder", Acl.Operation.READ, Acl.ResourceType.TOPIC, "shop", Acl.PatternType.LITERAL);
        admin.security().addAcls(List.of(read), ChangeMode.APPLY).join();

        while (isAccepted(createQueue(flooder, "flooder" + ids), PolicyViolationException.class)) {
            ids++;
        }

        assertThat(ids).isEqualTo(75);
        createQueue(shop, "shop").get();
    }

    private static Future<?> createQueue(Admin client, String group) {
        return client.alterShareGroupOffsets(group, Map.of(new TopicPartition("shop", 0), 0L))
                .all();
    }

    private static int maxPartitions(Admin client) throws Exception {
        int accepted = 0;
        for (int step = 1 << 11; step > 0; step /= 2) {
            var dryRun = client.createTopics(
                    List.of(topic("flooder", accepted + step)), new CreateTopicsOptions().validateOnly(true));
            accepted += isAccepted(dryRun.all(), PolicyViolationException.class) ? step : 0;
        }
        return accepted;
    }

    private static NewTopic topic(String name, int partitions) {
        return new NewTopic(name, partitions, (short) 1);
    }

    private static Future<?> commit(Admin client, String user, int group) {
        return client.alterConsumerGroupOffsets(
                        user + group + LONG_ID, Map.of(new TopicPartition(user, 0), new OffsetAndMetadata(0)))
                .all();
    }

    private static boolean isAccepted(Future<?> response, Class<? extends Exception> refusal)
            throws InterruptedException {
        try {
            response.get();
            return true;
        } catch (ExecutionException refused) {
            assertThat(refused).hasCauseInstanceOf(refusal);
            return false;
        }
    }
}
