package io.raftlog.verify;

import io.raftlog.history.Details;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.List;

/**
 * Queries the end offsets repeatedly. An end offset must never decrease. It must also be above every non-transactional
 * record that was already acknowledged.
 *
 * <p>Confined to its thread.
 */
final class EndOffsetWorkload implements WorkloadClient {
    private static final Duration QUERY_INTERVAL = Duration.ofMillis(100);

    private final ClientLibrary clients;
    private final WorkloadPlan plan;
    private final WorkloadJournal journal;
    private final StopSignal stop;

    EndOffsetWorkload(ClientLibrary clients, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        this.clients = clients;
        this.plan = plan;
        this.journal = journal;
        this.stop = stop;
    }

    @Override
    public String name() {
        return "ends-" + plan.topic();
    }

    @Override
    public void run() throws InterruptedException {
        try (RecordReader reader = clients.reader()) {
            long process = journal.newProcess();
            for (int i = 0; !stop.await(QUERY_INTERVAL.plus(plan.pauseAfter(QUERY_INTERVAL))); i++) {
                // Query one partition per operation, because the end offsets of several partitions are not read
                // atomically.
                var partitions = List.of(new TopicPartition(plan.topic(), i % plan.partitions()));
                if (!journal.call(
                        process,
                        "end",
                        WorkloadJournal.unknownOffsets(partitions),
                        Details.NONE,
                        () -> WorkloadJournal.offsets(reader.endOffsets(partitions)))) {
                    return;
                }
            }
        }
    }
}
