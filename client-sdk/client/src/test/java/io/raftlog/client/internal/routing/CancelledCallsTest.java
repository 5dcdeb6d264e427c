package io.raftlog.client.internal.routing;

import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.FakeNode;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.ListedOffset;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the calls in flight on a connection that the node closes because the client has cancelled too many calls. This
 * can happen when a thousand consumers close at once.
 */
@Timeout(60)
class CancelledCallsTest {
    private final FakeCluster cluster = new FakeCluster(1);
    private final FakeNode node = cluster.node(1);
    private final PartitionId partition =
            cluster.createTopic("orders", 1).get(0).id();
    private final ClusterRouter router = cluster.router(1);

    @AfterEach
    void close() {
        router.close();
        cluster.close();
    }

    @Test
    void aReadIsRetried() throws Exception {
        node.pause();
        CompletableFuture<ListedOffset> read = router.offset(partition, new OffsetQuery.Latest());

        cancelTooMany();
        node.resume();

        assertThat(read.get(30, TimeUnit.SECONDS).getOffset()).isZero();
    }

    @Test
    void aChangeHasAnUnknownOutcome() {
        // The client probes a node before it sends a change. Pause the node after it has answered the probe.
        cluster.onResponse(response -> {
            node.pause();
            return response;
        });
        CompletableFuture<CreateTopicResponse> change = router.change(
                ClusterGrpc.getCreateTopicMethod(),
                CreateTopicRequest.newBuilder().setName("made").build());
        await().ignoreExceptions().until(() -> cluster.partitionCount("made") > 0);

        cancelTooMany();

        assertCutOff(CallFailedException.failureOf(catchThrowable(change::join)));
    }

    @Test
    void batchesOnAStreamMayHaveBeenAppended() throws Exception {
        CompletableFuture<Failure> broken = new CompletableFuture<>();
        router.openProduce(node.address(), new ProduceListener() {
            @Override
            public void appended(long correlationId, long baseOffset, boolean duplicate) {}

            @Override
            public void refused(long correlationId, Failure failure) {}

            @Override
            public void broken(Failure failure) {
                broken.complete(failure);
            }
        });
        node.pause();

        cancelTooMany();

        assertCutOff(broken.get(30, TimeUnit.SECONDS));
    }

    private static void assertCutOff(Failure failure) {
        assertThat(failure.code()).as(failure.toString()).isEqualTo(ErrorCode.CONNECTION_LOST);
        assertThat(failure.definite()).isFalse();
    }

    private void cancelTooMany() {
        FetchRequest request = FetchRequest.newBuilder()
                .setMaxWaitMs(1_000)
                .setMinBytes(1)
                .setMaxBytes(1_000)
                .addPartitions(FetchPartition.newBuilder()
                        .setPartition(ClientWire.encode(partition))
                        .setMaxBytes(1_000))
                .build();
        for (int i = 0; i <= FakeNode.MAX_CANCELLED_CALLS; i++) {
            router.fetch(node.address(), request, Duration.ofSeconds(30)).cancel(false);
        }
    }
}
