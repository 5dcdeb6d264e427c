package io.raftlog.verify;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.history.Details;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Runs a series of short-lived consumers that read all partitions. The first starts at offset 0, and each later one at
 * random positions near the end.
 *
 * <p>Confined to its thread.
 */
final class ConsumerWorkload implements WorkloadClient {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final int MAX_POLLS = 200;
    /** The maximum distance of a new consumer's start position from the end, in offsets. */
    private static final int MAX_START_LAG = 300;

    private final int number;
    private final ClientLibrary clients;
    private final WorkloadPlan plan;
    private final WorkloadJournal journal;
    private final StopSignal stop;
    private final Random random;
    private boolean first = true;

    ConsumerWorkload(int number, ClientLibrary clients, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        this.number = number;
        this.clients = clients;
        this.plan = plan;
        this.journal = journal;
        this.stop = stop;
        this.random = new Random(plan.seed() * 37 + number);
    }

    @Override
    public String name() {
        return "poller-" + number;
    }

    @Override
    public void run() {
        List<TopicPartition> partitions = IntStream.range(0, plan.partitions())
                .mapToObj(partition -> new TopicPartition(plan.topic(), partition))
                .toList();
        try (RecordReader reader = clients.reader()) {
            long process = journal.newProcess();
            reader.assign(positions(reader, partitions));
            int polls = 1 + random.nextInt(MAX_POLLS);
            for (int i = 0; i < polls && !stop.requested(); i++) {
                if (!poll(reader, process)) {
                    return;
                }
            }
        }
    }

    private Map<TopicPartition, Long> positions(RecordReader reader, List<TopicPartition> partitions) {
        Map<TopicPartition, Long> positions = new LinkedHashMap<>();
        partitions.forEach(partition -> positions.put(partition, 0L));
        if (!first) {
            positions.putAll(reader.endOffsets(partitions));
            positions.replaceAll((partition, end) -> Math.max(0, end - random.nextInt(MAX_START_LAG)));
        }
        first = false;
        return positions;
    }

    /**
     * Polls once. Returns false if the outcome is unknown. The history then treats the poll as possibly still running,
     * so the caller must continue with a new {@code process} number.
     */
    private boolean poll(RecordReader reader, long process) {
        journal.recorder().invoke(process, "poll", WorkloadJournal.polling(), Details.NONE);
        try {
            List<ReadRecord> records = reader.poll(POLL_TIMEOUT);
            journal.recorder().ok(process, "poll", WorkloadJournal.polled(records), Details.NONE);
            journal.counters().succeeded(records.size());
            records.stream()
                    .map(ReadRecord::topicPartition)
                    .distinct()
                    .forEach(partition -> journal.counters().progressed("reads of " + partition));
            return true;
        } catch (RaftlogException e) {
            return !journal.failed(process, "poll", WorkloadJournal.polling(), Details.NONE, e);
        }
    }
}
