package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.model.Acl;
import io.raftlog.tier.Slow;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A user that floods a real node with topics, groups or transactional ids does not keep others from having theirs. */
@Slow("a secured node")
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
    void aFloodOfGroupsLeavesRoomForOthers() throws Exception {
        superuser
                .createTopics(List.of(topic("flooder", 1), topic("shop", 1)))
                .all()
                .get();

        int groups = 0;
        while (isAccepted(commit(flooder, "flooder", groups))) {
            groups++;
        }

        assertThat(groups).isPositive();
        assertThat(isAccepted(commit(shop, "shop", 0))).isTrue();
        assertThat(isAccepted(commit(flooder, "flooder", groups))).isFalse();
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

    private static int maxPartitions(Admin client) throws Exception {
        int accepted = 0;
        for (int step = 1 << 11; step > 0; step /= 2) {
            var dryRun = client.createTopics(
                    List.of(topic("flooder", accepted + step)), new CreateTopicsOptions().validateOnly(true));
            accepted += isAccepted(dryRun.all()) ? step : 0;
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

    private static boolean isAccepted(Future<?> response) throws InterruptedException {
        try {
            response.get();
            return true;
        } catch (ExecutionException refused) {
            assertThat(refused).hasCauseInstanceOf(PolicyViolationException.class);
            return false;
        }
    }
}
