package io.raftlog.verify;

import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Read;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The last read, by a new client: all records up to the current end, and the committed offsets of the consumer group.
 *
 * <p>Confined to one thread.
 */
record FinalRead(ClientLibrary clients, WorkloadPlan plan, Journal journal) {
    /** Returns the number of records. */
    long record() throws IOException {
        long read = records();
        if (plan.members() > 0) {
            committed();
        }
        return read;
    }

    private long records() throws IOException {
        long process = journal.newProcess();
        journal.recorder().invoke(process, "final", Journal.polling(), Details.NONE);
        Map<String, List<Read>> all = TopicScan.read(clients, plan.topic(), plan.partitions(), Journal::value);
        journal.recorder().ok(process, "final", EventPayload.of(new MicroOp.Polled(all)), Details.NONE);
        return all.values().stream().mapToLong(List::size).sum();
    }

    private void committed() throws IOException {
        Details group = Details.of("g", plan.group());
        long process = journal.newProcess();
        journal.recorder().invoke(process, "committed", new EventPayload.Offsets(Map.of()), group);
        journal.recorder().ok(process, "committed", Journal.offsets(clients.committed(plan)), group);
    }
}
