package io.raftlog.tools.console.faults;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.tools.admin.report.DemoVerdict;
import java.io.IOException;
import java.util.function.IntConsumer;
import java.util.function.LongPredicate;

/**
 * Writes numbered records to an empty topic, and checks them against what it reads back. The implementation is the
 * demo's. It needs the checker in {@code lib/verify}, which a node does not have on its class path.
 *
 * <p>Thread-safe: one thread may write while another one checks.
 */
public interface Workload {
    /** The service that {@code lib/verify} provides. */
    interface Provider {
        /**
         * Creates a workload.
         *
         * @param awaitTurn is called with 0, 1, 2 and so on before each record. It may block, and returns false to end
         *     the writing
         * @param onAcknowledged is called with the partition of each acknowledged record
         */
        Workload create(String topic, int partitions, LongPredicate awaitTurn, IntConsumer onAcknowledged);
    }

    /** @param read the number of records that were read back */
    record Check(long read, DemoVerdict verdict) {}

    /** Writes, and returns when each record has been acknowledged or has failed. */
    void write(RaftlogClient client) throws IOException, InterruptedException;

    /** The number of sends that have failed. Their records may have been written all the same. */
    long failed();

    /** Reads the whole topic. A record counts as lost if it was acknowledged before this call, and is not read. */
    Check check(ClientConfig config) throws IOException;
}
