package io.raftlog.budget;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.budget.NodeBudgets.Settings;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.record.RecordBatch;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NodeBudgetsTest {

    @Test
    void allSharesFitIntoEveryHeapAtOnceAndLeaveRoomForTheCollector() {
        Set<HeapShare> free = EnumSet.range(HeapShare.HEADROOM, HeapShare.BULK_THREADS);

        for (long heap = HeapShare.MIN_HEAP; heap < 512L << 30; heap += heap / 7) {
            assertThat(sum(EnumSet.allOf(HeapShare.class), heap)).isBetween(heap * 99 / 100, heap);
            assertThat(sum(free, heap)).isGreaterThanOrEqualTo(heap / 5);
        }
    }

    @Test
    void theRaftPortGrowsWithTheClusterButNotBeyondItsThreads() {
        NodeBudgets budgets = NodeBudgets.of(HeapShare.MIN_HEAP, Integer.MAX_VALUE, Settings.DEFAULT);

        budgets.admitPeers(4);
        assertThat(budgets.peerConnections().limit()).isEqualTo(32);
        budgets.admitPeers(99);
        assertThat(budgets.peerConnections().limit()).isGreaterThan(4 * 99);
        budgets.admitPeers(1_000);
        assertThat(budgets.peerConnections().limit()).isEqualTo(1_024);
    }

    private static long sum(Set<HeapShare> shares, long heap) {
        return shares.stream().mapToLong(share -> share.bytes(heap)).sum();
    }

    @Test
    void theSmallestHeapHasRoomForTheLargestFrameBatchAndCommand() {
        assertThat(HeapShare.LARGEST_FRAME.bytes(HeapShare.MIN_HEAP)).isEqualTo(NodeBudgets.MAX_PEER_FRAME_BYTES);
        assertThat(HeapShare.BULK_THREADS.bytes(HeapShare.MIN_HEAP)).isEqualTo(3L * RecordBatch.MAX_BYTES);
        assertThat(HeapShare.PROPOSALS.bytes(HeapShare.MIN_HEAP)).isGreaterThan(RaftGroupHandle.MAX_COMMAND_BYTES);
    }

    @Test
    void allPortsTogetherStayWithinTheirFileDescriptorsWhateverIsConfigured() {
        for (int sockets = 80; sockets < 500_000; sockets += sockets / 7) {
            for (int configured : new int[] {0, Integer.MAX_VALUE}) {
                NodeBudgets budgets = NodeBudgets.of(4L << 30, sockets, new Settings(0, 0, configured, 1));

                assertThat(budgets.kafkaConnections().limit()
                                + budgets.grpcConnections().limit()
                                + budgets.peerConnections().limit()
                                + budgets.httpConnections().limit()
                                + budgets.kafkaConnections().maxClosing()
                                + budgets.grpcConnections().maxClosing()
                                + budgets.httpConnections().maxClosing())
                        .isLessThanOrEqualTo(sockets);
            }
        }
    }

    @Test
    void theSmallestHeapServesThousandsOfClients() {
        NodeBudgets budgets = NodeBudgets.of(HeapShare.MIN_HEAP, 5_000, Settings.DEFAULT);

        assertThat(budgets.kafkaConnections().limit()).isGreaterThan(3_100);
        assertThat(budgets.grpcConnections().limit()).isGreaterThan(500);
    }
}
