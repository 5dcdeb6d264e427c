package io.raftlog.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.fake.Conditions;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.internal.consumer.FetchEvent;
import io.raftlog.client.internal.consumer.FetchSettings;
import io.raftlog.client.internal.consumer.Fetcher;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.RecordBatch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How many fetches a consumer sends, and how large they are. */
@Timeout(60)
class FetcherTest {
    private static final int PARTITION_BYTES = 10_000;
    private static final int LAST_PARTITION = 60;

    private final Orders orders = new Orders();
    private final FakeCluster cluster = orders.cluster();
    private final ClusterRouter router;
    private final Fetcher fetcher;

    FetcherTest() {
        for (int partition = 3; partition <= LAST_PARTITION; partition++) {
            cluster.addPartition("orders");
        }
        router = cluster.router(1);
        fetcher = new Fetcher(router, new FetchSettings(Conditions.TIMEOUT, 1, PARTITION_BYTES, 1 << 20, ""));
    }

    @AfterEach
    void close() {
        fetcher.close();
        router.close();
        orders.close();
    }

    @Test
    void eachFetchOfABacklogFillsAboutHalfOfTheBufferOrMoreAndNeverOverfillsIt() throws InterruptedException {
        orders.append(0, 0, 10_000, 10);
        Queue<RecordBatch> buffered = new ArrayDeque<>();
        read(0);

        for (int fetch = 0; fetch < 10; fetch++) {
            FetchEvent.Batches fetched = next();
            buffered.addAll(fetched.batches());

            assertThat(bytes(fetched.batches())).isGreaterThan(PARTITION_BYTES / 3);
            assertThat(bytes(buffered)).isLessThanOrEqualTo(PARTITION_BYTES);
            while (bytes(buffered) > PARTITION_BYTES / 2) {
                fetcher.consumed(fetched.partition(), buffered.remove().sizeInBytes());
            }
        }
    }

    @Test
    void partitionsThatBeginTogetherShareOneFetchBehindTheLongPollsOfTheirNode() throws InterruptedException {
        orders.append(1, 0, 1, 1);
        orders.append(LAST_PARTITION, 0, 1, 1);
        router.topicFor(Operation.READ, "orders").join();
        cluster.clock().freeze();

        // Node 1 leads the added partitions. The record from node 2 shows that the fetcher has seen them all.
        for (int partition = 3; partition <= LAST_PARTITION; partition++) {
            read(partition);
        }
        read(1);
        FetchEvent.Batches ofOtherNode = next();
        cluster.clock().advance(Duration.ofMillis(50));
        FetchEvent.Batches behindLongPolls = next();

        assertThat(ofOtherNode.partition().partition()).isEqualTo(1);
        assertThat(behindLongPolls.partition().partition()).isEqualTo(LAST_PARTITION);
        // Two long polls, the shared fetch, that of the other node, and one more after each response.
        assertThat(cluster.fetches()).isLessThanOrEqualTo(6);
    }

    @Test
    void aSeekDoesNotWaitBehindTheFetchesThatItMakesUseless() throws InterruptedException {
        orders.append(0, 0, 1, 1);
        router.topicFor(Operation.READ, "orders").join();
        cluster.clock().freeze();

        read(fetcher, 0, /* offset= */ 1);
        read(fetcher, 0, /* offset= */ 1);
        read(fetcher, 0, /* offset= */ 0);

        assertThat(next().batches()).hasSize(1);
    }

    @Test
    void stoppingAPartitionFreesItsBufferForTheOthers() throws InterruptedException {
        orders.append(0, 0, 10_000, 10);
        orders.append(1, 0, 1, 1);
        try (var tiny = new Fetcher(router, new FetchSettings(Conditions.TIMEOUT, 1, 10, 10, ""))) {
            read(tiny, 0, /* offset= */ 0);
            TopicPartition filling = next(tiny).partition();
            read(tiny, 1, /* offset= */ 0);

            tiny.stop(filling);

            assertThat(next(tiny).partition().partition()).isEqualTo(1);
        }
    }

    private void read(int partition) {
        read(fetcher, partition, /* offset= */ 0);
    }

    private void read(Fetcher reader, int partition, long offset) {
        reader.read(
                new TopicPartition("orders", partition),
                router.topicFor(Operation.READ, "orders").join(),
                /* generation= */ 1,
                offset);
    }

    private FetchEvent.Batches next() throws InterruptedException {
        return next(fetcher);
    }

    private static FetchEvent.Batches next(Fetcher reader) throws InterruptedException {
        return (FetchEvent.Batches) Objects.requireNonNull(reader.next(Conditions.TIMEOUT), "nothing was fetched");
    }

    private static int bytes(Iterable<RecordBatch> batches) {
        int bytes = 0;
        for (RecordBatch batch : batches) {
            bytes += batch.sizeInBytes();
        }
        return bytes;
    }
}
