package io.raftlog.verify;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.ClientObserver;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.Subscription;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.DeadRecords;
import io.raftlog.client.admin.GroupLag;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A worker of the queue, with raftlog's client. At the end it finishes all records, retries the dead ones, and finishes those. */
public final class QueueWorkload implements WorkloadClient {
    private static final int CONCURRENCY = 32;

    /** Longer than a lock, so that the worker must renew it. */
    private static final Duration SLOW_JOB = Duration.ofSeconds(15);

    private static final Duration COUNT_INTERVAL = Duration.ofSeconds(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** Longer than the locks of the workers that have stopped. */
    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);

    private final ClientConfig config;
    private final QueueJournal queue;
    private final StopSignal stop;

    public QueueWorkload(ClientConfig config, QueueJournal queue, StopSignal stop) {
        this.queue = queue;
        this.stop = stop;
        this.config = config.withObserver(new ClientObserver() {
            @Override
            public void onAccepted(String name, ConsumerRecord<?, ?> record) {
                queue.accepted("raftlog", RaftlogLibrary.read(record), record.deliveryCount());
            }
        });
    }

    @Override
    public String name() {
        return "queue";
    }

    @Override
    public void run() throws InterruptedException {
        try (RaftlogClient client = RaftlogClient.connect(config)) {
            if (queue.configured().getCount() > 0) {
                client.admin()
                        .copies()
                        .alterGroupConfigs(
                                queue.name(),
                                Map.of(
                                        "share.auto.offset.reset",
                                        "earliest",
                                        "share.isolation.level",
                                        "read_committed"),
                                Set.of())
                        .join();
                queue.configured().countDown();
            }
            try (Subscription worker = start(client)) {
                CompletableFuture<Void> stopped = worker.whenStopped();
                while (!stop.requested() && !stopped.isDone()) {
                    stop.await(COUNT_INTERVAL);
                    // A fault may keep the coordinator from responding.
                    client.admin()
                            .groupLag(queue.name())
                            .thenAccept(queue::counted)
                            .exceptionally(failure -> null)
                            .join();
                }
                stopped.getNow(null);
            }
        }
    }

    private Subscription start(RaftlogClient client) {
        return client.consumer(Serdes.bytes(), Serdes.bytes())
                .queue(queue.name())
                .topics(queue.topics().toArray(String[]::new))
                .handle(
                        record -> {
                            switch (queue.delivered(RaftlogLibrary.read(record), record.deliveryCount())) {
                                case SUCCEEDS -> {}
                                case SUCCEEDS_SLOWLY -> Thread.sleep(SLOW_JOB.toMillis());
                                case FAILS -> throw new IOException("this job fails on purpose");
                            }
                        },
                        HandlerOptions.defaults()
                                .withConcurrency(CONCURRENCY)
                                .withRetryDelays(QueueJournal.RETRY_DELAYS.toArray(Duration[]::new)));
    }

    @Override
    public void finish() throws InterruptedException {
        queue.endOutages();
        try (RaftlogClient client = RaftlogClient.connect(config)) {
            for (DeadRecords dead : drain(client)) {
                client.admin().retryDeadRecords(queue.name(), dead).join();
            }
            drain(client);
        } finally {
            queue.flush();
        }
    }

    /** Returns for each partition with dead records a range that has them all. */
    private List<DeadRecords> drain(RaftlogClient client) throws InterruptedException {
        Subscription worker = start(client);
        try (worker) {
            queue.counted(awaitDrained(client.admin()));
        }
        GroupLag lag = client.admin().groupLag(queue.name()).join();
        queue.counted(lag);
        List<DeadRecords> dead = new ArrayList<>();
        List<DeadRecords> spans = new ArrayList<>();
        for (GroupLag.Partition each : lag.partitions()) {
            List<DeadRecords> ranges =
                    client.admin().deadRecords(queue.name(), each.partition()).join();
            dead.addAll(ranges);
            ranges.stream()
                    .findFirst()
                    .ifPresent(first -> spans.add(new DeadRecords(
                            first.partition(), first.topicId(), first.firstOffset(), Long.MAX_VALUE, 0, false)));
        }
        queue.drained(dead);
        return spans;
    }

    private GroupLag awaitDrained(Admin admin) throws InterruptedException {
        long fewest = Long.MAX_VALUE;
        long progressNanos = System.nanoTime();
        while (System.nanoTime() - progressNanos < STALL_TIMEOUT.toNanos()) {
            GroupLag lag = admin.groupLag(queue.name()).join();
            long unfinished = lag.records().orElse(Long.MAX_VALUE);
            if (unfinished == 0) {
                return lag;
            } else if (unfinished < fewest) {
                fewest = unfinished;
                progressNanos = System.nanoTime();
            }
            Thread.sleep(POLL_INTERVAL.toMillis());
        }
        throw new IllegalStateException(fewest + " records of the queue stay unfinished");
    }
}
