package io.raftlog.verify;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Queries the end offsets repeatedly. An end offset must never decrease, nor miss a record that was already
 * acknowledged outside of a transaction.
 *
 * <p>Confined to its thread.
 */
final class EndOffsetWorkload implements WorkloadClient {
    private static final Duration QUERY_INTERVAL = Duration.ofMillis(100);

    private final ClientLibrary clients;
    private final WorkloadPlan plan;
    private final Journal journal;
    private final StopSignal stop;

    EndOffsetWorkload(ClientLibrary clients, WorkloadPlan plan, Journal journal, StopSignal stop) {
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
            for (int i = 0; !stop.await(QUERY_INTERVAL); i++) {
                // Query one partition per operation, because the results for two would be from different moments.
                var partition = new TopicPartition(plan.topic(), i % plan.partitions());
                if (!query(reader, process, List.of(partition))) {
                    return;
                }
            }
        }
    }

    /**
     * Queries the end offsets once. Returns false if the outcome is unknown, which ends this process of the history.
     */
    private boolean query(RecordReader reader, long process, Collection<TopicPartition> partitions) {
        EventPayload request = Journal.unknownOffsets(partitions);
        journal.recorder().invoke(process, "end", request, Details.NONE);
        try {
            Map<TopicPartition, Long> ends = reader.endOffsets(partitions);
            journal.recorder().ok(process, "end", Journal.offsets(ends), Details.NONE);
            journal.counters().succeeded(0);
            return true;
        } catch (RaftlogException e) {
            return !journal.failed(process, "end", request, Details.NONE, e);
        }
    }
}
