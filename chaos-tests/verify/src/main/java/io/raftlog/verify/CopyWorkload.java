package io.raftlog.verify;

import io.raftlog.client.ProducerRecord;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.history.MicroOp;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs short-lived group members that copy the topic in transactions. Each record is copied to a random set of output
 * partitions. The copies have values that are unique per attempt, so the output shows which attempts were committed.
 * The client library does not report commits, so every attempt is recorded with an unknown outcome.
 *
 * <p>The copy function is called by several threads.
 */
public final class CopyWorkload implements WorkloadClient {
    /** The most partitions that a record is copied to, so that the load does not grow with their number. */
    private static final int MAX_COPIES = 3;

    /**
     * The first lane number for copies. A lane number identifies the writer in a {@code CheckedValue}. Ordinary
     * producers use lower numbers, so their values never equal a copy's.
     */
    private static final int FIRST_LANE = 1_000;

    private static final int MAX_LIFETIME_SECONDS = 20;

    private final int number;
    private final Processor processor;
    private final WorkloadPlan plan;
    private final WorkloadPlan copies;
    private final WorkloadJournal journal;
    private final StopSignal stop;
    private final Random random;
    private final AtomicLong counter = new AtomicLong();

    public CopyWorkload(int number, Processor processor, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        this.number = number;
        this.processor = processor;
        this.plan = plan;
        this.copies = plan.copies();
        this.journal = journal;
        this.stop = stop;
        this.random = new Random(plan.seed() * 43 + number);
    }

    @Override
    public String name() {
        return "copier-" + number;
    }

    @Override
    public void run() throws InterruptedException {
        long until = System.nanoTime()
                + Duration.ofSeconds(1 + random.nextInt(MAX_LIFETIME_SECONDS)).toNanos();
        long process = journal.newProcess();
        journal.recorder().invoke(process, "process", EventPayload.NOTHING, Details.NONE);
        try {
            processor.process(
                    copies.group(),
                    name(),
                    plan.topic(),
                    plan.pauseAfter(TransactionWorkload.USUAL_DURATION),
                    this::copy,
                    () -> !stop.requested() && until - System.nanoTime() > 0);
            journal.recorder().ok(process, "process", EventPayload.NOTHING, Details.NONE);
        } catch (RuntimeException e) {
            journal.failed(process, "process", EventPayload.NOTHING, Details.NONE, e);
        }
    }

    private List<ProducerRecord<byte[], byte[]>> copy(ReadRecord record) {
        String from = TopicScan.key(record.topicPartition());
        int count = 1 + random.nextInt(Math.min(MAX_COPIES, copies.partitions()));
        int first = random.nextInt(copies.partitions());
        List<ProducerRecord<byte[], byte[]>> written = new ArrayList<>();
        List<MicroOp> steps = new ArrayList<>(List.of(new MicroOp.Poll()));
        for (int i = 0; i < count; i++) {
            var to = new TopicPartition(copies.topic(), (first + i) % copies.partitions());
            var copy = new CheckedValue(CheckedValue.value(FIRST_LANE + number, counter.incrementAndGet()), "copy", 0);
            steps.add(WorkloadJournal.send(to, copy.value()));
            written.add(ProducerRecord.of(to.topic(), copy.keyBytes(), copy.encode())
                    .withPartition(to.partition()));
        }
        // Exclude the attempt from the availability check, because attempts are never recorded as acknowledged.
        Details details = Details.of("g", copies.group())
                .with("untimed", true)
                .with("commit", Map.of(from, record.offset() + 1))
                .with("from", Collections.nCopies(count, List.of(from, record.offset())));
        long process = journal.newProcess();
        journal.recorder().invoke(process, "txn", EventPayload.of(steps), details);
        // Record the transaction's outcome as unknown (info), because the output is sent only after this function
        // returns.
        journal.recorder().info(process, "txn", WorkloadJournal.polled(List.of(record)), Details.NONE);
        journal.counters().succeeded(1);
        return written;
    }
}
