package io.raftlog.verify;

import io.raftlog.client.RecordMetadata;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs one producer, called a lane, with a few sends in flight. Each concurrent send is a separate process in the
 * history. After an unknown outcome, the lane waits for its other sends and then continues with a new producer.
 *
 * <p>Confined to its thread, except for the callbacks, which run on the producer's thread.
 */
final class ProducerWorkload implements WorkloadClient {
    private static final int MAX_IN_FLIGHT = 4;
    private static final int KEYS = 40;
    private static final int MAX_PADDING = 600;
    private static final int LARGE_PADDING = 130 << 10;
    /**
     * The delivery timeout of the producers with an odd number. It is shorter than most faults, so that some sends have
     * an unknown outcome.
     */
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);

    private final int lane;
    private final ClientLibrary clients;
    private final WorkloadPlan plan;
    private final WorkloadJournal journal;
    private final StopSignal stop;
    private final Random random;
    private final BlockingQueue<Long> idle = new LinkedBlockingQueue<>();
    private volatile boolean outcomeUnknown;
    private long counter;
    private int producers;

    ProducerWorkload(int lane, ClientLibrary clients, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        this.lane = lane;
        this.clients = clients;
        this.plan = plan;
        this.journal = journal;
        this.stop = stop;
        this.random = new Random(plan.seed() * 31 + lane);
        for (int i = 0; i < MAX_IN_FLIGHT; i++) {
            idle.add(journal.newProcess());
        }
    }

    @Override
    public String name() {
        return "lane-" + lane;
    }

    @Override
    public void run() throws InterruptedException {
        outcomeUnknown = false;
        producers++;
        try (RecordSender sender = clients.sender(lane % 2 == 0 ? LONG_TIMEOUT : SHORT_TIMEOUT, SHORT_TIMEOUT)) {
            long program = 0;
            while (!outcomeUnknown && !stop.requested()) {
                Long process = idle.poll(100, TimeUnit.MILLISECONDS);
                if (process != null) {
                    send(sender, process, program++);
                    stop.await(pause());
                }
            }
        }
    }

    /** A random delay between two sends, chosen so that all lanes together send at the planned rate. */
    private Duration pause() {
        double nanos = TimeUnit.SECONDS.toNanos(1) * plan.lanes() / plan.rate();
        return Duration.ofNanos((long) (nanos * 2 * random.nextDouble()));
    }

    private void send(RecordSender sender, long process, long program) {
        LastBatches lastBatches = journal.counters().lastBatches();
        Optional<LastBatches.Send> last = lastBatches.poll();
        if (last.isEmpty() && lastBatches.isPaused()) {
            idle.add(process);
            return;
        }
        var partition = new TopicPartition(
                plan.topic(), last.map(LastBatches.Send::partition).orElseGet(() -> random.nextInt(plan.partitions())));
        var checked = new CheckedValue(
                CheckedValue.value(lane, counter++),
                "k" + random.nextInt(KEYS),
                random.nextInt(MAX_PADDING) + (last.isPresent() ? LARGE_PADDING : 0));
        EventPayload request = WorkloadJournal.sendRequest(partition, checked.value());
        Details details = Details.of("pid", (long) lane << 20 | producers).with("prog", program);
        journal.recorder().invoke(process, "send", request, details);
        sender.send(partition, checked.keyBytes(), checked.encode()).whenComplete((metadata, failure) -> {
            onCompletion(process, partition, checked.value(), details, metadata, failure);
            last.ifPresent(send -> send.completed().countDown());
        });
    }

    private void onCompletion(
            long process,
            TopicPartition partition,
            long value,
            Details details,
            @Nullable RecordMetadata metadata,
            @Nullable Throwable failure) {
        boolean unknown = false;
        if (metadata != null) {
            Details completion = metadata.duplicate() ? details.with("retries", 1L) : details;
            journal.recorder()
                    .ok(process, "send", WorkloadJournal.sent(partition, metadata.offset(), value), completion);
            journal.counters().acknowledged(partition.partition(), metadata.duplicate());
        } else if (failure != null) {
            unknown = journal.failed(process, "send", WorkloadJournal.sendRequest(partition, value), details, failure);
            if (unknown || WorkloadJournal.isRetriable(failure)) {
                journal.counters().unacknowledged();
            }
            outcomeUnknown |= unknown;
        }
        idle.add(unknown ? journal.newProcess() : process);
    }
}
