package io.raftlog.demo;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.tools.console.faults.Workload;
import io.raftlog.verify.RaftlogLibrary;
import java.io.IOException;
import java.util.function.IntConsumer;
import java.util.function.LongPredicate;

/** Provides the demo's writer and its check to the console's Faults page. */
public final class DemoWorkload implements Workload.Provider {
    private static final int KEYS = 1_000;
    private static final long SEED = 42;

    @Override
    public Workload create(String topic, int partitions, LongPredicate awaitTurn, IntConsumer onAcknowledged) {
        var records = new GeneratedRecords(Long.MAX_VALUE, KEYS, SEED, awaitTurn);
        var writer = new DemoWriter(records, topic, partitions, onAcknowledged);
        return new Workload() {
            @Override
            public void write(RaftlogClient client) throws IOException, InterruptedException {
                writer.run(client);
            }

            @Override
            public long failed() {
                return writer.failed();
            }

            @Override
            public Check check(ClientConfig config) throws IOException {
                long read = writer.history().readBack(new RaftlogLibrary(config));
                return new Check(read, writer.history().verdict());
            }
        };
    }
}
