package io.raftlog.client;

import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.ModelCoordinator;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;

/**
 * The base class for tests of the group "billing", which reads the topic "orders". It provides a fake cluster and a
 * model coordinator.
 */
abstract class BillingGroup {

    final FakeCluster cluster;
    final ModelCoordinator coordinator = new ModelCoordinator(this::partitions);
    final RaftlogClient client;

    /**
     * Starts the cluster and creates the topic.
     *
     * @param partitions the number of partitions of "orders"
     */
    BillingGroup(int nodes, int partitions) {
        cluster = new FakeCluster(nodes);
        cluster.createTopic("orders", partitions);
        client = cluster.connect(coordinator);
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private Map<PartitionId, String> partitions() {
        Map<PartitionId, String> all = new HashMap<>();
        for (int i = 0; i < cluster.partitionCount("orders"); i++) {
            all.put(id(i), "orders");
        }
        return all;
    }

    PartitionId id(int partition) {
        return cluster.partition("orders", partition).id();
    }

    ConsumerBuilder<String, String> member() {
        return client.consumer(Serdes.string(), Serdes.string())
                .group("billing")
                .topics("orders")
                .commitEvery(Duration.ofMillis(10))
                .fetchMaxWait(Duration.ofMillis(50));
    }
}
