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
 * A series of members of a group that copies the topic in transactions, each for a while. Every record gets one copy in some
 * of the partitions, with a value that says which attempt it is from: so the copies tell which attempts were committed. The
 * client library does not, so the outcome of each is unknown in the history.
 *
 * <p>Its functions are called by several threads.
 */
public final class Copier implements Client {
    /** The first lane of copies; those of other records are below. */
    private static final int FIRST_LANE = 1_000;

    private static final int MOST_SECONDS = 20;

    private final int number;
    private final Processor processor;
    private final WorkloadPlan plan;
    private final WorkloadPlan copies;
    private final Journal journal;
    private final Stop stop;
    private final Random chance;
    private final AtomicLong counter = new AtomicLong();

    public Copier(int number, Processor processor, WorkloadPlan plan, Journal journal, Stop stop) {
        this.number = number;
        this.processor = processor;
        this.plan = plan;
        this.copies = plan.copies();
        this.journal = journal;
        this.stop = stop;
        this.chance = new Random(plan.seed() * 43 + number);
    }

    @Override
    public String name() {
        return "copier-" + number;
    }

    @Override
    public void life() throws InterruptedException {
        long until = System.nanoTime()
                + Duration.ofSeconds(1 + chance.nextInt(MOST_SECONDS)).toNanos();
        long process = journal.newProcess();
        journal.recorder().invoke(process, "process", EventPayload.NOTHING, Details.NONE);
        try {
            processor.process(
                    copies.group(),
                    name(),
                    plan.topic(),
                    this::copy,
                    () -> !stop.requested() && until - System.nanoTime() > 0);
            journal.recorder().ok(process, "process", EventPayload.NOTHING, Details.NONE);
        } catch (RuntimeException e) {
            journal.failed(process, "process", EventPayload.NOTHING, Details.NONE, e);
        }
    }

    private List<ProducerRecord<byte[], byte[]>> copy(ReadRecord record) {
        String from = TopicScan.key(record.topicPartition());
        int count = 1 + chance.nextInt(copies.partitions());
        int first = chance.nextInt(copies.partitions());
        List<ProducerRecord<byte[], byte[]>> written = new ArrayList<>();
        List<MicroOp> asked = new ArrayList<>(List.of(new MicroOp.Poll()));
        for (int i = 0; i < count; i++) {
            var to = new TopicPartition(copies.topic(), (first + i) % copies.partitions());
            var copy = new CheckedValue(CheckedValue.value(FIRST_LANE + number, counter.incrementAndGet()), "copy", 0);
            asked.add(Journal.send(to, copy.value()));
            written.add(ProducerRecord.of(to.topic(), copy.keyBytes(), copy.encode())
                    .withPartition(to.partition()));
        }
        Details details = Details.of("g", copies.group())
                .with("commit", Map.of(from, record.offset() + 1))
                .with("from", Collections.nCopies(count, List.of(from, record.offset())));
        long process = journal.newProcess();
        journal.recorder().invoke(process, "txn", EventPayload.of(asked), details);
        // What is written is sent after this.
        journal.recorder().info(process, "txn", Journal.polled(List.of(record)), Details.NONE);
        journal.tally().succeeded(1);
        return written;
    }
}
