package io.raftlog.client.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.internal.group.CoordinatorClient;
import io.raftlog.client.internal.group.MemberIdentity;
import io.raftlog.client.internal.group.Membership;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class GroupCommitsTest {
    private final AtomicInteger attempts = new AtomicInteger();

    @Test
    void aCommitThatIsBackingOffFailsWithoutARetryWhenTheClientCloses() {
        try (FakeCluster cluster = new FakeCluster(1)) {
            cluster.createTopic("orders", 1);
            CompletableFuture<Void> commit;
            try (ClusterRouter router = cluster.router(1)) {
                CachedTopic topic = router.metadata().topic("orders").join();
                var partition = new OwnedPartition(topic.partitionId(0), new TopicPartition("orders", 0), topic, 0);
                var commits = new GroupCommits(
                        refusing(partition), new StableMember(), held -> true, Duration.ofHours(1), router.timer());
                cluster.clock().freeze();

                commit = commits.commit(Map.of(partition, 7L), false);

                assertThat(commit).isNotDone();
            }

            assertThat(commit).isDone();
            assertThatThrownBy(commit::join).hasMessageContaining("an election is in progress");
            assertThat(attempts).hasValue(1);
        }
    }

    /** A coordinator that refuses every commit of the partition with a retriable error. */
    private CoordinatorClient refusing(OwnedPartition partition) {
        return (CoordinatorClient) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CoordinatorClient.class}, (proxy, method, arguments) -> {
                    attempts.incrementAndGet();
                    return CompletableFuture.completedFuture(
                            Map.of(partition.id(), Failure.of(ErrorCode.NOT_LEADER, "an election is in progress")));
                });
    }

    private static final class StableMember implements Membership {
        @Override
        public MemberIdentity identity() {
            return new MemberIdentity("billing", new UUID(1, 1), 1);
        }

        @Override
        public boolean isMember() {
            return true;
        }

        @Override
        public CompletableFuture<Void> confirm() {
            return CompletableFuture.completedFuture(null);
        }
    }
}
