package io.raftlog.verify;

import io.raftlog.client.RecordMetadata;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A producer with a few sends in flight, each as a process of its own. After a send with an unknown outcome it waits
 * for the others and continues with a new client.
 *
 * <p>Confined to its thread, except for the answers, which arrive on the producer's.
 */
final class SendLane implements Client {
    private static final int IN_FLIGHT = 4;
    private static final int KEYS = 40;
    private static final int MOST_PADDING = 600;
    /** Used by every other lane: shorter than the faults, so that some outcomes are unknown. */
    private static final Duration IMPATIENT = Duration.ofSeconds(3);

    private static final Duration PATIENT = Duration.ofMinutes(1);

    private final int lane;
    private final ClientLibrary clients;
    private final WorkloadPlan plan;
    private final Journal journal;
    private final Stop stop;
    private final Random chance;
    private final BlockingQueue<Long> idle = new LinkedBlockingQueue<>();
    private volatile boolean doubtful;
    private long counter;
    private int producers;

    SendLane(int lane, ClientLibrary clients, WorkloadPlan plan, Journal journal, Stop stop) {
        this.lane = lane;
        this.clients = clients;
        this.plan = plan;
        this.journal = journal;
        this.stop = stop;
        this.chance = new Random(plan.seed() * 31 + lane);
        for (int i = 0; i < IN_FLIGHT; i++) {
            idle.add(journal.newProcess());
        }
    }

    @Override
    public String name() {
        return "lane-" + lane;
    }

    @Override
    public void life() throws InterruptedException {
        doubtful = false;
        producers++;
        try (RecordSender sender = clients.sender(lane % 2 == 0 ? PATIENT : IMPATIENT, IMPATIENT)) {
            long program = 0;
            while (!doubtful && !stop.requested()) {
                Long process = idle.poll(100, TimeUnit.MILLISECONDS);
                if (process != null) {
                    send(sender, process, program++);
                    stop.await(pause());
                }
            }
        }
    }

    /** The delay with which all lanes together keep the rate. */
    private Duration pause() {
        double nanos = TimeUnit.SECONDS.toNanos(1) * plan.lanes() / plan.rate();
        return Duration.ofNanos((long) (nanos * 2 * chance.nextDouble()));
    }

    private void send(RecordSender sender, long process, long program) {
        var partition = new TopicPartition(plan.topic(), chance.nextInt(plan.partitions()));
        var checked = new CheckedValue(
                CheckedValue.value(lane, counter++), "k" + chance.nextInt(KEYS), chance.nextInt(MOST_PADDING));
        EventPayload asked = Journal.asked(partition, checked.value());
        Details details = Details.of("pid", (long) lane << 20 | producers).with("prog", program);
        journal.recorder().invoke(process, "send", asked, details);
        sender.send(partition, checked.keyBytes(), checked.encode())
                .whenComplete((metadata, failure) ->
                        answered(process, partition, checked.value(), details, metadata, failure));
    }

    private void answered(
            long process,
            TopicPartition partition,
            long value,
            Details details,
            @Nullable RecordMetadata metadata,
            @Nullable Throwable failure) {
        boolean over = false;
        if (metadata != null) {
            Details told = metadata.duplicate() ? details.with("retries", 1L) : details;
            journal.recorder().ok(process, "send", Journal.sent(partition, metadata.offset(), value), told);
            journal.tally().acknowledged(partition.partition(), metadata.duplicate());
        } else if (failure != null) {
            over = journal.failed(process, "send", Journal.asked(partition, value), details, failure);
            if (over || Journal.isRetriable(failure)) {
                journal.tally().unacknowledged();
            }
            doubtful |= over;
        }
        idle.add(over ? journal.newProcess() : process);
    }
}
