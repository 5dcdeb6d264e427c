package io.raftlog.verify;

import io.raftlog.client.admin.DeadRecords;
import io.raftlog.client.admin.GroupLag;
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

    /** A delivery to Kafka's consumer that is lost with its leader does not count either, and takes this long. */
    private static final Duration KAFKA_LOCK = Duration.ofSeconds(30);

    private static final int POISON_ONE_IN = 1_000;
    private static final int FAILURE_ONE_IN = 50;
    private static final int SLOW_ONE_IN = 500;

    /** In the last third of each period, the service that every third job needs is down. The outage outlasts the retries. */
    private static final Duration OUTAGE_PERIOD = Duration.ofSeconds(45);

    private static final int MAX_PENDING = 200;

    /** What becomes of a run. */
    public enum Outcome {
        SUCCEEDS,
        SUCCEEDS_SLOWLY,
        FAILS
    }

    private record Kind(int count, boolean fails) {}

    private final WorkloadPlan plan;
    private final WorkloadJournal journal;
    private final long process;
    private final Map<Kind, List<ReadRecord>> delivered = new LinkedHashMap<>();
    private final Map<Kind, List<ReadRecord>> accepted = new LinkedHashMap<>();
    private final Map<Kind, List<ReadRecord>> dropped = new LinkedHashMap<>();
    private final long startNanos = System.nanoTime();
    private final CountDownLatch configured = new CountDownLatch(1);
    private int pending;
    private boolean hasOutages = true;

    public QueueJournal(WorkloadPlan plan, WorkloadJournal journal) {
        this.plan = plan;
        this.journal = journal;
        this.process = journal.newProcess();
        activity()
                .require("accepted by raftlog")
                .require("accepted by kafka")
                .require("redelivered")
                .require("slow")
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

    /** Records a delivery, and returns what the worker must make of it. Some records fail once, and a few always. */
    public synchronized Outcome delivered(ReadRecord record, int count) {
        if (count > 1) {
            flush();
            activity().add("redelivered", 1);
        }
        var dice = new SplittableRandom(
                plan.seed() + 31 * record.offset() + record.topicPartition().partition());
        boolean isPoison = dice.nextInt(POISON_ONE_IN) == 0;
        boolean failsOnce = dice.nextInt(FAILURE_ONE_IN) == 0;
        boolean needsService = dice.nextInt(3) == 0;
        boolean isSlow = dice.nextInt(SLOW_ONE_IN) == 0 && hasOutages;
        boolean fails = isPoison || (failsOnce && count == 1) || (needsService && isServiceDown());
        add(delivered, new Kind(count, fails), record);
        activity().add("slow", isSlow && !fails ? 1 : 0);
        return fails ? Outcome.FAILS : isSlow ? Outcome.SUCCEEDS_SLOWLY : Outcome.SUCCEEDS;
    }

    private boolean isServiceDown() {
        return hasOutages
                && (System.nanoTime() - startNanos) % OUTAGE_PERIOD.toNanos() > OUTAGE_PERIOD.toNanos() * 2 / 3;
    }

    /** From now on the service is up, and no job is slow. */
    synchronized void endOutages() {
        hasOutages = false;
    }

    /** Records that Kafka's consumer has dropped the acceptance of a delivery, because the leader has changed. */
    public synchronized void dropped(ReadRecord record, int count) {
        add(dropped, new Kind(count, false), record);
        activity().add("dropped by kafka", 1);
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
        flush("drop", dropped);
        pending = 0;
    }

    private void flush(String function, Map<Kind, List<ReadRecord>> observed) {
        long maxDeliveries = MAX_DELIVERIES + (System.nanoTime() - startNanos) / KAFKA_LOCK.toNanos();
        observed.forEach((kind, records) -> record(
                function,
                WorkloadJournal.polled(records),
                Details.of("n", kind.count()).with("fails", kind.fails()).with("max", maxDeliveries)));
        observed.clear();
    }

    /** Records the counts of the partitions whose leaders have told them. Begin the next query only after this. */
    synchronized void counted(GroupLag lag) {
        flush();
        Map<String, Long> ends = new TreeMap<>();
        Map<String, Long> open = new TreeMap<>();
        for (GroupLag.Partition each : lag.partitions()) {
            each.queue().filter(counts -> each.endOffset().isPresent()).ifPresent(counts -> {
                String key = TopicScan.key(each.partition());
                ends.put(key, each.endOffset().getAsLong());
                open.put(
                        key,
                        counts.waiting() + counts.inFlight() + counts.delayed() + counts.dead() + counts.deleted());
            });
        }
        record("count", EventPayload.NOTHING, Details.of("end", ends).with("open", open));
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
