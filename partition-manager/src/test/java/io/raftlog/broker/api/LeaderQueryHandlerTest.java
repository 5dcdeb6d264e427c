package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.runtime.PeerPorts;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import io.raftlog.raft.PeerPort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a node without a replica of a partition queries the partition's leader, over real connections. */
class LeaderQueryHandlerTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final int CALLER = 2;

    private final MemoryNode leader = new MemoryNode();
    private final MemoryNode caller = new MemoryNode();
    private final PartitionId partition = leader.topic("orders", 1).partitionId(0);
    private PeerPorts ports;
    private LeaderQueryHandler queries;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        assertThat(caller.topic("orders", 1).partitionId(0)).isEqualTo(partition);
        caller.partitions.clear();
        leader.host(partition).append(MemoryNode.batch(10));
        ports = new PeerPorts(folder);
        queries = handler(CALLER, caller, ports.start(CALLER));
    }

    @AfterEach
    void stop() throws IOException {
        ports.close();
    }

    @Test
    void anotherNodeGetsTheSameResultsAsTheLeader() throws Exception {
        LeaderQueryHandler local = startLeader();
        long timestamp = local.recordAt(partition, 0).get().timestamp();

        assertThat(timestamp).isPositive();
        assertThat(queries.recordAt(partition, 0)).succeedsWithin(DEADLINE).isEqualTo(new TimedOffset(0, timestamp));
        assertThat(queries.recordAt(partition, 1)).succeedsWithin(DEADLINE).isEqualTo(new TimedOffset(1, -1));
        assertOffset(new OffsetPosition.Earliest(), new TimedOffset(0, -1));
        assertOffset(new OffsetPosition.LastStable(), new TimedOffset(1, -1));
        assertOffset(new OffsetPosition.AtTime(timestamp), new TimedOffset(0, timestamp));
        assertOffset(new OffsetPosition.AtTime(timestamp + 1), new TimedOffset(-1, -1));
    }

    @Test
    void aQueryFailsWhileTheLeaderIsDownAndSucceedsAfterItsRestart() throws Exception {
        startLeader();
        assertOffset(new OffsetPosition.LastStable(), new TimedOffset(1, -1));

        ports.stop(MemoryNode.NODE);
        assertThat(queries.offset(partition, new OffsetPosition.LastStable()))
                .failsWithin(DEADLINE)
                .withThrowableThat()
                .withCauseInstanceOf(RequestException.class);

        startLeader();
        assertOffset(new OffsetPosition.LastStable(), new TimedOffset(1, -1));
    }

    private void assertOffset(OffsetPosition position, TimedOffset expected) {
        assertThat(queries.offset(partition, position)).succeedsWithin(DEADLINE).isEqualTo(expected);
    }

    private LeaderQueryHandler startLeader() throws IOException {
        LeaderQueryHandler handler = handler(MemoryNode.NODE, leader, ports.start(MemoryNode.NODE));
        handler.serve(leader.gate);
        return handler;
    }

    private static LeaderQueryHandler handler(int nodeId, MemoryNode node, PeerPort port) {
        RequestTimer timer = (delay, action) -> {
            CompletableFuture<Void> later = CompletableFuture.runAsync(
                    action, CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS));
            return () -> later.cancel(false);
        };
        return new LeaderQueryHandler(
                nodeId,
                node.metadata::image,
                port,
                new ListOffsetsHandler(node.routing, DEADLINE, Runnable::run, () -> 0),
                node.fetch(1 << 20),
                node.queues(),
                timer,
                Runnable::run);
    }
}
