package io.raftlog.client.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.HandlerOptions;
import io.raftlog.client.StartFrom;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.FakeCluster.PendingAcknowledgement;
import io.raftlog.client.internal.queue.QueueFetcher.Delivery;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.v1.AcknowledgeRecordsRequest;
import io.raftlog.protocol.v1.AcknowledgeRecordsResponse;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a worker whose acknowledgements get no response for a while. The test's thread is the worker's event loop. */
@Timeout(60)
class QueueJobsTest {
    private static final Duration LOCK = Duration.ofSeconds(9);

    private final FakeCluster cluster = new FakeCluster(1);
    private final PartitionId partition = cluster.createTopic("jobs", 1).get(0).id();
    private final ClusterRouter router = cluster.router(1);
    private final BlockingQueue<Runnable> loop = new LinkedBlockingQueue<>();
    private final List<Long> accepted = new ArrayList<>();
    private final QueueJobs jobs = new QueueJobs(
            router,
            loop::add,
            new WorkerSettings(
                    "workers",
                    new UUID(1, 1),
                    Set.of("jobs"),
                    new StartFrom.Beginning(),
                    Duration.ofSeconds(1),
                    Duration.ofMinutes(5),
                    HandlerOptions.defaults()),
            delivery -> accepted.add(delivery.record().offset()));
    private final List<QueueJobs.Job> held = new ArrayList<>();
    private final long startNanos = router.clock().nanoTime();

    @BeforeEach
    void acquire() throws Exception {
        var batch = new RecordBatchBuilder(CompressionCodec.NONE, 1_000);
        batch.tryAppend(0, null, null, List.of());
        batch.tryAppend(0, null, null, List.of());
        for (Record record : RecordBatch.of(batch.build(-1, (short) -1, -1)).records(1_000)) {
            held.add(jobs.add(new Delivery(partition, new TopicPartition("jobs", 0), record, 0, 1, 0), LOCK, startNanos)
                    .orElseThrow());
        }
    }

    @AfterEach
    void close() {
        router.close();
        cluster.close();
    }

    @Test
    void aSlowAcknowledgementDoesNotHoldBackTheRenewalsOfOtherJobs() throws Exception {
        jobs.finish(held.get(0), AcknowledgeRecordsRequest.Type.TYPE_ACCEPT, Duration.ZERO);
        assertThat(entriesOf(sentAt(Duration.ZERO))).containsExactly("0 TYPE_ACCEPT");

        assertThat(entriesOf(sentAt(LOCK.dividedBy(2)))).containsExactly("1 TYPE_RENEW");
    }

    @Test
    void aRenewalThatItsOutcomeHasOvertakenDoesNotDecide() throws Exception {
        PendingAcknowledgement renewals = sentAt(LOCK.dividedBy(3));
        held.forEach(job -> jobs.finish(job, AcknowledgeRecordsRequest.Type.TYPE_ACCEPT, Duration.ZERO));
        PendingAcknowledgement outcomes = sentAt(LOCK.dividedBy(2));

        respond(renewals, 0, 1);
        assertThat(jobs.isEmpty()).isFalse();
        respond(outcomes);

        assertThat(accepted).containsExactly(0L, 1L);
        assertThat(jobs.isEmpty()).isTrue();
    }

    private PendingAcknowledgement sentAt(Duration time) throws InterruptedException {
        jobs.tick(startNanos + time.toNanos(), /* isClosing= */ false);
        return cluster.acknowledgements().take();
    }

    private void respond(PendingAcknowledgement pending, Integer... refused) throws InterruptedException {
        pending.response()
                .onNext(AcknowledgeRecordsResponse.newBuilder()
                        .addAllRefused(List.of(refused))
                        .build());
        pending.response().onCompleted();
        loop.take().run();
    }

    private static List<String> entriesOf(PendingAcknowledgement pending) {
        return pending.request().getEntriesList().stream()
                .map(entry -> entry.getOffset() + " " + entry.getType())
                .toList();
    }
}
