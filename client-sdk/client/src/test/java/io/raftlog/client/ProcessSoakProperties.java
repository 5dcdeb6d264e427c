package io.raftlog.client;

import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.FakePartition;
import io.raftlog.client.fake.ModelCoordinator;
import io.raftlog.client.fake.UnreliableCoordinator;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.tier.LongRunning;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/**
 * Exactly-once processing on real threads. The seed chooses the faults but not the interleaving, so a failure may not
 * repeat. {@code ProcessProperties} is the deterministic counterpart.
 */
@LongRunning("a soak on real threads, in real time")
class ProcessSoakProperties {
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 400;

    /** Injects failed calls to nodes and to the coordinator, processor exceptions, and members that expire or close. */
    @Property(tries = 20, shrinking = ShrinkingMode.OFF)
    void underFaultsTheOutputOfEachRecordIsVisibleOnce(@ForAll long seed) {
        Random random = new Random(seed);
        AtomicBoolean calm = new AtomicBoolean();
        try (FakeCluster cluster = new FakeCluster(3)) {
            List<FakePartition> input = cluster.createTopic("input", PARTITIONS);
            cluster.createTopic("output", PARTITIONS);
            ModelCoordinator model = new ModelCoordinator(() -> named(input));
            model.endTransactionsWith(cluster::end);
            cluster.onProduce((node, partition, batch) -> produce(partition, batch, draw(random, calm)));
            UnreliableCoordinator coordinator = new UnreliableCoordinator(model, () -> draw(random, calm));
            try (RaftlogClient client = cluster.connect(coordinator)) {
                write(client);
                Map<Integer, Integer> attempts = new ConcurrentHashMap<>();
                List<Subscription> members = new ArrayList<>();
                for (int life = 0; life < 6; life++) {
                    members.add(member(client, attempts, random.nextInt(4) + 1));
                    sleep(random.nextInt(150));
                    if (random.nextBoolean()) {
                        model.members().stream().findAny().ifPresent(model::expire);
                    }
                    if (life % 2 == 1) {
                        members.remove(random.nextInt(members.size())).close();
                    }
                }
                calm.set(true);

                await().until(() -> input.stream()
                        .allMatch(partition -> model.committed(partition.id()).orElse(0L) == partition.endOffset()));
                assertThat(members)
                        .allSatisfy(member -> assertThat(member.whenStopped()).isNotDone());
                members.forEach(Subscription::close);
                // A member's last abort request may have been lost, and its open transaction would hide all later
                // output.
                model.expireAbandonedTransactions();
                assertThat(readAll(client))
                        .containsExactlyInAnyOrderElementsOf(IntStream.range(0, RECORDS)
                                .map(i -> 2 * i)
                                .boxed()
                                .toList());
            }
        }
    }

    private static Map<PartitionId, String> named(List<FakePartition> input) {
        Map<PartitionId, String> all = new HashMap<>();
        input.forEach(partition -> all.put(partition.id(), "input"));
        return all;
    }

    private static int draw(Random random, AtomicBoolean calm) {
        synchronized (random) {
            return calm.get() ? Integer.MAX_VALUE : random.nextInt(6);
        }
    }

    private static CompletableFuture<ProduceResponse> produce(FakePartition partition, ByteBuffer batch, int draw) {
        return switch (draw) {
            case 0 -> FakeCluster.refuse(ErrorCode.LEADERSHIP_LOST, "before it was appended");
            case 1 -> {
                partition.append(batch);
                yield CompletableFuture.failedFuture(new IllegalStateException("response lost"));
            }
            default -> CompletableFuture.completedFuture(partition.append(batch));
        };
    }

    private static void write(RaftlogClient client) {
        try (Producer<Integer, Integer> producer =
                client.producer(Serdes.int32(), Serdes.int32()).batchBytes(200).build()) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(ProducerRecord.of("input", i % 17, i).withPartition(i % PARTITIONS));
            }
        }
    }

    /** A member that doubles each number. The first attempt for every seventh number fails after writing its output. */
    private static Subscription member(RaftlogClient client, Map<Integer, Integer> attempts, int concurrency) {
        return client.consumer(Serdes.int32(), Serdes.int32())
                .group("doubling")
                .topics("input")
                .maxPollRecords(20)
                .fetchMaxWait(Duration.ofMillis(50))
                .process(
                        (record, out) -> {
                            int number = Objects.requireNonNull(record.value());
                            out.send("output", record.key(), 2 * number);
                            if (number % 7 == 0 && attempts.merge(number, 1, Integer::sum) == 1) {
                                throw new IllegalStateException("not yet");
                            }
                        },
                        ProcessOptions.defaults()
                                .withConcurrency(concurrency)
                                .withRetryDelays(Duration.ofMillis(1), Duration.ofMillis(10))
                                .withCommitInterval(Duration.ofMillis(5)));
    }

    private static List<Integer> readAll(RaftlogClient client) {
        List<Integer> read = new ArrayList<>();
        try (Consumer<Integer, Integer> consumer =
                client.consumer(Serdes.int32(), Serdes.int32()).build()) {
            consumer.assignTopic("output");
            var ends = consumer.endOffsets(consumer.assignment());
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
            }
        }
        return read;
    }

    private static void sleep(int millis) {
        LockSupport.parkNanos(Duration.ofMillis(millis).toNanos());
    }
}
