package io.raftlog.verify;

import io.raftlog.client.admin.DeadRecords;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Records what the workers of a queue see. It collects their observations into few operations, in an order that keeps what the
 * checker needs: a delivery comes before its confirmation, and a confirmation before a later redelivery.
 *
 * <p>Thread-safe.
 */
public final class QueueJournal {
    static final List<Duration> RETRY_DELAYS = List.of(Duration.ofMillis(100), Duration.ofSeconds(2));

    /** The default limit, and the retries that do not count towards it. */
    private static final int MAX_DELIVERIES = 5 + RETRY_DELAYS.size();

    private static final int POISON_ONE_IN = 1_000;
    private static final int FAILURE_ONE_IN = 50;
    private static final int MAX_PENDING = 200;

    private record Kind(int count, boolean fails) {}

    private final WorkloadPlan plan;
    private final WorkloadJournal journal;
    private final long process;
    private final Map<Kind, List<ReadRecord>> delivered = new LinkedHashMap<>();
    private final Map<Kind, List<ReadRecord>> accepted = new LinkedHashMap<>();
    private final CountDownLatch configured = new CountDownLatch(1);
    private int pending;

    public QueueJournal(WorkloadPlan plan, WorkloadJournal journal) {
        this.plan = plan;
        this.journal = journal;
        this.process = journal.newProcess();
        activity()
                .require("accepted by raftlog")
                .require("accepted by kafka")
                .require("redelivered")
                .requireEvery(Duration.ofMinutes(1), "dead");
    }

    private Activity activity() {
        return journal.activity("queue");
    }

    public String name() {
        return plan.ownName("queue");
    }

    public List<String> topics() {
        return plan.topics().stream().map(WorkloadPlan::topic).toList();
    }

    /** Reaches zero once the queue has the settings that Kafka's consumers need. */
    public CountDownLatch configured() {
        return configured;
    }

    /** Records a delivery, and returns whether the worker must accept it. Some records fail once, and a few always. */
    public synchronized boolean delivered(ReadRecord record, int count) {
        if (count > 1) {
            flush();
            activity().add("redelivered", 1);
        }
        long dice = new SplittableRandom(plan.seed()
                        + 31 * record.offset()
                        + record.topicPartition().partition())
                .nextInt(POISON_ONE_IN);
        boolean fails = dice == 0 || (count == 1 && dice % FAILURE_ONE_IN == 1);
        add(delivered, new Kind(count, fails), record);
        return !fails;
    }

    /** Records that the cluster has confirmed the acceptance of a delivery. */
    public synchronized void accepted(String library, ReadRecord record, int count) {
        add(accepted, new Kind(count, false), record);
        activity().add("accepted by " + library, 1);
        journal.counters().progressed("the queue");
    }

    private void add(Map<Kind, List<ReadRecord>> to, Kind kind, ReadRecord record) {
        to.computeIfAbsent(kind, first -> new ArrayList<>()).add(record);
        if (++pending >= MAX_PENDING) {
            flush();
        }
    }

    synchronized void flush() {
        flush("acquire", delivered);
        flush("accept", accepted);
        pending = 0;
    }

    private void flush(String function, Map<Kind, List<ReadRecord>> observed) {
        observed.forEach((kind, records) -> record(
                function,
                WorkloadJournal.polled(records),
                Details.of("n", kind.count()).with("fails", kind.fails()).with("max", MAX_DELIVERIES)));
        observed.clear();
    }

    /** Records that no record is unfinished, and which ones are dead. */
    synchronized void drained(List<DeadRecords> dead) {
        flush();
        Map<String, List<Long>> offsets = new TreeMap<>();
        for (WorkloadPlan topic : plan.topics()) {
            IntStream.range(0, topic.partitions())
                    .forEach(partition -> offsets.put(
                            TopicScan.key(new TopicPartition(topic.topic(), partition)), new ArrayList<>()));
        }
        for (DeadRecords range : dead) {
            LongStream.range(range.firstOffset(), range.endOffset())
                    .forEach(
                            offsets.computeIfAbsent(TopicScan.key(range.partition()), first -> new ArrayList<>())::add);
            activity().add("dead", range.count());
        }
        record("drained", EventPayload.NOTHING, Details.of("dead", offsets));
    }

    private void record(String function, EventPayload result, Details details) {
        journal.recorder().invoke(process, function, EventPayload.NOTHING, Details.NONE);
        journal.recorder().ok(process, function, result, details);
    }
}
