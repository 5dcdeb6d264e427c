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
 * Asks for the end of each partition repeatedly: it must never be before a record that was already acknowledged outside of a
 * transaction, nor go back.
 *
 * <p>Confined to its thread.
 */
final class EndReader implements Client {
    private static final Duration PAUSE = Duration.ofMillis(100);

    private final ClientLibrary clients;
    private final WorkloadPlan plan;
    private final Journal journal;
    private final Stop stop;

    EndReader(ClientLibrary clients, WorkloadPlan plan, Journal journal, Stop stop) {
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
    public void life() throws InterruptedException {
        try (RecordReader reader = clients.reader()) {
            long process = journal.newProcess();
            for (int i = 0; !stop.await(PAUSE); i++) {
                // One partition per operation, because the answers for two would be from different moments.
                var partition = new TopicPartition(plan.topic(), i % plan.partitions());
                if (!ask(reader, process, List.of(partition))) {
                    return;
                }
            }
        }
    }

    /** Returns whether the process may continue. */
    private boolean ask(RecordReader reader, long process, Collection<TopicPartition> partitions) {
        EventPayload asked = Journal.unknownOffsets(partitions);
        journal.recorder().invoke(process, "end", asked, Details.NONE);
        try {
            Map<TopicPartition, Long> ends = reader.endOffsets(partitions);
            journal.recorder().ok(process, "end", Journal.offsets(ends), Details.NONE);
            journal.tally().succeeded(0);
            return true;
        } catch (RaftlogException e) {
            return !journal.failed(process, "end", asked, Details.NONE, e);
        }
    }
}
