package io.raftlog.tools.console.faults;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.model.NodeAddress;
import io.raftlog.tier.Slow;
import io.raftlog.tools.admin.report.DemoVerdict;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.console.TestConsole;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow("starts a node")
class WriterRunTest {
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicLong turns = new AtomicLong();

    @Test
    void theClockSetsTheRateAndEndsTheRun(@TempDir Path folder) throws Exception {
        var processes = LocalCluster.create(folder.resolve("local"), LocalCluster.Layout.DEFAULT);
        try (var node = new TestConsole(folder);
                WriterRun run = WriterRun.start(
                        processes,
                        ClientConfig.of(List.of(NodeAddress.parse(node.bootstrapServers()))),
                        (topic, partitions, awaitTurn, onAcknowledged) -> counting(awaitTurn),
                        InstantSource.fixed(Instant.EPOCH),
                        nanos::get)) {
            // The first record is due at the start.
            long due = 2L * WriterRun.RECORDS_PER_SECOND + 1;
            nanos.set(Duration.ofSeconds(2).toNanos());
            eventually().until(() -> turns.get() >= due);
            assertThat(run.status().phase()).isEqualTo(WriterRun.Phase.WRITING);

            nanos.set(WriterRun.MAX_DURATION.toNanos());

            eventually().until(() -> run.status().phase() == WriterRun.Phase.FINISHED);
            assertThat(run.status().check().map(Workload.Check::read)).contains(due);
        }
    }

    /** A workload that only counts its turns. */
    private Workload counting(LongPredicate awaitTurn) {
        return new Workload() {
            @Override
            public void write(RaftlogClient client) {
                while (awaitTurn.test(turns.get())) {
                    turns.incrementAndGet();
                }
            }

            @Override
            public long failed() {
                return 0;
            }

            @Override
            public Check check(ClientConfig config) {
                return new Check(turns.get(), new DemoVerdict(true, 0, 0, 0, 0, List.of()));
            }
        };
    }
}
